package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
	"5spot.finos.org/node-reclaim/test/framework/vm"
)

func TestWorkstation_IsLeftAsFound(t *testing.T) {
	slow.Test(t, "boots a workstation in QEMU")
	t.Parallel()
	s, workstation := newWorkstation(t, 1)
	s.limitTheGuard()
	s.removeTheReadinessProbe()
	s.onHost("/opt/test/owner.sh")
	s.startDesktop("daemon", markerRuns)
	all, persistent := s.state("all"), s.state("")
	s.runSteps([]step{
		{"it may suspend while it is locked and not lent", (*environment).leavesAnIDEAtALockedDesk},
		{"it joins with the lowest priority and keeps no token", (*environment).joinsAsAGuest},
		{"it stays awake while it is locked and lent", (*environment).staysAwake},
		{"a helper of the IDE and a restart of the agent change nothing", (*environment).toleratesAHelper},
		{"pods reach the LAN but no file or network of the owner", (*environment).isIsolated},
		{"the owner's networks and settings work as before", (*environment).keepsTheOwnersNetworks},
		{"a pod that allocates all memory is ended", (*environment).keepsTheOwnersMemory},
		{"the kernel kills a critical pod when the owner is faster than the guard", (*environment).killsAPodFirst},
		{"unlocking leaves it and a mounted volume as they were", func(s *environment) {
			s.onHost("sh", "-c", "mkdir /var/lib/k0s/kubelet/volume && mount --no-mtab --bind /srv/volume /var/lib/k0s/kubelet/volume")
			s.onHost("systemctl", "stop", "ide") // only the marker is left to reclaim the machine
			s.leavesOnUnlock()
			s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" })
			s.awaitCleanHost()
			s.onHost("systemctl", "stop", "large")
			s.requireState(all, "all")
		}},
		{"the marker ends at the logout, and does not run at a login screen", (*environment).endsTheMarker},
		{"logind suspends it after the schedule has closed", func(s *environment) { s.sleepsAgain(workstation) }},
		{"it stays lent after a reboot", func(s *environment) { s.staysAfterAReboot(workstation) }},
		{"it completes its clean-up after a power cut", func(s *environment) {
			// The clean-up waits for k0s to stop, so the power is cut in the middle of it.
			s.onHost("sh", "-c", `set -e; cd /run/systemd/system; mkdir -p k0sworker.service.d
printf '[Service]\nExecStopPost=sleep infinity\nTimeoutStopSec=infinity\n' >k0sworker.service.d/slow.conf
systemctl daemon-reload; systemctl start owner`)
			s.await("the pods are ended and k0s is being stopped", func() bool {
				_, err := s.host.Output("test", "-e", "/var/lib/5spot-host/leaving")
				return err == nil && s.unit("k0sworker", "ActiveState") == "deactivating"
			})
			workstation.CutPower()
			workstation.Start()
			s.awaitCleanHost()
			s.await("the Node is gone", func() bool { return s.node() == nil })
			s.requireState(persistent, "")
			s.shutDown(workstation, "shutdown while not lent")
		}},
	})
}

// newWorkstation is newEnvironment with an emulated workstation.
func newWorkstation(t testing.TB, processors int) (*environment, *vm.VM) {
	t.Helper()
	binaries := controlplane.RequireNode(t)
	root := t.TempDir()
	furnish(t, root, agentImage(t))
	require.NoError(t, os.CopyFS(filepath.Join(root, "opt/test"), os.DirFS("workstation")))
	require.NoError(t, os.CopyFS(filepath.Join(root, "opt/test/samples"), os.DirFS(samples)))
	systemdnode.WriteFiles(t, root, map[string]string{
		"opt/kubernetes/kubelet": read(t, filepath.Join(binaries, controlplane.KubeletBinary)),
		// Without the restrictions that a container needs.
		"etc/k0s/containerd.toml": "version = 2\n[plugins.'io.containerd.grpc.v1.cri']\nsandbox_image = '" + idlerImage + "'\n",
	})
	furnishRealK0s(t, root, true)
	s := &environment{TB: t, ssh: systemdnode.NewSSH(t)}
	s.startClusters()
	_, port := s.childAddress()
	began := time.Now()
	workstation := vm.Boot(t, vm.Options{Files: root, SSHPort: s.ssh.Port, Key: s.ssh.Key, APIPort: port, Processors: processors})
	s.figure("boot", began, time.Now())
	s.host = workstation
	s.installSoftware()
	return s, workstation
}

