package e2e

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	busyPods = 20
	// settleTime is two relists of the kubelet. Until then it is slow to end a pod that it has started.
	settleTime = 2 * time.Second
)

// TestHostScripts_OverSSH runs k0smotron's real commands for joining and cleaning up a host.
func TestHostScripts_OverSSH(t *testing.T) {
	t.Parallel()
	s := newEnvironment(t)
	s.runSteps([]step{
		{"a host whose owner works does not join", (*environment).refusesToJoin},
		{"the clean-up kills the pods and leaves nothing", func(s *environment) { s.reclaimed(); s.awaitCleanHost() }},
		{"without clean-up commands the kubelet kills the pods", func(s *environment) {
			s.cleanUpWith("true")
			s.lendAgain()
			s.onHost("systemctl", "stop", "5spot-guard") // it would remove k0s, which the next step needs
			s.reclaimed()
			require.Equal(s, "loaded", s.unit("k0sworker", "LoadState"))
			require.NotContains(s, s.onHost("cat", "/proc/mounts"), "k0s", "the cluster has its own mounts")
		}},
		{"the next join removes the k0s that was left behind", func(s *environment) {
			s.cleanUpWith()
			s.onHost("mount", "-t", "tmpfs", "disk", "/opt/cni") // for the last step: an overlay cannot write to another
			s.lendAgain()
			require.Contains(s, s.onHost("journalctl", "-t", "5spot-join"), "still installed for an earlier Machine")
		}},
		{"pods end with k0s and start again with it", func(s *environment) {
			s.apply(boundPods("stubborn", 1))
			s.await("the pod runs", func() bool { return s.runs("stubborn") })
			s.onHost("systemctl", "stop", "k0sworker")
			s.await("the pod has ended", func() bool { return !s.runs("stubborn") && !s.runs("containerd-shim") })
			s.onHost("systemctl", "start", "k0sworker")
			s.await("the pod runs again", func() bool { return s.runs("stubborn") })
		}},
		{"the protection restarts without k0s", (*environment).restartsTheProtection},
		{"a network plugin runs its helper on the host", (*environment).runsAHelperOnTheHost},
	})
}

// BenchmarkReclaim measures for how long pods that ignore SIGTERM run beside the owner's program.
func BenchmarkReclaim(b *testing.B) {
	s := newEnvironment(b)
	s.lend("java")
	s.reclaimed() // fills the caches
	for _, c := range []struct {
		loops    int
		commands []string
		budget   float64
	}{{runtime.NumCPU(), nil, 1.5}, {0, nil, 1.5}, {0, []string{"true"}, 4}} {
		s.cleanUpWith(c.commands...)
		s.onHost("systemctl", "set-environment", fmt.Sprint("LOOPS=", c.loops))
		var gone, dead, clean [3]float64
		for i := range dead {
			s.lendAgain()
			gone[i], dead[i], clean[i] = s.reclaimed()
		}
		b.Logf("%d busy loops of the owner, clean-up commands %q, seconds: Node gone %.2f, last pod process dead %.2f, Machine gone %.1f",
			c.loops, c.commands, gone, dead, clean)
		assert.LessOrEqual(b, slices.Max(dead[:]), c.budget)
	}
}

func (s *environment) refusesToJoin() {
	s.onHost("systemctl", "start", "owner")
	s.lend("java")
	s.await("the host refuses", func() bool {
		reason, _ := k0smotron.JoinRefusal(k0smotron.FailureMessage(s.remoteMachine()))
		return reason == k0smotron.ProgramRuns
	})
	require.Nil(s, s.node())
	require.Equal(s, "not-found", s.unit("k0sworker", "LoadState"))
	s.onHost("systemctl", "stop", "owner")
	again := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"example.org/try":"again"}}}`))
	require.NoError(s, s.env.Admin.Patch(s.Context(), s.remoteMachine(), again))
	s.await("the machine is lent", s.phaseIs(v1alpha1.PhaseActive))
}

func (s *environment) remoteMachine() *unstructured.Unstructured {
	s.Helper()
	object, err := capi.Infrastructure(s.machine())
	require.NoError(s, err)
	if err := s.env.Admin.Get(s.Context(), client.ObjectKeyFromObject(object), object); err != nil {
		return &unstructured.Unstructured{Object: map[string]any{}}
	}
	return object
}

// reclaimed starts java while pods are busy, and returns the seconds until the Node was gone,
// until their last process had ended, and until the Machine was gone.
func (s *environment) reclaimed() (nodeGone, podsDead, machineGone float64) {
	s.await("the agent is armed", s.armed)
	s.apply(boundPods("stubborn", busyPods))
	s.kubectl("wait", "pods", "--all", "--for=condition=Ready", "--timeout="+waitTimeout.String())
	require.Equal(s, busyPods, s.count("stubborn"))
	s.requireIdle()
	<-time.After(settleTime)
	started := time.Now()
	s.onHost("systemctl", "start", "owner")
	var gone, dead time.Time
	s.await("the Node is out and the pods are dead, in either order", func() bool {
		if gone.IsZero() && s.node() == nil {
			gone = time.Now()
		}
		if dead.IsZero() && s.count("stubborn") == 0 {
			dead = time.Now()
		}
		return !gone.IsZero() && !dead.IsZero()
	})
	s.figure("java → Node out", started, gone)
	s.figure("java → last pod process dead", started, dead)
	clean := s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" })
	s.figure("java → host clean, Machine gone", started, clean)
	s.onHost("systemctl", "stop", "owner")
	return gone.Sub(started).Seconds(), dead.Sub(started).Seconds(), clean.Sub(started).Seconds()
}

func (s *environment) lendAgain() {
	s.await("the schedule is off", func() bool { // otherwise the reclaim would disable the schedule again after it was enabled
		enabled := s.machine().Spec.Schedule.Enabled
		return enabled != nil && !*enabled
	})
	s.patch(map[string]any{"schedule": map[string]any{"enabled": true}})
	s.await("the machine is lent again", func() bool { return s.phaseIs(v1alpha1.PhaseActive)() && s.node() != nil })
}

// cleanUpWith sets clean-up commands of the user on the RemoteMachine. With none, the controller's
// are used.
func (s *environment) cleanUpWith(commands ...string) {
	s.patch(map[string]any{"infrastructureSpec": map[string]any{"spec": map[string]any{"customCleanUpCommands": commands}}})
}

// boundPods returns pods on the Node that run a program of idlerImage.
func boundPods(program string, count int) string {
	var manifests strings.Builder
	for i := range count {
		fmt.Fprintf(&manifests, `---
apiVersion: v1
kind: Pod
metadata: {name: %s-%d, namespace: default}
spec:
  hostNetwork: true
  nodeName: %s
  tolerations: [{operator: Exists}]
  automountServiceAccountToken: false
  containers: [{name: app, image: %q, imagePullPolicy: Never, command: [/%[1]s]}]
`, program, i, node, idlerImage)
	}
	return manifests.String()
}
