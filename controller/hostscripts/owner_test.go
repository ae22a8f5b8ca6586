package hostscripts

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCleanUp_RemovesOnlyNetworkNamespacesOfPods(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.touch(t, "run/netns/cni-lab")
	h.lend(t, Join{Isolation: "None"})
	h.touch(t, "run/netns/cni-pod")
	h.write(t, sandboxes, h.read(t, sandboxes)+"annotation=/run/netns/cni-lab\x00")
	h.cleanUp(t, "ws-1")
	require.True(t, h.has("run/netns/cni-lab"))
	require.False(t, h.has("run/netns/cni-pod"))
}

// linkDataDirectory lends a host whose --data-dir is a symbolic link to an empty directory.
func (h *host) linkDataDirectory(t *testing.T) {
	t.Helper()
	require.NoError(t, os.MkdirAll(h.root+"/srv/my disk/k0s", 0o700))
	require.NoError(t, os.Chmod(h.root+"/srv/my disk/k0s", 0o710))
	require.NoError(t, os.Symlink("my disk/k0s", h.root+"/srv/link"))
	status, output := h.joinAs(t, Join{Directories: []string{"/srv/link"}})
	require.Zero(t, status, output)
	h.write(t, unitPath, "ExecStart="+h.root+"/usr/local/bin/k0s worker --data-dir=/srv/link --labels=k0smotron.io/machine-name=ws-1\n")
	h.logged(t, "k0s", `rm -r `+unitPath+` ".${2#*=}"`)
}

func TestCleanUp_NeverResetsThroughMount(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		const volume = "/srv/my disk/k0s/kubelet/pods/a/volumes/my 1st"
		h := newWorkstation(t, path)
		h.linkDataDirectory(t)
		h.touch(t, volume+"/data")
		escape := strings.NewReplacer(" ", `\040`).Replace
		others := "sdb " + h.root + escape("/srv/my disk/k0s") + " ext4\nsdc " + h.root + escape("/srv/my disk/k0s2") + " ext4\n"
		h.write(t, "proc/mounts", others+"nfs "+h.root+escape(volume)+" nfs4\n")
		h.logged(t, "umount", "exit 1")
		_, output := h.sh(t, "-c", CleanUpCommands("ws-1")[0]+" "+h.root)
		require.Contains(t, output, "k0s is not reset, because that would delete the files in")
		require.True(t, h.has(volume+"/data"))

		h.touch(t, "calls")
		h.logged(t, "umount", "sed -i /nfs4/d proc/mounts")
		h.cleanUp(t, "ws-1")
		require.Contains(t, h.read(t, "calls"), "umount -l "+h.root+volume+"\nk0s reset --data-dir=/srv/my disk/k0s\n")
		require.Equal(t, 1, strings.Count(h.read(t, "calls"), "umount -l"))
		directory, err := os.Stat(h.root + "/srv/link")
		require.NoError(t, err, "the link and its target were there before")
		require.Equal(t, os.ModeDir|0o710, directory.Mode())
		require.False(t, h.has("srv/link/kubelet"))
	})
}

// Without a record, nothing has checked the target of the link for foreign files.
func TestCleanUp_DoesNotFollowUncheckedLink(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	h.touch(t, "srv/scratch/thesis.tex")
	require.NoError(t, os.Symlink("scratch", h.root+"/srv/k0s"))
	h.cleanUp(t, "ws-1")
	require.Contains(t, h.read(t, "calls"), "k0s reset --data-dir=/srv/k0s ")
}

