package systemdnode

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// Contents of the image. The name of the cached image depends on them.
const (
	suite    = "bookworm"
	packages = "systemd,dbus,systemd-sysv,procps,kmod,iproute2,containerd,runc,openssh-server,sudo,busybox"
	// masked units are not needed in a test. They delay the boot, or wait for a terminal.
	masked = "apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer dpkg-db-backup.timer console-getty.service " +
		"systemd-logind.service getty.target systemd-networkd.service systemd-resolved.service containerd.service ssh.service"
)

// Image returns the directory of the root file system that all nodes with these further packages
// share. If it does not exist, one process at a time creates it, which needs the network.
func Image(t testing.TB, further ...string) string {
	t.Helper()
	include := strings.Join(append([]string{packages}, further...), ",")
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	recipe := sha256.Sum256([]byte(suite + include + masked))
	dir := filepath.Join(cache, "5spot", fmt.Sprintf("systemd-node-%s-%s-%x", suite, runtime.GOARCH, recipe[:4]))
	defer lock(t, dir+".lock")()
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	need(t, "debootstrap", "debootstrap")
	bootstrap(t, dir+".new", include)
	require.NoError(t, os.Rename(dir+".new", dir))
	return dir
}

func bootstrap(t testing.TB, dir, include string) {
	require.NoError(t, os.RemoveAll(dir)) // left by a run that was killed
	out, err := exec.Command("debootstrap", "--variant=minbase", "--include="+include, suite, dir).CombinedOutput()
	require.NoError(t, err, "debootstrap needs a Debian mirror: %s", out)
	WriteFiles(t, dir, map[string]string{"etc/machine-id": ""})       // each node gets its own at boot
	require.NoError(t, os.Remove(filepath.Join(dir, "etc/hostname"))) // contains the name of this machine
	for unit := range strings.FieldsSeq(masked) {
		err := os.Symlink("/dev/null", filepath.Join(dir, "etc/systemd/system", unit))
		require.True(t, err == nil || os.IsExist(err), "%v", err)
	}
}

// lock waits until no other process creates the image, and returns a function that releases the
// lock.
func lock(t testing.TB, path string) func() {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	require.NoError(t, err)
	require.NoError(t, syscall.Flock(int(f.Fd()), syscall.LOCK_EX))
	return func() { _ = f.Close() }
}

func need(t testing.TB, program, debianPackage string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		controlplane.Unavailable(t, program+" is not installed (Debian package "+debianPackage+")")
	}
}
