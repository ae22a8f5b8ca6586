package e2e

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

const (
	reclaimRuns  = 3
	outageBudget = 10 * time.Second
)

// BenchmarkNode writes bin/bench/node.md, if all its parts have run.
func BenchmarkNode(b *testing.B) {
	report.AwaitIdle(b.Context(), b)
	page, path := report.NewPage(b, "node", "Benchmarks on a real node"), "../../bin/bench/node.md"
	for _, part := range []struct {
		name    string
		measure func(*testing.B, *report.Page)
	}{{"reclaim", measureReclaims}, {"outage", measureOutages}, {"guest", measureGuest}} {
		complete := false
		b.Run(part.name, func(b *testing.B) { part.measure(b, page); complete = true })
		if !complete {
			path = os.DevNull
		}
	}
	require.NoError(b, page.Save(path))
}

// programs returns a sentence with the versions of the lent host, and its stand-ins.
func (s *environment) programs() string {
	s.await("the agent is armed", s.armed)
	info, cluster := s.node().Status.NodeInfo, "k0s and k0smotron are stand-ins"
	if realK0s != "" {
		cluster = "k0s " + s.onHost("/usr/local/bin/k0s", "version") + " and k0smotron are real"
	}
	return fmt.Sprintf("The host has kubelet %s and %s; %s.", info.KubeletVersion, strings.Replace(info.ContainerRuntimeVersion, "://", " ", 1), cluster)
}

func measureReclaims(b *testing.B, page *report.Page) {
	s := newEnvironment(b)
	s.lend("java")
	programs := s.programs()
	s.reclaimed() // fills the caches
	idle, withoutSSH := s.repeat(s.reclaimed), s.repeat(s.reclaimedWithoutK0smotron)
	s.onHost("systemctl", "set-environment", fmt.Sprint("LOOPS=", runtime.NumCPU()))
	busy := s.repeat(s.reclaimed)
	s.onHost("systemctl", "unset-environment", "LOOPS")
	s.cleanUpWith("true")
	kubelet := s.repeat(s.reclaimedByKubelet)
	budgeted := func(what string, r reclaims) report.Row {
		return r.row(what).Within("median kill time ≤ 1/10 of the kubelet alone", report.Median(r.killTime) <= report.Median(kubelet.killTime)/10)
	}
	page.Add(report.Section{
		Title: "A reclaim",
		Result: fmt.Sprintf("The last pod process ends %s after the owner starts `java`, compared with %s if the kubelet alone kills the pods.",
			seconds(report.Median(idle.podsDead)), seconds(report.Median(kubelet.podsDead))),
		How: fmt.Sprintf("A container with systemd runs the agent's DaemonSet and %d pods that ignore SIGTERM, each using 5 %% of a CPU. %s "+
			"The pods use the host network, so kube-router does not run. In a container, the agent polls every 250 ms instead of receiving process events. "+
			"Each cell shows the median and the range of %d runs. Zombies count as ended. Budgets are checked before rounding.\n\n"+
			"In every row, the *kill time* starts when the reclaim request is stored, and ends with the last pod process. "+
			"In the last row, the machine has custom clean-up commands and its guard ignores the deletion, so the kubelet kills all pods except the agent's, and the Node is deleted afterwards.\n\n"+
			"The host shares its CPUs with both control planes, and uses cgroup %s. "+
			"With v1, the guard lists and signals each process; with v2, one write kills all of them.",
			busyPods, programs, reclaimRuns, cgroupVersion()),
		Columns: []string{"`java` → Node gone", "`java` → last pod process ended", "kill time"},
		Rows: []report.Row{
			budgeted("the owner's program is idle", idle), budgeted("k0smotron cannot log in", withoutSSH),
			budgeted("the owner's program uses all CPUs", busy), kubelet.row("the kubelet alone"),
		},
	})
}

func cgroupVersion() string {
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err != nil {
		return "v1"
	}
	return "v2"
}

// reclaims are the times of several runs. killTime is from the stored request to the last pod process.
type reclaims struct{ nodeGone, podsDead, killTime []time.Duration }

func (s *environment) repeat(reclaim func() reclaimTimes) (r reclaims) {
	for range reclaimRuns {
		s.lendAgain()
		t := reclaim()
		r.nodeGone, r.podsDead = append(r.nodeGone, t.nodeGone), append(r.podsDead, t.podsDead)
		r.killTime = append(r.killTime, t.podsDead-t.requested)
	}
	return r
}

func (r reclaims) row(what string) report.Row {
	return report.Row{What: what, Cells: []string{seconds(r.nodeGone...), seconds(r.podsDead...), seconds(r.killTime...)}}
}

func measureOutages(b *testing.B, page *report.Page) {
	s, stopController := newEnvironmentForOutages(b)
	section := report.Section{
		Title:   "A reclaim during an outage",
		How:     "The same container runs one pod, and each outage is measured once. The agent leaves the request to the controller for five seconds, and then signals the guard.",
		Columns: []string{"`java` → the pod's process ended"},
	}
	var slowest time.Duration
	measure := func(what string, outage func()) {
		took := s.leavesByItself(outage)
		slowest = max(slowest, took)
		section.Rows = append(section.Rows, report.Row{What: what, Cells: []string{seconds(took)}}.Within("≤ 10 s", took <= outageBudget))
	}
	measure("the controller is stopped", stopController)
	s.startController(os.Args[0], s.env.Management.Kubeconfig)
	s.await("the stored request is handled", s.phaseIs(v1beta1.PhaseDisabled))
	s.lendAgain()
	measure("the API server is stopped", func() { require.NoError(s, s.env.Child.StopAPIServer()) })
	require.NoError(s, s.env.Child.StartAPIServer())
	s.replaceMachine()
	measure("the link is down", s.dropPackets)
	section.Result = "If the controller, the API server or the network is down, the host itself kills the pods, which took at most " + seconds(slowest) + "."
	page.Add(section)
}

// seconds formats one duration, or the median and the range of several.
func seconds(all ...time.Duration) string {
	median := report.Number(report.Median(all).Seconds()) + " s"
	if len(all) == 1 {
		return median
	}
	return fmt.Sprintf("%s (%s–%s)", median, report.Number(slices.Min(all).Seconds()), report.Number(slices.Max(all).Seconds()))
}
