package systemdnode

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

func TestNode_RunsSystemdAndLeavesNoFiles(t *testing.T) {
	n := Boot(t, Options{Name: "ws-1", Furnish: func(root string) error {
		if err := os.MkdirAll(filepath.Join(root, "etc"), 0o755); err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(root, "etc/furnished"), []byte("yes"), 0o644)
	}})
	require.Equal(t, "systemd", n.Run("cat", "/proc/1/comm"))
	require.Equal(t, "ws-1", n.Run("uname", "-n"))
	require.Regexp(t, "^[0-9a-f]{32}$", n.MachineID())
	require.Equal(t, "yes", n.Run("cat", "/etc/furnished"))

	before := n.Files("/etc")
	n.Run("systemd-run", "--unit=writer", "--wait", "touch", "/etc/written")
	after := n.Files("/etc")
	require.Contains(t, after, "/etc/written")
	delete(after, "/etc/written")
	require.Equal(t, before, after)

	leader := n.Leader()
	n.Stop()
	require.NoDirExists(t, filepath.Join("/proc", strconv.Itoa(leader)))
	for _, pattern := range []string{"/sys/fs/cgroup/", "/sys/fs/cgroup/*/"} {
		left, err := filepath.Glob(pattern + n.cgroup())
		require.NoError(t, err)
		require.Empty(t, left)
	}
}

func TestNode_KeepsItsDiskAndCanSleep(t *testing.T) {
	server := NewSSH(t)
	n := Boot(t, Options{Name: "ws-1", SSH: server})
	require.Equal(t, "SSH-2.0", banner(t, server))
	n.Run("touch", "/etc/written", "/run/written")
	n.Stop()
	require.Equal(t, "connection refused", banner(t, server))
	n.Start()
	require.Equal(t, "SSH-2.0", banner(t, server))
	n.Run("test", "-e", "/etc/written", "-a", "!", "-e", "/run/written")

	n.Suspend()
	require.Equal(t, "timeout", banner(t, server))
	n.Resume()
	require.Equal(t, "SSH-2.0", banner(t, server))
}

// banner returns the first line of an SSH server, or the error.
func banner(t *testing.T, server *SSH) string {
	t.Helper()
	connection, err := net.DialTimeout("tcp", "127.0.0.1:"+strconv.Itoa(server.Port), time.Second)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return "connection refused"
	}
	if err != nil {
		return "timeout"
	}
	defer func() { require.NoError(t, connection.Close()) }()
	text := make([]byte, 7)
	_, err = io.ReadFull(connection, text)
	require.NoError(t, err)
	return string(text)
}

func TestNode_EndsWithItsProcess(t *testing.T) {
	const asOwner = "TEST_RUN_AS_OWNER"
	if os.Getenv(asOwner) != "" {
		fmt.Println(Boot(t, Options{Name: "ws-2"}).Leader())
		select {}
	}
	proctest.NeedRoot(t)
	owner := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	owner.Env = append(os.Environ(), asOwner+"=1")
	out, err := owner.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, owner.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	leader := filepath.Join("/proc", strings.TrimSpace(line))
	require.DirExists(t, leader)

	require.NoError(t, owner.Process.Kill())
	require.Eventually(t, func() bool { _, err := os.Stat(leader); return os.IsNotExist(err) }, time.Minute, poll)
	require.Error(t, owner.Wait())
}
