package proctest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/idle"
)

// Idle returns the command of an idle program with this name.
func Idle(t testing.TB, name string) *exec.Cmd {
	t.Helper()
	path, err := idle.Install(t.TempDir(), name)
	require.NoError(t, err)
	return idle.Command(path)
}

// StartCommand runs a command until the test ends.
func StartCommand(t testing.TB, cmd *exec.Cmd) *os.Process {
	t.Helper()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	// Start returns shortly before the new arguments can be read.
	require.Eventually(t, func() bool {
		args, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(cmd.Process.Pid), "cmdline"))
		return err == nil && len(args) > 0
	}, time.Minute, time.Millisecond)
	return cmd.Process
}

// Sleeper runs an idle program with this name until the test ends.
func Sleeper(t testing.TB, name string) *os.Process {
	t.Helper()
	return StartCommand(t, Idle(t, name))
}

const subprocessEnv = "FIVESPOT_TEST_SUBPROCESS"

// InSubprocess reports whether the test was started by RunInNamespaces, RunAsNobody or RunWith.
func InSubprocess() bool { return os.Getenv(subprocessEnv) != "" }

// RunInNamespaces runs the test of that name in new namespaces, given as CLONE_NEW… flags, and
// returns its output. It fails the calling test if that test fails.
func RunInNamespaces(t testing.TB, name string, namespaces uintptr) string {
	t.Helper()
	attr := &syscall.SysProcAttr{Cloneflags: namespaces}
	if namespaces&syscall.CLONE_NEWUSER != 0 {
		attr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	return runSelf(t, name, attr)
}

// RunAsNobody runs the test as an unprivileged user.
func RunAsNobody(t testing.TB, name string) string {
	t.Helper()
	const nobody = 65534
	require.NoError(t, os.Chmod("/proc/self/exe", 0o755)) // the linker has applied the umask
	return runSelf(t, name, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}})
}

// RunWith runs the test with the command that enter returns. program is a copy of the test binary.
func RunWith(t testing.TB, name, program string, enter func(command ...string) *exec.Cmd) string {
	t.Helper()
	return run(t, enter(program, "-test.run=^"+name+"$", "-test.v"))
}

func runSelf(t testing.TB, name string, attr *syscall.SysProcAttr) string {
	t.Helper()
	cmd := exec.Command("/proc/self/exe", "-test.run=^"+name+"$", "-test.v")
	cmd.SysProcAttr = attr
	return run(t, cmd)
}

func run(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	cmd.Env = append(os.Environ(), subprocessEnv+"=1")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return string(out)
}

// MountProc mounts a new /proc at dir until the test ends.
func MountProc(t testing.TB, dir, options string) {
	t.Helper()
	require.NoError(t, syscall.Mount("proc", dir, "proc", 0, options))
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
}
