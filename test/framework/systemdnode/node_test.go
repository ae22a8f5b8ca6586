package systemdnode

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

func TestNode_RunsSystemdAndLeavesNoFiles(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	n := Boot(t, Options{Name: "ws-1", Furnish: func(root string) { WriteFiles(t, root, map[string]string{"etc/furnished": "yes"}) }})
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
	n.Run("sed", "-i", "s/yes/YES/", "/etc/furnished")
	require.NotEqual(t, before["/etc/furnished"], n.Files("/etc")["/etc/furnished"])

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
	slow.Test(t, "boots a host with systemd")
	server := NewSSH(t)
	n := Boot(t, Options{Name: "ws-1", SSH: server})
	awaitBanner(t, server, "SSH-2.0")
	n.Run("touch", "/etc/written", "/run/written")
	n.Stop()
	awaitBanner(t, server, "connection refused")
	n.Start()
	awaitBanner(t, server, "SSH-2.0")
	n.Run("test", "-e", "/etc/written", "-a", "!", "-e", "/run/written")

	n.Suspend()
	awaitBanner(t, server, "timeout")
	n.Resume()
	awaitBanner(t, server, "SSH-2.0")
}

// awaitBanner waits until the first line of an SSH server, or the error of the connection, has a text.
func awaitBanner(t *testing.T, server *SSH, want string) {
	t.Helper()
	require.Eventually(t, func() bool {
		connection, err := net.DialTimeout("tcp", "127.0.0.1:"+strconv.Itoa(server.Port), time.Second)
		if err != nil {
			return strings.Contains(err.Error(), want)
		}
		defer connection.Close()
		line, _ := bufio.NewReader(connection).ReadString('\n')
		return strings.Contains(line, want)
	}, time.Minute, time.Second, want)
}

func TestNode_EndsWithItsProcess(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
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
	require.Eventually(t, func() bool { _, err := os.Stat(leader); return os.IsNotExist(err) }, time.Minute, 50*time.Millisecond)
	require.Error(t, owner.Wait())
}