// limitTheGuard leaves most of the emulated processor to k0s, which only gets idle time. The guard's
// checks take longer on a slow or busy machine, but its pauses do not, so k0s would hardly run there.
func (s *environment) limitTheGuard() {
	s.onHost("sh", "-c", `set -e
cd /usr/lib/systemd/system
mkdir 5spot-guard.service.d
printf '[Service]\nCPUQuota=30%%\n' >5spot-guard.service.d/emulated.conf`)
}

// removeTheReadinessProbe leaves the pods' share to the installer. On a slow or busy machine, an
// emulated probe takes longer than its period. The tests in containers keep it.
func (s *environment) removeTheReadinessProbe() {
	s.kubectl("patch", "daemonset", daemonSet, "--namespace", reclaim.Namespace, "--type=json",
		"--patch", `[{"op": "remove", "path": "/spec/template/spec/containers/0/readinessProbe"}]`)
}

func (s *environment) state(scope string) sets.Set[string] {
	return sets.New(strings.Split(s.onHost("/opt/test/state.sh", scope), "\n")...)
}

func (s *environment) requireState(before sets.Set[string], scope string) {
	s.Helper()
	after := s.state(scope)
	assert.Empty(s, strings.Join(sets.List(after.Difference(before)), "\n"), "left behind")
	require.Empty(s, strings.Join(sets.List(before.Difference(after)), "\n"), "taken away")
}

func (s *environment) joinsAsAGuest() {
	s.lendWith(func(spec *v1beta1.ScheduledMachineSpec) {
		sample := s.markerSample()
		spec.KillIfCommands = append([]string{"java"}, sample.KillIfCommands...)
		spec.LendWhileLocked, spec.HostIsolation = sample.LendWhileLocked, v1beta1.HostIsolationFull
	})
	s.await("the agent is armed", s.armed)
	s.requireIdle()
	require.Equal(s, "Y", s.onHost("cat", "/sys/module/apparmor/parameters/enabled"))
	s.await("the token is gone", func() bool { return s.onHost("find", "/etc", "-maxdepth", "1", "-name", "k0s.token") == "" })
}

// requireIdle checks the top cgroups of the kubelet, containerd and a pod.
func (s *environment) requireIdle() {
	s.Helper()
	require.Equal(s, "1\n1\n1", s.onHost("sh", "-c",
		`cd /sys/fs/cgroup/cpu 2>/dev/null || cd /sys/fs/cgroup
for name in kubelet containerd idler; do cat $(grep -m1 -E ':cpu[:,]|^0::' /proc/$(pgrep -nx $name)/cgroup | cut -d/ -f2)/cpu.idle; done`))
}

func (s *environment) keepsTheOwnersMemory() {
	s.applyShellPod("hungry", "exec dd if=/dev/zero of=/dev/null bs=8G count=1 iflag=fullblock")
	s.await("the pod has failed", func() bool { return s.podStatus("hungry").Phase == corev1.PodFailed })
	require.Regexp(s, `Memory cgroup out of memory: Killed process \d+ \(dd\)`, s.onHost("dmesg", "--level=err"))
	require.NotEmpty(s, s.onHost("pgrep", "-x", "dd"), "the owner's program")
}

