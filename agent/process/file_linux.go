package process

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// ErrGone is returned for a process that has ended before it was read, which is normal.
var ErrGone = errors.New("no such process")

const (
	// firstBytes is enough for the arguments of almost every process.
	firstBytes = 4096
	// maxFileBytes limits the size of a file. The kernel allows 6 MiB of arguments. Only a program
	// that moves its own argument area can have more.
	maxFileBytes = 8 << 20
)

// read reads comm or cmdline of a process into buf, which is replaced by a larger one if necessary.
// procfs would change the verdict for both: its Comm drops the white space at the end of a name, and
// its CmdLine everything after 1 MiB. The conformance table and TestCase13 have such processes.
func (fs *FS) read(pid int, file string, buf []byte) ([]byte, error) {
	path := fs.root + "/" + strconv.Itoa(pid) + "/" + file
	fd, err := retry(func() (int, error) { return unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0) })
	if err != nil {
		return nil, fs.failed(pid, err)
	}
	defer unix.Close(fd)
	buf, err = readFile(fd, buf)
	return buf, fs.failed(pid, err)
}

// readFile reads until a read does not fill the buffer. The files that are read here return all
// their content if there is room.
func readFile(fd int, buf []byte) ([]byte, error) {
	buf = buf[:0]
	for len(buf) < maxFileBytes {
		buf = slices.Grow(buf, firstBytes)
		room := buf[len(buf):cap(buf)]
		n, err := retry(func() (int, error) { return unix.Read(fd, room) })
		if err != nil {
			return nil, err
		}
		buf = buf[:len(buf)+n]
		if n < len(room) {
			break
		}
	}
	return buf, nil
}

// retry repeats a system call that was interrupted by a signal. The Go runtime itself sends some.
func retry(call func() (int, error)) (int, error) {
	for {
		n, err := call()
		if !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}

// failed wraps an error that may be nil. If a file does not exist, the process has ended, and the
// error is ErrGone.
func (fs *FS) failed(pid int, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ESRCH):
		return ErrGone
	}
	return fmt.Errorf("reading %s/%d: %w", fs.root, pid, err)
}
