package hostscripts

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	sandboxes = "var/lib/k0s/containerd/io.containerd.metadata.v1.bolt/meta.db"
	sandboxID = "5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d5a0d"
	// reset has the side effects of k0s reset.
	reset = `[ ! -e ` + sandboxes + ` ] || rm -r run/netns
userdel 5spot-test-user
rm -rf var/lib/k0s run/k0s etc/cni/net.d/10-calico.conflist ` + unitPath
)

// newWorkstation returns a host with systemd and the program k0s that has not joined.
func newWorkstation(t *testing.T, path string) *host {
	t.Helper()
	h := newHost(t, path)
	h.touch(t, "run/systemd/system/a", "etc/systemd/system/a", "var/lib/a", "var/log/a", "opt/a", "etc/passwd",
		"sys/class/net/eth0", "sys/fs/cgroup/cgroup.controllers")
	h.logged(t, "systemctl", `[ "$1" != --version ] || echo "systemd 257 (257.8-1)"`)
	h.logged(t, "k0s", reset)
	h.program(t, "userdel", "rm etc/passwd")
	return &h
}

func (h host) touch(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		h.write(t, path, "")
	}
}

// expand returns what a shell makes of an argument of k0s.
func (h host) expand(t *testing.T, argument string) string {
	t.Helper()
	_, output := h.sh(t, "-c", `printf %s "`+strings.ReplaceAll(argument, directory, h.root+directory)+`"`)
	return output
}

// lend joins the host and installs k0s.
func (h host) lend(t *testing.T, join Join) {
	t.Helper()
	status, output := h.joinAs(t, join)
	require.Zero(t, status, output)
	h.install(t)
}

func (h host) install(t *testing.T) {
	t.Helper()
	flags := h.expand(t, "--hostname-override=ws-1 "+CgroupFlags+" "+EvictionFlags+" --system-reserved=memory="+ReservedMemory)
	h.write(t, unitPath, "ExecStart="+h.root+"/usr/local/bin/k0s worker --kubelet-extra-args="+
		strings.ReplaceAll(flags, " ", `\x20`)+" --labels=k0smotron.io/machine-name=ws-1\n")
	h.write(t, "var/lib/k0s/kubelet.conf", "    server: https://127.0.0.1:1\n    client-certificate: kubelet.pem\n    client-key: kubelet.pem\n")
	h.write(t, sandboxes, "\x00\""+sandboxID+"\"\x00/var/run/netns/cni-pod\x00")
}

// tree returns all paths of the host with their content.
func (h host) tree(t *testing.T) map[string]string {
	t.Helper()
	tree := map[string]string{}
	require.NoError(t, fs.WalkDir(os.DirFS(h.root), ".", func(path string, entry fs.DirEntry, err error) error {
		if tree[path] = ""; err == nil && entry.Type().IsRegular() {
			tree[path] = h.read(t, path)
		}
		return err
	}))
	delete(tree, "calls")
	return tree
}

// runPods leaves what the kubelet and containerd leave outside their mount namespace.
func (h host) runPods(t *testing.T) {
	t.Helper()
	h.touch(t, "var/lib/k0s/kubelet/pods/a-1/etc-hosts", "var/log/pods/default_a_a-1/0.log", "var/log/containers/a-"+sandboxID+".log",
		"var/lib/kubelet/device-plugins/checkpoint", "etc/k0s/containerd.toml")
	h.write(t, "proc/sys/kernel/panic", "10\n")
	h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "1\n")
}

func TestCleanUp_LeavesHostAsFound(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.touch(t, "run/netns/cni-podman", "etc/cni/net.d/10-calico.conflist", "var/lib/k0s/images/airgap.tar")
		h.write(t, "proc/sys/kernel/panic", "0\n")
		h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n")
		before := h.tree(t)
		for range 2 { // the second join finds the first
			h.lend(t, Join{Idle: true, Created: []string{"/usr/local/bin/k0s", "/opt/k0s"}})
			require.True(t, h.has("etc/k0s.token"))
			h.touch(t, "opt/k0s", "run/xtables.lock")
			h.runPods(t)
		}
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
	})
}

func TestCleanUp_KeepsWhatOwnerAddedMeanwhile(t *testing.T) {
	long(t)
	t.Parallel()
	for _, owners := range [][]string{
		{"sys/class/net/podman0/bridge/stp_state", "run/netns/cni-pod", "opt/cni/bin/macvlan", "var/lib/cni/networks/net/10.244.0.3", "etc/5spot/keep"},
		{"etc/systemd/system/k3s.service", "var/log/pods/default_b_b-2/0.log", "var/lib/kubelet/device-plugins/kubelet.sock", "opt/cni/bin/bridge"},
		{"etc/systemd/system/k0scontroller.service", "var/lib/k0s/etcd/db"},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n")
		h.lend(t, Join{Idle: true})
		h.runPods(t)
		h.touch(t, owners...)
		h.write(t, "sys/fs/cgroup/kubepods.slice/owners.slice/cgroup.procs", "a process\n")
		h.touch(t, "calls")
		h.cleanUp(t, "ws-1")
		for _, path := range owners {
			require.True(t, h.has(path), path)
		}
		require.Equal(t, "1\n", h.read(t, "proc/sys/net/ipv4/conf/all/forwarding"))
		require.NotContains(t, h.read(t, "calls"), "stop kubepods.slice\n")
		require.False(t, h.has(unitPath) || h.has("var/lib/k0s/kubelet.conf") || h.has("var/log/pods/default_a_a-1"))
	}
}

