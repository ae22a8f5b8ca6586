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

// What kube-proxy and kube-router write, and what reloads of the owner do to it.
const (
	writeCanaries = `for program in iptables ip6tables; do for table in mangle nat filter; do
  $program -t $table -N KUBE-PROXY-CANARY || true
done; done
iptables -t nat -N KUBE-MARK-MASQ || true; iptables -t nat -A KUBE-MARK-MASQ -j MARK --or-mark 0x4000
`
	writeRouterRules = `iptables -N KUBE-ROUTER-FORWARD || true; iptables -I FORWARD -j KUBE-ROUTER-FORWARD
iptables -t nat -A POSTROUTING -m set --match-set kube-router-pod-subnets src -j MASQUERADE
`
	reloadFilter  = `printf '*filter\nCOMMIT\n' | iptables-restore` + "\n"
	reloadNAT     = `printf '*nat\nCOMMIT\n' | iptables-restore` + "\n"
	listenForBGP  = "mkdir -p proc/net; echo '0: 150200C0:00B3 00000000:0000 0A 0' >proc/net/tcp\n"
	routerCgroup  = "kubepods.slice/kubepods/pod1"
	restartPrefix = "Restarting kube-router"
)

// newHostWithClusterRules returns a lent host whose service has seen the rules of the cluster.
func newHostWithClusterRules(t *testing.T, path string) *host {
	t.Helper()
	h := newHostWithNetfilter(t, path, ":")
	h.lend(t, Join{Idle: true})
	h.run(t, "ipset create kube-router-pod-subnets hash:net\n"+writeCanaries+writeRouterRules)
	h.protect(t, "once")
	return h
}

// startProcess starts a process that the host sees in that cgroup and under that name.
func (h host) startProcess(t *testing.T, cgroup, comm string) *exec.Cmd {
	t.Helper()
	process := exec.CommandContext(t.Context(), "sleep", "3600")
	require.NoError(t, process.Start())
	pid := strconv.Itoa(process.Process.Pid)
	h.write(t, "proc/"+pid+"/comm", comm+"\n")
	h.write(t, "sys/fs/cgroup/"+cgroup+"/cgroup.procs", pid+"\n")
	return process
}

// wasKilled ends a process, and reports whether it had already got SIGKILL.
func wasKilled(t *testing.T, process *exec.Cmd) bool {
	t.Helper()
	require.NoError(t, process.Process.Signal(syscall.SIGTERM))
	err := process.Wait()
	require.Error(t, err)
	return err.Error() == "signal: killed"
}

// restartsRouter runs two rounds beside a new kube-router, and reports whether they have killed it.
func (h *host) restartsRouter(t *testing.T) bool {
	t.Helper()
	router := h.startProcess(t, routerCgroup, "kube-router")
	output := h.protectFor(t, 2)
	if !wasKilled(t, router) {
		require.NotContains(t, output, restartPrefix)
		return false
	}
	require.Equal(t, 1, strings.Count(output, restartPrefix), output)
	return true
}

// proxyWakesFor returns the programs for whose IP family kube-proxy would now write its rules again.
func (h host) proxyWakesFor(t *testing.T) string {
	t.Helper()
	_, output := h.sh(t, "-c", `for program in iptables ip6tables; do
  $program -t mangle -S KUBE-PROXY-CANARY >/dev/null 2>&1 || echo $program
done`)
	return strings.Join(strings.Fields(output), " ")
}

func TestReload_BringsTheClustersRulesBack(t *testing.T) {
	t.Parallel()
	const both = "iptables ip6tables"
	for name, test := range map[string]struct {
		reload, wakes string
		restarts      bool
	}{
		"none":             {reload: listenForBGP},
		"only filter":      {reloadFilter, both, true},
		"only nat":         {reloadNAT, both, true},
		"filter and nat":   {reloadFilter + reloadNAT, both, true},
		"the chains stay":  {"iptables -F; iptables -t nat -F", both, true},
		"only FORWARD":     {"iptables -F FORWARD", both, true},
		"the whole of nft": {"nft flush ruleset", both, true},
		"only IPv6":        {reload: `printf '*filter\nCOMMIT\n' | ip6tables-restore`, wakes: "ip6tables"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithClusterRules(t, os.Getenv("PATH"))
			h.run(t, test.reload)
			require.Equal(t, test.restarts, h.restartsRouter(t))
			require.Equal(t, test.wakes, h.proxyWakesFor(t))
		})
	}
}

func TestReload_WakesKubeProxyAgainWhileKubeRouterStarts(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newHostWithClusterRules(t, path)
		h.run(t, reloadFilter+reloadNAT)
		require.True(t, h.restartsRouter(t))
		for _, reload := range []string{reloadFilter, reloadNAT, "iptables -t nat -F"} {
			h.run(t, writeCanaries)
			require.False(t, h.restartsRouter(t))
			require.Empty(t, h.proxyWakesFor(t))
			h.run(t, reload)
			require.False(t, h.restartsRouter(t), "it has not written its rules yet")
			require.Equal(t, "iptables", h.proxyWakesFor(t))
		}
	})
}

func TestReload_NoticesLossOfARuleThatNoRoundHasSeen(t *testing.T) {
	t.Parallel()
	h := newHostWithClusterRules(t, os.Getenv("PATH"))
	h.run(t, reloadNAT)
	require.True(t, h.restartsRouter(t))
	h.run(t, writeCanaries+writeRouterRules+listenForBGP+reloadNAT)
	require.True(t, h.restartsRouter(t))
	require.False(t, h.restartsRouter(t), "a kube-router that is configured without the rule keeps running")
}

func TestReload_EndsOnlyKubeRouterOfTheLentCluster(t *testing.T) {
	t.Parallel()
	h := newHostWithClusterRules(t, os.Getenv("PATH"))
	job := h.startProcess(t, "kubepods.slice/kubepods/pod2", "job")
	owners := h.startProcess(t, "docker/kubepods/pod1", "kube-router")
	h.run(t, reloadNAT)
	require.True(t, h.restartsRouter(t))
	require.False(t, wasKilled(t, job))
	require.False(t, wasKilled(t, owners))
}

func TestReload_IsNotAssumedAfterABoot(t *testing.T) {
	t.Parallel()
	h := newHostWithClusterRules(t, os.Getenv("PATH"))
	h.run(t, "nft flush ruleset")
	require.NotContains(t, h.protectFor(t, 1), restartPrefix, "no kube-router runs")
	require.False(t, h.restartsRouter(t), "it is starting")
	h.run(t, writeCanaries+writeRouterRules+listenForBGP)
	require.False(t, h.restartsRouter(t))
	require.Empty(t, h.proxyWakesFor(t))
}

func TestReload_IsNotAssumedIfIptablesFails(t *testing.T) {
	t.Parallel()
	h := newHostWithClusterRules(t, os.Getenv("PATH"))
	h.program(t, "iptables", "exit 4")
	require.False(t, h.restartsRouter(t))
}
