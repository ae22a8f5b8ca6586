package systemdnode

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// SSH is an SSH server, by default on this machine's loopback interface. It accepts one key for
// every user of the node.
type SSH struct {
	Host string
	Port int
	// Key is the private key in PEM form.
	Key []byte

	authorized []byte
}

// NewSSH creates a key and finds a free port.
func NewSSH(t testing.TB) *SSH {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	require.NoError(t, err)
	block, err := ssh.MarshalPrivateKey(private, "")
	require.NoError(t, err)
	key, err := ssh.NewPublicKey(public)
	require.NoError(t, err)
	return &SSH{Host: "127.0.0.1", Port: process.FreePort(), Key: pem.EncodeToMemory(block), authorized: ssh.MarshalAuthorizedKey(key)}
}

func (s *SSH) files() map[string]string {
	return map[string]string{
		"etc/ssh/test_keys": string(s.authorized),
		"etc/ssh/test_config": fmt.Sprintf("ListenAddress %s:%d\nAuthorizedKeysFile /etc/ssh/test_keys\nStrictModes no\n"+
			"PermitRootLogin yes\nPidFile none\nUseDNS no\n", s.Host, s.Port),
		"etc/systemd/system/test-ssh.service":              "[Service]\nType=notify\nRuntimeDirectory=sshd\nExecStart=/usr/sbin/sshd -D -e -f /etc/ssh/test_config\n",
		"etc/systemd/system/multi-user.target.d/test.conf": "[Unit]\nWants=test-ssh.service\nAfter=test-ssh.service\n",
	}
}

// dropTable returns the name of the packet filter table of a suspended node.
func (n *Node) dropTable() string { return fmt.Sprintf("node_%d", n.options.SSH.Port) }

// Suspend stops every process of the node, and drops packets to its SSH server. Otherwise the
// kernel would still accept connections.
func (n *Node) Suspend() {
	n.t.Helper()
	need(n.t, "nft", "nftables")
	n.t.Cleanup(n.Resume)
	out, err := exec.Command("nft", fmt.Sprintf("add table inet %s { chain input { type filter hook input priority 0; tcp dport %d drop; }; }", n.dropTable(), n.options.SSH.Port)).CombinedOutput()
	require.NoError(n.t, err, "%s", out)
	require.True(n.t, n.freeze(true), "this machine has no cgroup of version 2")
}

// Resume ends Suspend.
func (n *Node) Resume() {
	if n.freeze(false) {
		_ = exec.Command("nft", "delete", "table", "inet", n.dropTable()).Run() // does not exist without Suspend
	}
}

// freeze stops or continues all processes of the node. It returns false without cgroup v2.
func (n *Node) freeze(frozen bool) bool {
	value := map[bool]string{true: "1", false: "0"}[frozen]
	for _, hierarchy := range []string{"unified", ""} {
		file := filepath.Join("/sys/fs/cgroup", hierarchy, n.cgroup(), "cgroup.freeze")
		if os.WriteFile(file, []byte(value), 0o600) == nil {
			return true
		}
	}
	return false
}
