package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func (d hostFixture) awaitAgentRemoved() {
	d.t.Helper()
	d.await("ConfigMap, label and annotations of the agent are gone", func() bool {
		n := d.Node()
		return d.AgentConfig() == nil && n.Labels[reclaim.LabelAgent]+n.Annotations[reclaim.LabelProjectedBy]+n.Annotations[reclaim.AnnotationAgentState] == ""
	})
}

func TestAgentConfig_FollowsKillIfCommands(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add("").awaitCondition("AgentReady=False/Installing", "")
		d.AwaitLent(time.Minute)
		d.awaitCondition("AgentReady=True/Armed", "")
		require.Contains(t, d.AgentConfig().Data[reclaim.ConfigKey], "ScheduledMachine team-a/ws-1")

		d.Start("steam")
		d.spec(`"killIfCommands":["idea","steam"]`)
		d.awaitCondition("AgentReady=False/ConfigPending", "")
		d.awaitCondition("AgentReady=True/AlreadyRunning", `Already running on ws-1: ["steam"`)
		d.staysIn()
		d.requireEvents(1, "AlreadyRunning")

		d.annotateNode(reclaim.AnnotationAgentState, "all is well")
		d.awaitCondition("AgentReady=False/StateUnreadable", "")
		d.w.ChildDown()
		d.spec(specNoAgent)
		d.awaitCondition("AgentReady=Unknown/"+v1beta1.ReasonUnreachable, "")
		d.w.ChildUp()
		d.awaitAgentRemoved()
		d.awaitCondition("AgentReady=/", "")
		d.staysIn()
	})
}

func TestAgentConfig_RepairsDrift(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		namespace := &corev1.Namespace{}
		state := func() []any {
			d.w.Pass(10 * time.Second)
			require.NoError(t, d.w.Child.Get(t.Context(), client.ObjectKey{Name: reclaim.Namespace}, namespace))
			require.NotNil(t, d.AgentConfig())
			return []any{d.AgentConfig().Data, d.AgentConfig().Labels, d.Node().Labels[reclaim.LabelAgent], namespace.Labels[reclaim.PodSecurityLabel]}
		}
		want := state()
		for _, object := range []client.Object{d.AgentConfig(), d.Node(), namespace} {
			d.patch(d.w.Child, object, `{"metadata":{"labels":null}}`)
			require.Equal(t, want, state())
		}
		d.patch(d.w.Child, d.AgentConfig(), `{"data":{"reclaim.toml":"match_commands = []"}}`)
		require.Equal(t, want, state())
		require.NoError(t, d.w.Child.Delete(t.Context(), d.AgentConfig().DeepCopy()))
		require.Equal(t, want, state())
	})
}

func TestAgentConfig_RemovedIfMachineWasDeletedDuringOutage(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.other("ws-2").add(specDisabled) // keeps the cluster connected
		foreign := &corev1.ConfigMap{
			Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName("ws-3"), Labels: map[string]string{reclaim.LabelProjectedBy: "other"},
		}
		require.NoError(t, d.w.Child.Create(t.Context(), foreign))
		d.w.StopController()
		d.patch(d.w.Management, d.SM(), `{"metadata":{"finalizers":null}}`)
		d.delete()
		require.NoError(t, d.w.Management.Delete(t.Context(), d.Machine().DeepCopy()))
		d.await("the Machine is gone", func() bool { return d.Machine() == nil })
		require.NotNil(t, d.AgentConfig())
		d.w.StartController(sim.Flags{})
		d.awaitOut("")
		require.NotNil(t, d.other("ws-3").AgentConfig(), "the ConfigMap of another management cluster")
	})
}

func TestAgentConfig_RefusedByAPolicyIsReportedAndKept(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		allow := d.answer("patch ConfigMap", policyDenies)
		d.add("").awaitCondition("AgentReady=False/NotProjected", "admission policies")
		allow()
		d.AwaitLent(5 * time.Minute)

		working := d.AgentConfig().DeepCopy()
		d.answer("patch ConfigMap", policyDenies)
		d.spec(`"killIfCommands":["steam"]`)
		d.awaitCondition("AgentReady=False/NotProjected", "admission policies")
		require.Equal(t, working, d.AgentConfig())
	})
}