func TestUploads_AreRemovedUnlessTheyAreTheOwners(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	// The loop ends when the clock of the file system has advanced.
	_, born := h.sh(t, "-c", `cd "$0"; until touch calls && [ calls -nt etc/hostname ]; do :; done; stat -c %W calls`, h.root)
	if len(born) < 10 && os.Getenv("CI") == "" {
		t.Skip("the file system does not record when a file was created")
	}
	// uutils prints no fraction of a second for a precision.
	h.program(t, "stat", `case $2 in %.*) echo 1 ;; *) PATH=${PATH#*:} exec stat "$@" ;; esac`)
	join := Join{Uploaded: []string{"/etc/hostname", "/etc/new/secret", "/etc/edited"}}
	h.lend(t, join)
	h.write(t, "etc/edited", "by the owner")
	h.cleanUp(t, "ws-1")
	require.False(t, h.has("etc/new"))
	require.True(t, h.has("etc/hostname") && h.has("etc/edited"))

	h.touch(t, "etc/5spot/keep")
	status, output := h.joinAs(t, join)
	require.Equal(t, StatusKept, status, output)
	require.False(t, h.has("etc/new") || h.has("etc/k0s.token") || h.has(directory))
	require.True(t, h.has("etc/hostname"))
}

func TestCleanUp_RemovesOnlyFirewallRulesOfCluster(t *testing.T) {
	t.Parallel()
	const hostPort = ` CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"net\" id: \"` + sandboxID + `\"" -j CNI-DN-pod`
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{})
		h.write(t, "rules", `*filter
:DOCKER - [0:0]
-A INPUT -m comment --comment "before -j KUBE-SERVICES" -j DOCKER
COMMIT
*nat
:KUBE-SERVICES - [0:0]
:CNI-HOSTPORT-DNAT - [0:0]
:CNI-DN-pod - [0:0]
:CNI-DN-podman - [0:0]
-A OUTPUT -j KUBE-SERVICES
-A OUTPUT -j CNI-HOSTPORT-DNAT
-A KUBE-SERVICES -j RETURN
-A`+hostPort+`
-A CNI-HOSTPORT-DNAT -m comment --comment "dnat name: \"podman\" id: \"0123\"" -j CNI-DN-podman
COMMIT
`)
		h.program(t, "xtables-nft-multi", `case $* in iptables-save) cat rules ;; *--noflush) cat >undone ;; esac`)
		h.cleanUp(t, "ws-1")
		require.Equal(t, "*nat\n-D OUTPUT -j KUBE-SERVICES\n-D"+hostPort+
			"\n-F KUBE-SERVICES\n-F CNI-DN-pod\n-X KUBE-SERVICES\n-X CNI-DN-pod\nCOMMIT\n", h.read(t, "undone"))
	})
}

func TestCleanUp_RestoresNetworkBeforeFirewallAndReset(t *testing.T) {
	t.Parallel()
	const loopback, forwarding = "proc/sys/net/ipv4/conf/all/route_localnet", "proc/sys/net/ipv4/conf/all/forwarding"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, loopback, "0\n")
	h.write(t, forwarding, "0\n")
	h.write(t, "rules", "100:\tfrom all lookup 77\n")
	h.logged(t, "ip", `[ "$*" != "-4 rule show" ] || cat rules`)
	h.lend(t, Join{})
	h.write(t, loopback, "1\n")
	h.write(t, forwarding, "1\n")
	h.write(t, "rules", h.read(t, "rules")+"32765:\tfrom 10.244.0.0/24 lookup 77\n")
	h.touch(t, "sys/class/net/dock0/type", "sys/class/net/wg0/type")
	h.program(t, "xtables-nft-multi", "cp "+loopback+" seen")
	h.program(t, "k0s", "exit 1")
	h.cleanUp(t, "ws-1")
	require.Equal(t, "0\n", h.read(t, "seen"))
	require.Equal(t, "0\n", h.read(t, forwarding), "a dock or VPN does not need it")
	require.Contains(t, h.read(t, "calls"), "ip -4 rule delete priority 32765 from 10.244.0.0/24 lookup 77\n")
	require.NotContains(t, h.read(t, "calls"), "delete priority 100")
}