func TestJoin_RefusesWhatWouldHarmOwner(t *testing.T) {
	long(t)
	t.Parallel()
	const supply, socket = "sys/class/power_supply/", "0: 00000000000000000000000000000000:280A 00000000000000000000000000000000:0000 0A 0\n"
	for name, test := range map[string]struct {
		files  map[string]string
		says   string
		status int
	}{
		"foreign file":         {map[string]string{"srv/scratch/bin/tool": ""}, "would delete /srv/scratch/bin/tool;", StatusForeignFiles},
		"foreign file in k0s":  {map[string]string{"var/lib/k0s/backup.tar": ""}, "would delete /var/lib/k0s/backup.tar;", StatusForeignFiles},
		"image bundle":         {map[string]string{"var/lib/k0s/images/a.tar": ""}, "", 0},
		"older bundles":        {map[string]string{"var/lib/k0s/images/old/a.tar": ""}, "would delete /var/lib/k0s/images/old/a.tar;", StatusForeignFiles},
		"another runc":         {map[string]string{"var/lib/k0s/bin/runc": ""}, "would delete /var/lib/k0s/bin/runc;", StatusForeignFiles},
		"seccomp profile":      {map[string]string{"var/lib/kubelet/seccomp/a.json": ""}, "would delete /var/lib/kubelet/seccomp/a.json;", StatusForeignFiles},
		"recovered file":       {map[string]string{"srv/scratch/lost+found/1": ""}, "would delete /srv/scratch/lost+found/1;", StatusForeignFiles},
		"disk for the data":    {map[string]string{"proc/mounts": "sdb ROOT/srv/scratch ext4\n"}, "", 0},
		"disk below the data":  {map[string]string{"proc/mounts": "sdb ROOT/srv/scratch/containerd ext4\n"}, "would unmount /srv/scratch/containerd;", StatusForeignFiles},
		"disk for the kubelet": {map[string]string{"proc/mounts": "sdb ROOT/var/lib/kubelet ext4\n"}, "would unmount /var/lib/kubelet;", StatusForeignFiles},
		"huge pages":           {map[string]string{"proc/meminfo": "MemTotal: 33554432 kB\nMemAvailable: 15000000 kB\nHugetlb: 16777216 kB\n"}, "fewer huge pages", StatusReserveTooLarge},
		"huge pages and a VM":  {map[string]string{"proc/meminfo": "MemTotal: 33554432 kB\nMemAvailable: 9000000 kB\nHugetlb: 8388608 kB\n"}, "close some", StatusMemoryInUse},
		"few huge pages":       {map[string]string{"proc/meminfo": "MemTotal: 33554432 kB\nMemAvailable: 24000000 kB\nHugetlb: 8388608 kB\n"}, "", 0},
		"port":                 {map[string]string{"proc/net/tcp6": socket}, "the kubelet's port 10250", StatusPortInUse},
		"connection":           {map[string]string{"proc/net/tcp": "0: 0100007F:280A 0100007F:9C40 06 0\n"}, "", 0},
		"battery":              {map[string]string{supply + "BAT0/status": "Discharging\n", supply + "AC/online": "0\n"}, "it runs on battery", StatusOnBattery},
		"battery with charger": {map[string]string{supply + "BAT0/status": "Discharging\n", supply + "AC/online": "1\n"}, "", 0},
		"mouse":                {map[string]string{supply + "hid/status": "Discharging\n", supply + "hid/scope": "Device\n"}, "", 0},
		"USB-C port":           {map[string]string{supply + "ucsi/status": "Discharging\n", supply + "ucsi/scope": "System\n", supply + "ucsi/type": "USB\n"}, "", 0},
		"memory":               {map[string]string{"proc/meminfo": "MemTotal: 8388608 kB\nMemAvailable: 600000 kB\n"}, "close some, or set spec.memoryReserve", StatusMemoryInUse},
		"small host":           {map[string]string{"proc/meminfo": "MemTotal: 900000 kB\nMemAvailable: 800000 kB\n"}, "set a lower value", StatusReserveTooLarge},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.touch(t, "srv/scratch/images/a.tar")
		require.NoError(t, os.Symlink("scratch", h.root+"/srv/link"))
		for path, content := range test.files {
			h.write(t, path, strings.ReplaceAll(content, "ROOT", h.root))
		}
		status, output := h.joinAs(t, Join{Directories: []string{"/srv/link", "/var/lib/k0s", "/var/lib/kubelet"}, Files: []string{"/srv/link/images/a.tar"}, KubeletPort: "10250"})
		require.Equal(t, test.status, status, "%s: %s", name, output)
		require.Equal(t, test.says == "", h.has("var/lib/5spot-host"), name)
		require.Contains(t, output, test.says, name)
	}
}

func TestJoin_DefaultReserveCoversMemoryInUse(t *testing.T) {
	t.Parallel()
	for reserve, want := range map[string]string{"": "28672Mi", "8Gi": "8192Mi"} {
		h := newHost(t, os.Getenv("PATH"))
		h.write(t, "proc/meminfo", "MemTotal: 33554432 kB\nMemAvailable: 6291456 kB\n")
		_, output := h.joinAs(t, Join{MemoryReserve: reserve})
		require.Equal(t, want, h.expand(t, ReservedMemory), output)
	}
}

func TestCleanUp_SparesK0sInOwnersContainer(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	shim := exec.CommandContext(t.Context(), "sleep", "3600")
	require.NoError(t, shim.Start())
	pid := strconv.Itoa(shim.Process.Pid)
	h.write(t, "proc/"+pid+"/comm", "containerd-shim\n")
	h.write(t, "proc/"+pid+"/cmdline", "containerd-shim-runc-v2\x00-address\x00/run/k0s/containerd.sock\x00")
	h.write(t, "proc/"+pid+"/status", "NSpid:\t"+pid+"\t312\n")
	h.cleanUp(t, "ws-1")
	require.NoError(t, shim.Process.Signal(syscall.SIGTERM))
	require.EqualError(t, shim.Wait(), "signal: terminated")
}

func TestJoin_RefusesDirectoriesOfOwnersCluster(t *testing.T) {
	long(t)
	t.Parallel()
	for says, test := range map[string]struct {
		status int
		owners []string
	}{
		"k0s is already installed":  {StatusOtherK0s, []string{"run/k0s/status.sock", "var/lib/k0s/kubelet.conf"}}, // started without a service
		"remove --kubelet-root-dir": {StatusOtherKubelet, []string{"etc/systemd/system/k3s.service"}},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		join := Join{StandardKubeletDirectory: true}
		h.lend(t, join)
		h.cleanUp(t, "ws-1")
		h.touch(t, test.owners...)
		t.Run(says, func(t *testing.T) {
			status, output := h.joinAs(t, join)
			require.Equal(t, test.status, status)
			require.Contains(t, output, says)
		})
	}
}
