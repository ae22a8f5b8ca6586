package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const mountsPath = "etc/systemd/system/k0sworker.service.d/10-5spot-mounts.conf"

func (h host) protect(t *testing.T, mode string) {
	t.Helper()
	status, output := h.sh(t, h.root+"/var/lib/5spot-host/protect.sh", mode, h.root)
	require.Zero(t, status, output)
}

func TestIsolation_HidesOwnersDirectoriesButNotThoseOfK0s(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.touch(t, "var/home/ada/a", "root/a", "run/user/a", "data/bob/a", "srv/git/a")
		require.NoError(t, os.Symlink("var/home", h.root+"/home"))
		h.write(t, "etc/passwd", "git:x:999:9::/srv/git:\nada:x:1000:9::/home/ada:\nbob:x:1001:9::/data/bob:\nodd:x:1002:9::/var:\n")
		h.lend(t, Join{Isolation: "Files", Directories: []string{"/home/k0s"}})
		_, hidden, _ := strings.Cut(h.read(t, mountsPath), "PrivateTmp=yes\n")
		require.Equal(t, `TemporaryFileSystem=/data/bob:ro
TemporaryFileSystem=/media:ro
TemporaryFileSystem=/root:ro
TemporaryFileSystem=/run/media:ro
TemporaryFileSystem=/run/user:ro
TemporaryFileSystem=/var/home:ro
BindPaths="/var/home/k0s"
`, hidden)
		require.DirExists(t, h.root+"/home/k0s")
	})
}

func TestIsolation_HidesHomesWhereverTheyAre(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.touch(t, "data/my disk/ada/a", "data/moved/a", "data/high/a", "home/bob/a", "users/in/a", "users/out/a", "users/gdm/a",
			"usr/home/eve/a", "var/lib/libvirt/a")
		for link, target := range map[string]string{"ada": "data/my disk/ada", "unknown": "data/moved", "system": "usr"} {
			require.NoError(t, os.Symlink("../"+target, h.root+"/home/"+link))
		}
		h.write(t, "etc/passwd", "ada:x:1000:9::/home/ada:\nbob:x:1001:9::/home/bob:\neve:x:1002:9::/usr/home/eve:\n"+
			"high:x:1234567:9::/data/high:/bin/sh\nqemu:x:64055:9::/var/lib/libvirt:/usr/sbin/nologin\n")
		h.program(t, "loginctl", "echo 10166 in no active")
		h.program(t, "last", "echo out tty2 Mon")
		h.touch(t, "var/lib/AccountsService/users/gdm")
		h.program(t, "getent", `for name; do case $name in 10166) name=in ;; esac; echo "$name:*:10166:9::/users/$name:/bin/sh"; done`)
		status, output := h.joinAs(t, Join{Isolation: "Files"})
		require.Zero(t, status, output)
		_, hidden, _ := strings.Cut(h.read(t, mountsPath), "PrivateTmp=yes\n")
		require.Equal(t, `/data/high:ro /data/moved:ro "/data/my disk/ada:ro" /home:ro /media:ro /run/media:ro /users/gdm:ro /users/in:ro /users/out:ro `,
			strings.NewReplacer("TemporaryFileSystem=", "", "\n", " ").Replace(hidden))
		require.Contains(t, output, "cannot hide the home directory /usr/home/eve;")
		require.NotContains(t, output, "libvirt")
	})
}

func TestIsolation_HidesLinkedHomesWhileTheirServerIsSilent(t *testing.T) {
	t.Parallel()
	silent := t.TempDir()
	h := newWorkstation(t, silent+":"+os.Getenv("PATH"))
	h.program(t, "readlink", `case $* in -f*/home/?*) exit 124 ;; esac; PATH=/usr/bin:/bin exec readlink "$@"`)
	require.NoError(t, os.Rename(h.root+"/usr/local/bin/readlink", silent+"/readlink"))
	h.touch(t, "home/eve/a")
	require.NoError(t, os.Symlink("/nfs/ada/", h.root+"/home/ada"))
	require.NoError(t, os.Symlink("../nfs/bob", h.root+"/home/bob"))
	h.lend(t, Join{Isolation: "Files"})
	require.Contains(t, h.read(t, mountsPath), "TemporaryFileSystem=/nfs/ada:ro\nTemporaryFileSystem=/nfs/bob:ro\n")
}

