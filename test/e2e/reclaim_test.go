package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

// TestHostScripts_OverSSH runs k0smotron's real commands for joining and cleaning up a host.
func TestHostScripts_OverSSH(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	s := newEnvironment(t)
	s.runSteps([]step{
		{"a host whose owner works does not join", (*environment).refusesToJoin},
		{"the clean-up kills the pods and leaves nothing", func(s *environment) { s.reclaimed(); s.awaitCleanHost() }},
		{"the guard kills the pods without k0smotron, and a Job counts no failure", (*environment).endsAJobWithoutK0smotron},
		{"with custom clean-up commands the guard kills the pods and cleans the host", func(s *environment) {
			s.cleanUpWith("true")
			s.lendAgain()
			deletions := func() int {
				return strings.Count(s.journal("-t", "5spot-guard"), "the Node was deleted after a request")
			}
			before := deletions()
			s.await("the guard knows its Node", func() bool { _, err := s.host.Output("test", "-s", "/var/lib/5spot-host/node"); return err == nil })
			s.onHost("rm", "/var/lib/5spot-host/reclaim") // the signal after five seconds must not overtake the deletion
			s.reclaimed()
			s.await("the guard has logged the deletion", func() bool { return deletions() > before })
			s.awaitCleanHost()
		}},
		{"without a guard that takes deletions the kubelet kills the pods", func(s *environment) {
			s.lendAgain()
			s.onHost("systemctl", "stop", "5spot-guard") // it would remove k0s, which the next step needs
			s.reclaimedByKubelet()
			require.Equal(s, "loaded", s.unit("k0sworker", "LoadState"))
			require.NotContains(s, s.onHost("cat", "/proc/mounts"), "k0s", "the cluster has its own mounts")
		}},
		{"the next join removes the k0s that was left behind", func(s *environment) {
			s.cleanUpWith()
			s.onHost("mount", "-t", "tmpfs", "disk", "/opt/cni") // for the last step: an overlay cannot write to another
			s.lendAgain()
			require.Contains(s, s.journal("-t", "5spot-join"), "still installed for an earlier Machine")
		}},
		{"pods end with k0s and start again with it", func(s *environment) {
			s.applyBoundPods("stubborn", 1)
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

// job fails with the first pod that ends without the condition DisruptionTarget.
const job = `
apiVersion: batch/v1
kind: Job
metadata: {name: render, namespace: default}
spec:
  backoffLimit: 0
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
  template:
    spec:
      restartPolicy: Never
      hostNetwork: true
      containers: [{name: app, image: "` + idlerImage + `", imagePullPolicy: Never, command: [/stubborn]}]
`

func (s *environment) endsAJobWithoutK0smotron() {
	manager, err := s.env.Child.StartControllers("job")
	require.NoError(s, err)
	defer func() { _ = manager.Stop() }()
	s.lendAgain()
	s.apply(job)
	pods := func(field string) string {
		return s.kubectl("get", "pods", "--selector=job-name=render", "-o", "jsonpath={.items[*]."+field+"}")
	}
	s.await("the Job runs", func() bool { return pods("status.phase") == "Running" && s.runs("stubborn") })
	first := pods("metadata.name")
	signals := func() []string {
		return strings.Split(s.journal("-t", "5spot-guard"), "Ending the pods, because ")
	}
	before := len(signals())
	s.await("the guard knows its Node", func() bool { _, err := s.host.Output("test", "-s", "/var/lib/5spot-host/node"); return err == nil })
	// Without this pipe, the agent's signal after five seconds cannot overtake that of the deletion.
	s.onHost("rm", "/var/lib/5spot-host/reclaim")
	s.reclaimedWithoutK0smotron()
	require.Len(s, signals(), before+1)
	require.Regexp(s, "^the Node was deleted after a request", signals()[before])
	failed := func() string { return s.kubectl("get", "job", "render", "-o", "jsonpath={.status.failed}") }
	s.await("the Job has another pod, or has failed", func() bool {
		return strings.TrimSpace(strings.ReplaceAll(pods("metadata.name"), first, "")) != "" || failed() != ""
	})
	require.Empty(s, failed())
	s.kubectl("delete", "job", "render")
	s.awaitCleanHost()
}

func (s *environment) refusesToJoin() {
	s.onHost("systemctl", "start", "owner")
	s.lend("java")
	s.await("the host refuses", func() bool {
		reason, _ := k0smotron.JoinRefusal(k0smotron.FailureMessage(s.remoteMachine(), time.Now()))
		return reason == k0smotron.ProgramRuns
	})
	require.Nil(s, s.node())
	require.Equal(s, "not-found", s.unit("k0sworker", "LoadState"))
	s.onHost("systemctl", "stop", "owner")
	again := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"example.org/try":"again"}}}`))
	require.NoError(s, s.env.Admin.Patch(s.Context(), s.remoteMachine(), again))
	s.await("the machine is lent", s.phaseIs(v1beta1.PhaseActive))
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

func (s *environment) lendAgain() {
	s.await("the schedule is off", func() bool { // otherwise the reclaim would disable the schedule again after it was enabled
		enabled := s.machine().Spec.Schedule.Enabled
		return enabled != nil && !*enabled
	})
	s.patch(map[string]any{"schedule": map[string]any{"enabled": true}})
	s.await("the machine is lent again", func() bool { return s.phaseIs(v1beta1.PhaseActive)() && s.node() != nil })
}

// cleanUpWith sets clean-up commands of the user on the RemoteMachine. With none, the controller's
// are used.
func (s *environment) cleanUpWith(commands ...string) {
	s.patch(map[string]any{"infrastructureSpec": map[string]any{"spec": map[string]any{"customCleanUpCommands": commands}}})
}

// applyBoundPods creates pods on the Node that run a program of idlerImage. They work only in a
// benchmark: beside other tests, they would starve the pods that are still starting.
func (s *environment) applyBoundPods(program string, count int) {
	work := ""
	if _, isBenchmark := s.TB.(*testing.B); isBenchmark {
		work = "1"
	}
	var manifests strings.Builder
	for i := range count {
		fmt.Fprintf(&manifests, `---
apiVersion: v1
kind: Pod
metadata: {name: %s-%d, namespace: default, labels: {app: %[1]s}}
spec:
  hostNetwork: true
  nodeName: %[3]s
  tolerations: [{operator: Exists}]
  automountServiceAccountToken: false
  containers: [{name: app, image: %q, imagePullPolicy: Never, command: [/%[1]s], env: [{name: WORK, value: %[5]q}]}]
`, program, i, node, idlerImage, work)
	}
	s.apply(manifests.String())
}
