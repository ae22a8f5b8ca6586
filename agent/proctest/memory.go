package proctest

import (
	"os"

	"golang.org/x/sys/unix"
)

// TempDirsInMemory moves the temporary directories of this process to /dev/shm, if programs can be
// written and run there. On a busy disk, each fsync waits for the writes of other processes. Call it
// from TestMain.
func TempDirsInMemory() {
	const shm = "/dev/shm"
	var fs unix.Statfs_t
	if unix.Statfs(shm, &fs) == nil && fs.Flags&unix.ST_NOEXEC == 0 && unix.Access(shm, unix.W_OK) == nil {
		_ = os.Setenv("TMPDIR", shm)
	}
}