func TestIsolation_IsReportedOrRefusedIfHostLacksIt(t *testing.T) {
	long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		join            Join
		program, script string
		status          int
		says            string
	}{
		"old systemd":        {Join{}, "systemctl", "echo systemd 237", 0, "no mount namespace of its own"},
		"noexec":             {Join{}, "systemctl", "echo '/dev/sda2 /var ext4 rw,noexec 0 0' >proc/mounts; echo systemd 257", 0, "noexec"},
		"runtime":            {Join{ExternalRuntime: true}, "true", "", 0, "--cri-socket"},
		"Files, old systemd": {Join{Isolation: "Files"}, "systemctl", "echo systemd 237", StatusNoMountNamespace, "systemd 239"},
		"Files, runtime":     {Join{Isolation: "Files", ExternalRuntime: true}, "true", "", StatusNoMountNamespace, "--cri-socket"},
		"Files, k0s in /tmp": {Join{Isolation: "Files", Program: "/tmp/k0s"}, "true", "", StatusPathHidden, "hides /tmp/k0s"},
		"Full, no nft":       {Join{Isolation: "Full"}, "true", "", StatusNoNftables, "needs the program nft"},
		"Full, dedicated IP": {Join{Isolation: "Full", MACAddress: nodeMAC}, "true", "", StatusNoNftables, "needs the program nft"},
		"Full, nft fails":    {Join{Isolation: "Full"}, "nft", "exit 1", StatusNoNftables, "needs the program nft"},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.program(t, test.program, test.script)
		status, output := h.joinAs(t, test.join)
		require.Equal(t, test.status, status, "%s: %s", name, output)
		require.Contains(t, output, test.says, name)
		require.Equal(t, status == 0, h.has("var/lib/5spot-host"), name)
		require.False(t, h.has(mountsPath), name)
	}
}

func TestIsolation_DefaultHidesNothingAndCopiesCNIFiles(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		const private = "var/lib/5spot-host/private/"
		h := newWorkstation(t, path)
		h.touch(t, "home/a", "etc/cni/net.d/87-podman.conf")
		h.write(t, "opt/cni/bin/bridge", "of the host")
		h.lend(t, Join{})
		require.Contains(t, h.read(t, mountsPath), "PrivateMounts=yes")
		require.NotContains(t, h.read(t, mountsPath), "/home")
		h.protect(t, "once")
		require.Equal(t, "of the host", h.read(t, private+"opt/cni/bin/bridge"))

		require.NoError(t, os.Remove(h.root+"/"+private+"etc/cni/net.d/87-podman.conf")) // like kube-router
		h.protect(t, "once")
		require.False(t, h.has(private+"etc/cni/net.d/87-podman.conf"))
		h.touch(t, "opt/cni/bin/late")
		h.protect(t, "once")
		require.True(t, h.has(private+"opt/cni/bin/late"))
	})
}

func TestProtect_OpensUplinkAndAPIServerButNoTunnel(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.sh(t, "-c", `echo "    server: https://api.example.org:6443" | gzip | base64 >"$0/token"`, h.root)
		h.program(t, "getent", `[ "$2" = api.example.org ] && printf "10.8.0.1 STREAM api\n10.8.0.1 DGRAM\nfd00::1 STREAM\n"`)
		h.program(t, "nft", `case $* in "-f "*) cat >loaded ;; esac`)
		h.program(t, "ip", `case $* in *default) printf "default dev %s metric 1\n" tap0 wg0 wlan0 ;; esac`)
		for link, kind := range map[string]string{"wlan0": "1\n", "tap0": "1\n", "wg0": "65534\n", "eth1": "1\n"} {
			h.write(t, "sys/class/net/"+link+"/type", kind)
		}
		h.touch(t, "sys/class/net/tap0/tun_flags")
		h.lend(t, Join{Isolation: "Full", KubeletPort: "10250"})
		require.False(t, h.has("loaded"), "before k0s starts")
		h.protect(t, "once")
		require.Contains(t, h.read(t, "loaded"), `oifname "kube-bridge" accept
ct status snat meta l4proto { 6, 17 } th dport { 111, 2049 } drop
ip daddr 10.8.0.1 accept
ip6 daddr fd00::1 accept
rt ipsec exists ct status & (snat | dnat) == snat drop
oifname "wlan0" accept
meta`)
	})
}

