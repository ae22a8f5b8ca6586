//go:build topology

package topology

import (
	"os"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// packages are what the hosts and images.sh need.
var packages = []string{"curl", "ca-certificates", "nftables", "iptables", "ipset", "conntrack", "busybox-static", "containernetworking-plugins", "pigz"}

// boot boots a host with a network namespace of its own. testdata/Corefile has the addresses.
func (s *topology) boot(name, address string, nspawn ...string) *systemdnode.Node {
	run(s.T, "sh", "-ec", `ip netns add $1; ip link add $1 up master lan type veth peer name eth0 netns $1
ip -n $1 link set lo up; ip -n $1 link set eth0 up; ip -n $1 address add $2/24 dev eth0; ip -n $1 route add default via $3`, "sh", name, address, router)
	ssh := *s.ssh
	ssh.Host, ssh.Port = address, 22
	// The root is an overlay, which cannot carry those of containerd.
	data := s.TempDir()
	require.NoError(s, os.Chmod(data, 0o755))
	host := systemdnode.Boot(s, systemdnode.Options{
		Name: name, Packages: packages, Network: "/run/netns/" + name, CgroupV1: cgroupV1(), SSH: &ssh, Furnish: s.furnish,
		Args: append([]string{"--capability=all", "--system-call-filter=@keyring bpf", "--bind=" + data + ":/var/lib"}, nspawn...),
	})
	host.Run("sh", "-ec", `echo "127.0.0.1 localhost $(uname -n)" >/etc/hosts
mount --bind /proc/sys/net /proc/sys/net; mount -o remount,bind,rw /proc/sys/net # these settings are the host's own
/usr/local/sbin/node-fixups; systemctl daemon-reexec`)
	return host
}

func (s *topology) furnish(root string) {
	systemdnode.WriteFiles(s, root, map[string]string{
		"etc/resolv.conf":                   "nameserver " + router + "\n",
		"etc/ssl/certs/ca-certificates.crt": string(s.certificate),
		// The container may not lower oom_score_adj.
		"etc/k0s/containerd.d/test.toml": "version = 3\n[plugins.'io.containerd.cri.v1.runtime']\nrestrict_oom_score_adj = true\n",
		"usr/local/sbin/node-fixups":     read(s.T, "../e2e/root/usr/local/sbin/node-fixups"),
	})
}

// awaitClean waits until nothing of a cluster runs on a host, and the record of its loan is deleted.
func (s *topology) awaitClean(host *systemdnode.Node) {
	s.Helper()
	require.EventuallyWithT(s, func(t *assert.CollectT) {
		left, _ := host.Enter("sh", "-c", `pgrep --list-full '^(k0s|containerd|kube|pause|5spot)'; ls -d /var/lib/5spot-host /var/lib/k0s/kubelet.conf 2>/dev/null`).Output()
		assert.Empty(t, string(left))
	}, 5*time.Minute, time.Second)
}

func cgroupV1() bool {
	_, err := os.Stat("/sys/fs/cgroup/memory/cgroup.procs")
	return err == nil
}
