package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The taint is patched and the label is applied, by the same field manager.
func TestAgentTaint_KeepsTaintsOfOtherManagers(t *testing.T) {
	l, _ := newEnvironment(t)
	sm := testenv.ScheduledMachine("unarmed", "127.0.9.1", "java")
	sm.Annotations = map[string]string{v1alpha1.AgentCheckAnnotation: v1alpha1.AgentCheckCurrentList}
	active(t, l, sm)
	awaitTaint := func(want bool) {
		t.Helper()
		require.Eventually(t, func() bool { return agentconfig.Tainted(childNode(t, l, sm.Name)) == want }, waitTimeout, poll)
	}
	awaitTaint(true)
	kubectl(t, l.Child, "taint node unarmed team=a:NoSchedule")
	state := fmt.Sprintf(`{"state":"armed","configHash":%q}`, reclaim.ConfigFor(sm.Spec.KillIfCommands).Hash())
	require.NoError(t, annotate(t, l, sm.Name, sm.Name, reclaim.AnnotationAgentState+"="+state))
	awaitTaint(false)
	patchSpec(t, l, sm, `{"killIfCommands":["idea"]}`)
	awaitTaint(true)
	patchSpec(t, l, sm, `{"killIfCommands":null}`)
	awaitTaint(false)
	require.Eventually(t, func() bool { return childNode(t, l, sm.Name).Labels[reclaim.LabelAgent] == "" }, waitTimeout, poll)
	require.Contains(t, childNode(t, l, sm.Name).Spec.Taints, corev1.Taint{Key: "team", Value: "a", Effect: corev1.TaintEffectNoSchedule})
}