// killsAPodFirst lets the owner allocate 200 MiB more than is available, beside a pod with 600 MiB.
// The guard would end the loan first, so it is frozen, as if the owner had been faster.
func (s *environment) killsAPodFirst() {
	s.applyShellPod("holder", "dd if=/dev/zero bs=600M iflag=fullblock | { head -c1 >/dev/null; echo full; sleep infinity; }")
	s.await("the pod has its memory", func() bool {
		_, err := s.host.Output("sh", "-c", "grep full "+podLogs+"default_holder_*/app/0.log")
		return err == nil
	})
	survivors := func() string {
		return s.onHost("sh", "-c", "pgrep -x 'kubelet|containerd'; systemctl show -p MainPID large 5spot-guard")
	}
	before := survivors()
	s.onHost("systemctl", "freeze", "5spot-guard")
	s.onHost("choom", "-n", "200", "--", "sh", "-c",
		`dd if=/dev/zero of=/dev/null count=1 iflag=fullblock bs=$(awk '/^MemAvailable/ { print $2 + 204800 }' /proc/meminfo)K`)
	s.onHost("systemctl", "thaw", "5spot-guard")
	kills := s.onHost("dmesg", "--level=err")
	require.Regexp(s, `Out of memory: Killed process \d+ \(dd\).* oom_score_adj:990`, kills)
	require.NotRegexp(s, `oom_score_adj:(-|0|1\b|200)`, kills, "a process outside the pods")
	require.Equal(s, before, survivors())
	s.await("the agent is armed", s.armed) // its watchdog may restart it while the kernel reclaims memory
}

func (s *environment) staysAfterAReboot(workstation *vm.VM) {
	s.lendAgain()
	s.await("the agent is armed", s.armed)
	// The desk is unlocked.
	s.maySuspend()
	s.applyShellPod("sleeper", "exec sleep infinity") // as process 1, it ignores SIGTERM
	s.await("the pod runs", func() bool { return s.podStatus("sleeper").Phase == corev1.PodRunning })
	before := s.node()
	s.shutDown(workstation, "shutdown with a pod that sleeps")
	workstation.Start()
	s.await("the kubelet reports, and has started a pod", func() bool {
		n := s.node()
		require.NotNil(s, n)
		return n.Status.NodeInfo.BootID != before.Status.NodeInfo.BootID && s.onHost("sh", "-c", "pgrep -x idler; true") != "" && s.armed()
	})
	require.Equal(s, before.UID, s.node().UID)
	s.staysAwake() // there is no session
	s.requireIdle()
}

func (s *environment) shutDown(workstation *vm.VM, figure string) time.Duration {
	began := time.Now()
	workstation.ShutDown()
	s.figure(figure, began, time.Now())
	return time.Since(began)
}

// applyShellPod runs a script in a pod, with the programs of the host and its root in /host.
// Its priority class makes the kubelet ask for the lowest OOM score that a container can have.
func (s *environment) applyShellPod(name, script string) {
	s.apply(fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %s, namespace: default}
spec:
  hostNetwork: true
  restartPolicy: Never
  priorityClassName: system-node-critical
  volumes: [{name: usr, hostPath: {path: /usr}}, {name: lib64, hostPath: {path: /usr/lib64}}, {name: lib, hostPath: {path: /usr/lib}},
    {name: host, hostPath: {path: /}}]
  containers:
    - {name: app, image: %q, imagePullPolicy: Never, command: [/usr/bin/sh, -c, %q],
       volumeMounts: [{name: usr, mountPath: /usr}, {name: lib64, mountPath: /lib64}, {name: lib, mountPath: /lib}, {name: host, mountPath: /host}]}
`, name, idlerImage, script))
}

func (s *environment) podStatus(name string) corev1.PodStatus {
	pod := &corev1.Pod{}
	require.NoError(s, s.env.ChildAdmin.Get(s.Context(), client.ObjectKey{Namespace: "default", Name: name}, pod))
	return pod.Status
}