func TestProtect_KeepsSettingsOfOwner(t *testing.T) {
	t.Parallel()
	const oops, ipv6 = "proc/sys/kernel/panic_on_oops", "proc/sys/net/ipv6/conf/"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, oops, "0\n")
	h.write(t, ipv6+"eth0/accept_ra", "1\n")
	h.write(t, "proc/sys/net/bridge/bridge-nf-call-ip6tables", "1\n")
	h.logged(t, "iptables", `[ "$2" != -C ]`)
	h.logged(t, "ip6tables", `[ "$2" != -C ]`)
	h.lend(t, Join{})
	h.protect(t, "once")
	h.write(t, oops, "1\n")
	h.write(t, "proc/sys/kernel/panic", "10\n")
	h.write(t, ipv6+"kube-bridge/accept_ra", "1\n")
	h.protect(t, "once")
	require.Equal(t, "0\n", h.read(t, oops))
	require.Equal(t, "2\n1\n", h.read(t, ipv6+"eth0/accept_ra")+h.read(t, ipv6+"kube-bridge/accept_ra"))
	require.Contains(t, h.read(t, "calls"), "iptables --wait -A FORWARD")
	require.NotRegexp(t, "ip6tables .*FORWARD", h.read(t, "calls"), "it has seen bridged frames before")
	h.cleanUp(t, "ws-1")
	require.Equal(t, "1\n", h.read(t, ipv6+"eth0/accept_ra"))
	require.Contains(t, h.read(t, "calls"), "iptables --wait -D FORWARD")
}

func TestProtect_ClosesPort8080OnlyOfKubeRouter(t *testing.T) {
	t.Parallel()
	const mptcp = "proc/sys/net/mptcp/enabled"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.program(t, "nft", "")
	h.write(t, mptcp, "1\n")
	h.write(t, "proc/net/tcp", "0: 00000000:1F90 00000000:0000 0A 0\n")
	h.lend(t, Join{Isolation: "Full"})
	for program, closed := range map[string]bool{"node": false, "kube-router": true} {
		h.touch(t, "calls")
		h.logged(t, "ss", `echo 'LISTEN *:8080 users:(("`+program+`",pid=7,fd=9))'`)
		h.protect(t, "once")
		require.Equal(t, closed, strings.Contains(h.read(t, "calls"), "ss -K"), program)
	}
	require.Equal(t, "0\n", h.read(t, mptcp))
	h.cleanUp(t, "ws-1")
	require.Equal(t, "1\n", h.read(t, mptcp))
}

func TestJoin_EvictsPodsForDiskSpaceButNotForMemory(t *testing.T) {
	t.Parallel()
	const disk = "--eviction-soft=nodefs.available<102400Mi --eviction-soft-grace-period=nodefs.available=0s"
	for _, test := range []struct{ isolation, reserve, want string }{{"", "", ""}, {"", "1Gi", ""}, {"Files", "", disk}, {"Files", "0%", disk}} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.program(t, "df", `[ "$2" = "$PWD/var/lib/" ] && printf "Filesystem\n/dev/sda 1048576000 1 209715200 1%% /\n"`)
		h.lend(t, Join{Directories: []string{"/var/lib/k0s"}, Isolation: test.isolation, MemoryReserve: test.reserve})
		require.Equal(t, test.want, h.expand(t, EvictionFlags))
	}
}

func TestIsolation_GivesTheClusterItsOwnLogsBesideAnOwner(t *testing.T) {
	t.Parallel()
	for _, hasOwner := range []bool{true, false} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{HasOwner: hasOwner})
		for _, logs := range []string{"/var/log/pods", "/var/log/containers"} {
			private := "/var/lib/5spot-host/private" + logs
			require.Equal(t, hasOwner, strings.Contains(h.read(t, mountsPath), "BindPaths="+h.root+private+":"+logs+"\n"))
			require.Equal(t, hasOwner, h.has(private))
		}
	}
}

func TestIsolation_RaisesTheOOMScoreOfContainersWithIdlePriority(t *testing.T) {
	t.Parallel()
	const wrapper = "/var/lib/5spot-host/private/opt/containerd/bin"
	onEachShell(t, func(t *testing.T, path string) {
		normal := newWorkstation(t, path)
		normal.lend(t, Join{})
		require.NotContains(t, normal.read(t, mountsPath), "/opt/containerd")

		h := newWorkstation(t, path)
		h.logged(t, "runc", "exit 7")
		h.lend(t, Join{Idle: true})
		require.Contains(t, h.read(t, mountsPath), wrapper+":/opt/containerd/bin\n")
		config := func(score string) string {
			return `{"process":{"env":["A=\"oomScoreAdj\":5"],"oomScoreAdj":` + score + `}}`
		}
		for before, after := range map[string]string{"-998": "-998", "-997": "990", "3": "1000", "1000": "1000"} {
			h.write(t, "a bundle/config.json", config(before))
			status, output := h.sh(t, "-c", `PATH=$0:$PATH; runc --root /run create --bundle "$1" id`, h.root+wrapper, h.root+"/a bundle")
			require.Equal(t, 7, status, output)
			require.Equal(t, config(after), h.read(t, "a bundle/config.json"))
		}
		require.Contains(t, h.read(t, "calls"), "runc --root /run create --bundle "+h.root+"/a bundle id\n")
	})
}
