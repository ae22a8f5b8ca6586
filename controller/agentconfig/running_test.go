package agentconfig

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// report has the agent on a Node report that it is armed.
func (f *fixture) report(name string, killIfCommands []string, alreadyRunning ...string) {
	f.t.Helper()
	node := &corev1.Node{}
	require.NoError(f.t, f.child.Get(f.t.Context(), client.ObjectKey{Name: name}, node))
	stateText(f.t, reclaim.StateArmed, reclaim.ConfigFor(killIfCommands), alreadyRunning...)(node)
	require.NoError(f.t, f.child.Update(f.t.Context(), node))
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	require.NoError(f.t, f.child.Status().Update(f.t.Context(), node))
}

func (f *fixture) events() []string {
	var all []string
	for len(f.recorder.Events) > 0 {
		all = append(all, <-f.recorder.Events)
	}
	return all
}

func TestReconcile_ReportsProgramsThatAlreadyRunOnce(t *testing.T) {
	const fleet = 2
	f := newFixture(t)
	before, after := []string{"idea"}, []string{"idea", "java"}
	each := func(do func(name string)) {
		for i := range fleet {
			do(fmt.Sprintf("ws-%d", i))
		}
		require.NoError(t, f.reconcile())
	}
	each(func(name string) { f.join(machineNamed(name, before...)) })
	each(func(name string) { f.report(name, before) })
	require.Equal(t, v1beta1.ReasonArmed, f.ready("ws-0").Reason)

	each(func(name string) {
		f.update(name, func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillIfCommands = after })
	})
	require.Empty(t, f.events())
	each(func(name string) { f.report(name, after, "java") })
	require.NoError(t, f.reconcile())
	require.Len(t, f.events(), fleet)
	each(func(name string) {
		require.Equal(t, metav1.ConditionTrue, f.ready(name).Status)
		require.Equal(t, v1beta1.ReasonAlreadyRunning, f.ready(name).Reason)
	})

	f.report("ws-0", after, "idea", "java")
	require.NoError(t, f.reconcile())
	require.Len(t, f.events(), 1, "another program")
	f.report("ws-0", after)
	require.NoError(t, f.reconcile())
	require.Equal(t, v1beta1.ReasonArmed, f.ready("ws-0").Reason)
	require.Empty(t, f.events())
}
