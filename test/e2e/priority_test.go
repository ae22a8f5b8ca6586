package e2e

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	// slowdownBudget is how many times as long the owner's build may take beside busy pods.
	slowdownBudget = 1.1
	// largeHostWeight is the cpu.weight of a kubelet's pods on a host with 32 processors.
	largeHostWeight = "1250"
	busyScript      = `for i in 1 2 3 4; do while :; do :; done & done
while :; do dd if=/dev/zero of=/data bs=1M count=64 conv=fsync status=none; done`
)

// BenchmarkOwnersBuild measures a parallel build beside pods that use every processor and the disk.
// Builds without and with the cluster alternate, because the speed of the emulation drifts.
func BenchmarkOwnersBuild(b *testing.B) {
	s, _ := newWorkstation(b, 2)
	defer func() {
		if b.Failed() {
			s.explain()
		}
	}()
	s.lend("java")
	s.startBusyPod("idle")
	s.build() // fills the caches
	var alone, beside []float64
	for range 5 {
		s.onHost("sh", "-c", "echo 1 | tee /sys/fs/cgroup/kubepods.slice/cgroup.freeze")
		alone = append(alone, s.build())
		s.onHost("sh", "-c", "echo 0 | tee /sys/fs/cgroup/kubepods.slice/cgroup.freeze")
		beside = append(beside, s.build())
	}
	s.patch(map[string]any{"hostPriority": "Normal", "schedule": map[string]any{"enabled": false}})
	s.awaitCleanHost()
	s.lendAgain()
	s.startBusyPod("normal")
	normal := s.build()

	b.Logf("seconds: alone %.1f, Idle %.1f, Normal %.1f", alone, beside, normal)
	b.ReportMetric(median(beside)/median(alone), "Idle/alone")
	b.ReportMetric(normal/median(alone), "Normal/alone")
	require.LessOrEqual(b, median(beside)/median(alone), slowdownBudget)
}

func (s *environment) startBusyPod(name string) {
	s.await("the agent is armed", s.armed)
	s.applyShellPod(name, busyScript)
	s.await("the pod runs", func() bool { return s.podStatus(name).Phase == "Running" })
	s.onHost("sh", "-c", "echo "+largeHostWeight+` >"$(find /sys/fs/cgroup -maxdepth 2 -name kubepods)/cpu.weight"`)
}

// build returns the seconds that the owner's build takes.
func (s *environment) build() float64 {
	began := time.Now()
	s.onHost("systemd-run", "--quiet", "--scope", "--slice=user.slice", "/opt/test/build.sh")
	return time.Since(began).Seconds()
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
