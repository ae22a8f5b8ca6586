package e2e

import (
	"fmt"
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

const (
	// slowdownBudget is how many times as long the owner's build may take beside busy pods.
	slowdownBudget = 1.1
	// shutdownBudget is how much longer the shutdown of a lent host may take.
	shutdownBudget = 5 * time.Second
	// The build has fewer files with hostPriority Normal, where it would take many minutes.
	files, fewFiles = 16, 2
	// largeHostWeight is the cpu.weight of a kubelet's pods on a host with 32 processors.
	largeHostWeight = "1250"
	busyScript      = `for i in 1 2 3 4; do while :; do :; done & done
while :; do dd if=/dev/zero of=/data bs=1M count=64 conv=fsync status=none; done`
)

// measureGuest measures the owner's build beside pods that use every processor and the disk, and a
// shutdown of his workstation.
func measureGuest(b *testing.B, page *report.Page) {
	s, workstation := newWorkstation(b, 2)
	defer func() {
		if b.Failed() {
			s.explain()
		}
	}()
	s.lendWith(func(spec *v1beta1.ScheduledMachineSpec) {
		spec.KillIfCommands, spec.HostPriority = []string{"java"}, v1beta1.HostPriorityNormal
	})
	s.startBusyPod("normal")
	normal, _ := s.buildRow("`hostPriority: Normal`", fewFiles, 1)
	s.setPodWeight("1") // otherwise the clean-up takes minutes
	s.patch(map[string]any{"hostPriority": "Idle", "schedule": map[string]any{"enabled": false}})
	s.awaitCleanHost()
	unlent := s.shutDown(workstation, "shutdown while not lent")
	workstation.Start()
	s.lendAgain()
	s.startBusyPod("idle")
	idle, slowdown := s.buildRow("`hostPriority: Idle`, the default", files, 5)
	page.Add(report.Section{
		Title:  "The owner's build beside busy pods",
		Result: fmt.Sprintf("With the default priority, the owner's build takes %.2f times as long beside busy pods as it does alone.", slowdown),
		How: "A Debian 13 workstation runs in QEMU, with two emulated CPUs and cgroup v2. " + s.programs() + " The owner compiles C files in parallel. " +
			"A pod runs four busy loops and writes to the disk, with the `cpu.weight` that pods have on a host with 32 CPUs (" + largeHostWeight + "). " +
			"Builds beside the pod take turns with builds during which the pods are frozen; with `Idle`, k0s is frozen too. " +
			"The guard and the agent run during all builds. The build is CPU-bound, so it shows little about disk priority. " +
			"A ratio below 1 is noise. The rows compile different numbers of files, so compare only their ratios.",
		Columns: []string{"alone", "beside the pod", "ratio of the medians", "files", "runs"},
		Rows:    []report.Row{idle.Within("≤ 1.1", slowdown <= slowdownBudget), normal},
	})
	lent := s.shutDown(workstation, "shutdown with a busy pod")
	page.Add(report.Section{
		Title:   "A shutdown",
		Result:  fmt.Sprintf("A lent workstation shuts down in %s, compared with %s when it is not lent.", seconds(lent), seconds(unlent)),
		How:     "The same workstation is timed from `systemctl reboot` until QEMU exits, once in each state. Emulation makes work about ten times as slow.",
		Columns: []string{"time"},
		Rows: []report.Row{
			report.Row{What: "lent, with the busy pod", Cells: []string{seconds(lent)}}.Within("≤ 5 s longer than not lent", lent-unlent <= shutdownBudget),
			{What: "not lent", Cells: []string{seconds(unlent)}},
		},
	})
}

// buildRow alternates builds without and with the pods, because the speed of the emulation drifts.
func (s *environment) buildRow(what string, files, runs int) (_ report.Row, slowdown float64) {
	freeze := func(value string) {
		s.onHost("sh", "-c", "echo "+value+" | tee /sys/fs/cgroup/kubepods*/cgroup.freeze")
	}
	freeze("1")
	s.build(fewFiles) // fills the caches
	var alone, beside []time.Duration
	for range runs {
		freeze("1")
		alone = append(alone, s.build(files))
		freeze("0")
		beside = append(beside, s.build(files))
	}
	slowdown = float64(report.Median(beside)) / float64(report.Median(alone))
	return report.Row{What: what, Cells: []string{seconds(alone...), seconds(beside...), fmt.Sprintf("%.2f", slowdown), fmt.Sprint(files), fmt.Sprint(runs)}}, slowdown
}

func (s *environment) startBusyPod(name string) {
	s.await("the agent is armed", s.armed)
	s.applyShellPod(name, busyScript)
	s.await("the pod runs", func() bool { return s.podStatus(name).Phase == "Running" })
	s.setPodWeight(largeHostWeight)
}

func (s *environment) setPodWeight(weight string) {
	s.onHost("sh", "-c", "echo "+weight+` >"$(find /sys/fs/cgroup -maxdepth 2 -name kubepods)/cpu.weight"`)
}

// build returns the time that the owner's build takes.
func (s *environment) build(files int) time.Duration {
	began := time.Now()
	s.onHost("systemd-run", "--quiet", "--scope", "--slice=user.slice", "/opt/test/build.sh", fmt.Sprint(files))
	return time.Since(began)
}
