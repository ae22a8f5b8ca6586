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

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

const (
	killBudget   = 250 * time.Millisecond
	outageBudget = 10 * time.Second
)

// BenchmarkNode writes docs/benchmarks/node.md, if all its parts have run.
func BenchmarkNode(b *testing.B) {
	page, path := report.NewPage(b, "node", "On a real node"), "../../docs/benchmarks/node.md"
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
	section := report.Section{
		Title: "A reclaim",
		How: fmt.Sprintf("A container with systemd runs %d pods that ignore SIGTERM, each using 5 %% of a processor, and the agent's DaemonSet. %s "+
			"The pods use the network of the host, so there is no kube-router. The agent polls every 250 ms there. "+
			"Each cell has the range of the runs; zombies count as ended.\n\n"+
			"The likely cause of a missed budget is that the guard and the killed processes share the processors with both control planes. "+
			"This machine has cgroup %s. With v1 the guard lists and signals each process; with v2 one write kills all.", busyPods, s.programs(), cgroupVersion()),
		Columns: []string{"`java` → Node gone", "`java` → last pod process ended", "Node gone → last pod process ended", "runs"},
	}
	s.reclaimed() // fills the caches
	section.Rows = append(section.Rows, s.reclaimRow("the owner's program is idle", s.reclaimed),
		s.reclaimRow("k0smotron cannot log in", s.reclaimedWithoutK0smotron))
	s.onHost("systemctl", "set-environment", fmt.Sprint("LOOPS=", runtime.NumCPU()))
	section.Rows = append(section.Rows, s.reclaimRow("the owner's program uses all processors", s.reclaimed))
	s.onHost("systemctl", "unset-environment", "LOOPS")
	s.cleanUpWith("true")
	s.lendAgain()
	own := s.reclaimedByKubelet()
	section.Rows = append(section.Rows, report.Row{
		What: "with clean-up commands of the user, the kubelet kills all pods but the agent's", Cells: []string{seconds(own.nodeGone), seconds(own.podsDead), "", "1"},
	})
	page.Add(section)
}

func cgroupVersion() string {
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err != nil {
		return "v1"
	}
	return "v2"
}

func (s *environment) reclaimRow(what string, reclaim func() reclaimTimes) report.Row {
	var gone, dead, between []time.Duration
	for range 3 {
		s.lendAgain()
		times := reclaim()
		gone, dead, between = append(gone, times.nodeGone), append(dead, times.podsDead), append(between, times.podsDead-times.nodeGone)
	}
	row := report.Row{What: what, Cells: []string{seconds(gone...), seconds(dead...), seconds(between...), fmt.Sprint(len(gone))}}
	return row.Within("≤ "+seconds(killBudget)+" after the Node", slices.Max(between) <= killBudget)
}

func measureOutages(b *testing.B, page *report.Page) {
	s, stopController := newEnvironmentForOutages(b)
	section := report.Section{
		Title:   "A reclaim during an outage",
		How:     "The same container with one pod, one run each. The agent leaves the request to the controller for five seconds, and then signals the guard.",
		Columns: []string{"`java` → the pod's process ended"},
	}
	measure := func(what string, outage func()) {
		took := s.leavesByItself(outage)
		section.Rows = append(section.Rows, report.Row{What: what, Cells: []string{seconds(took)}}.Within("≤ 10 s", took <= outageBudget))
	}
	measure("the controller is stopped", stopController)
	s.startController(os.Args[0], s.env.Management.Kubeconfig)
	s.await("the stored request is handled", s.phaseIs(v1alpha1.PhaseDisabled))
	s.lendAgain()
	measure("the API server is stopped", func() { require.NoError(s, s.env.Child.StopAPIServer()) })
	require.NoError(s, s.env.Child.StartAPIServer())
	s.replaceMachine()
	measure("the link is down", s.dropPackets)
	page.Add(section)
}

// seconds formats one duration, or the range of several.
func seconds(all ...time.Duration) string {
	if len(all) == 1 {
		return fmt.Sprintf("%.2f s", all[0].Seconds())
	}
	return fmt.Sprintf("%.2f–%.2f s", slices.Min(all).Seconds(), slices.Max(all).Seconds())
}
