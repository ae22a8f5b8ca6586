package scheduledmachine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// join simulates the providers and the kubelet: the Machine gets a Ready Node.
func (d *fixture) join() {
	d.t.Helper()
	machine := d.machine()
	require.NotNil(d.t, machine)
	require.NoError(d.t, unstructured.SetNestedField(machine.Object, "data", "spec", "bootstrap", "dataSecretName"))
	require.NoError(d.t, unstructured.SetNestedField(machine.Object, d.name.Name, "status", "nodeRef", "name"))
	d.management.Put(machine)
	node := &corev1.Node{Name: d.name.Name}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	require.NoError(d.t, d.child.Create(d.t.Context(), node))
	d.reconcileUntilStable()
	require.Equal(d.t, v1beta1.PhaseActive, d.stored().Status.Phase)
}

// reconcileUntilStable reconciles often enough for every step that waits for its own watch event.
func (d *fixture) reconcileUntilStable() {
	for range 8 {
		d.reconcile()
	}
}

func (d *fixture) node() *corev1.Node {
	d.t.Helper()
	node := &corev1.Node{}
	require.NoError(d.t, d.child.Get(d.t.Context(), client.ObjectKey{Name: d.name.Name}, node))
	return node
}

// power switches the host on or off.
func (d *fixture) power(on bool) {
	d.t.Helper()
	d.up = on
	node := d.node()
	node.Status.Conditions[0].Status = corev1.ConditionUnknown
	if on {
		node.Status.Conditions[0].Status = corev1.ConditionTrue
	}
	require.NoError(d.t, d.child.Status().Update(d.t.Context(), node))
}

func (d *fixture) away() string {
	condition := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionHostAway)
	if condition == nil {
		return ""
	}
	return condition.Message
}

func TestHost_OffWhenScheduleStarts(t *testing.T) {
	d := newFixture(t)
	d.up = false
	result := d.reconcile()
	require.Equal(t, 30*time.Second, result.RequeueAfter)
	require.Nil(t, d.machine())
	require.Contains(t, d.away(), "Host 10.0.0.1:22 does not answer over SSH")
	require.Equal(t, v1beta1.PhasePending, d.stored().Status.Phase)
	d.up = true
	d.reconcile()
	require.NotNil(t, d.machine())
	require.Empty(t, d.away())
}

func TestHost_OffWhenScheduleEnds(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	uid := d.machine().GetUID()
	d.power(false)
	d.now = monday.Add(12 * time.Hour) // Tuesday, 8:00 in Zurich
	d.reconcileUntilStable()
	require.True(t, childcluster.NodeOf(d.node()).OutOfService)
	require.True(t, d.node().Spec.Unschedulable)
	require.Equal(t, uid, d.machine().GetUID())
	require.Contains(t, d.away(), "5spot.finos.org/abandon="+string(uid))
	require.Equal(t, v1beta1.PhaseShuttingDown, d.stored().Status.Phase)

	t.Run("host is on before the schedule opens", func(t *testing.T) {
		d.now = d.now.Add(time.Hour)
		d.power(true)
		d.reconcileUntilStable()
		require.Nil(t, d.machine())
	})
}

func TestHost_OnAfterScheduleOpensKeepsMachine(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	uid := d.machine().GetUID()
	d.power(false)
	d.now = monday.Add(12 * time.Hour)
	d.reconcileUntilStable()
	d.now = monday.Add(24 * time.Hour)
	d.reconcileUntilStable()
	require.True(t, childcluster.NodeOf(d.node()).OutOfService, "the host is still off")
	require.NotEmpty(t, d.away(), "its age limits the wait")
	d.power(true)
	d.reconcileUntilStable()
	require.False(t, childcluster.NodeOf(d.node()).OutOfService)
	require.False(t, d.node().Spec.Unschedulable)
	require.Equal(t, uid, d.machine().GetUID())
	require.Equal(t, v1beta1.PhaseActive, d.stored().Status.Phase)
	require.Empty(t, d.away())
}

// A kubelet reports after up to ten seconds that a volume is unmounted.
func TestShutdown_WaitsForVolumes(t *testing.T) {
	for name, unmounted := range map[string]bool{"until they are unmounted": true, "for 30 seconds at most": false} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
				sm.Spec.GracefulShutdownTimeout, sm.Spec.NodeDrainTimeout = "0s", "5s" // does not limit this wait
			})
			d.reconcile()
			d.join()
			d.useVolumes("kubernetes.io/csi/disk-1")
			d.now = monday.Add(11*time.Hour + time.Second) // Tuesday, 7:00:01 in Zurich
			d.reconcileUntilStable()
			d.now = d.now.Add(10 * time.Second)
			d.reconcileUntilStable()
			require.NotNil(t, d.machine())
			waits := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionShuttingDown)
			require.Contains(t, waits.Message, "Node ws-1 is drained. Waiting until its volumes are unmounted")

			if unmounted {
				d.useVolumes()
			} else {
				d.now = d.now.Add(20 * time.Second)
			}
			d.reconcileUntilStable()
			require.Nil(t, d.machine())
			require.NotContains(t, strings.Join(recorded(d.recorder), "\n"), "DrainTimedOut")
		})
	}
}

func (d *fixture) useVolumes(names ...corev1.UniqueVolumeName) {
	d.t.Helper()
	node := d.node()
	node.Status.VolumesInUse = names
	require.NoError(d.t, d.child.Status().Update(d.t.Context(), node))
}

func TestHost_Abandoned(t *testing.T) {
	for name, giveUp := range map[string]func(*fixture){
		"by annotation": func(d *fixture) {
			sm := d.stored()
			sm.Annotations = map[string]string{v1beta1.AbandonAnnotation: string(d.machine().GetUID())}
			require.NoError(d.t, d.management.Update(d.t.Context(), sm))
		},
		"after a week": func(d *fixture) {
			sm := d.stored()
			meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionHostAway).LastTransitionTime = metav1.NewTime(d.now.Add(-7 * 24 * time.Hour))
			require.NoError(d.t, d.management.Status().Update(d.t.Context(), sm))
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t)
			d.reconcile()
			d.join()
			d.power(false)
			d.now = monday.Add(12 * time.Hour)
			d.reconcileUntilStable()
			require.NotNil(t, d.machine())
			giveUp(d)
			d.now = d.now.Add(time.Hour) // grace period and drain
			d.reconcileUntilStable()
			require.Nil(t, d.machine())
		})
	}
}

func TestHost_AbandonedWhileScheduleIsOpen(t *testing.T) {
	for name, begin := range map[string]func(*fixture){
		"after it joined": func(d *fixture) {
			d.join()
			d.power(false)
			d.now = monday.Add(12 * time.Hour)
			d.reconcileUntilStable()
			d.now = monday.Add(24 * time.Hour)
			d.reconcileUntilStable()
		},
		"after it refused to join": func(d *fixture) {
			d.refuse(75)
			d.up = false
			d.reconcile()
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t)
			d.reconcile()
			begin(d)
			sm, uid := d.stored(), d.machine().GetUID()
			require.Contains(t, d.away(), "5spot.finos.org/abandon="+string(uid))
			sm.Annotations = map[string]string{v1beta1.AbandonAnnotation: string(uid)}
			require.NoError(t, d.management.Update(t.Context(), sm))
			d.reconcileUntilStable()
			require.Nil(t, d.machine())
			require.Contains(t, d.away(), "The machine joins within two minutes once the host answers")
		})
	}
}

// The seven days must not begin again after each outage of the child cluster.
func TestHost_AwayWhileChildIsUnreachable(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) { sm.Spec.NodeDrainTimeout = "0s" })
	d.reconcile()
	d.join()
	d.power(false)
	d.now = monday.Add(12 * time.Hour)
	d.reconcileUntilStable()
	children := childcluster.Fake{Cache: d.reconciler.Children}
	children.Lose(childcluster.Key(d.stored()), childcluster.ErrConnecting)
	d.now = d.now.Add(time.Hour)
	d.reconcileUntilStable()
	require.Contains(t, d.away(), "Host 10.0.0.1:22 does not answer over SSH")
}

// refuse makes k0smotron report the exit status of the join script.
func (d *fixture) refuse(status int) {
	d.t.Helper()
	machine := d.machine()
	machine.SetCreationTimestamp(metav1.NewTime(d.now))
	require.NoError(d.t, unstructured.SetNestedField(machine.Object, "data", "spec", "bootstrap", "dataSecretName"))
	d.management.Put(machine)
	remote := d.remoteMachine()
	message := fmt.Sprintf("failed to run command: Process exited with status %d", status)
	require.NoError(d.t, unstructured.SetNestedField(remote.Object, message, "status", "deprecated", "v1beta1", "failureMessage"))
	d.management.Put(remote)
}

func (d *fixture) remoteMachine() *unstructured.Unstructured {
	d.t.Helper()
	remote, err := capi.Infrastructure(d.stored())
	require.NoError(d.t, err)
	require.NoError(d.t, d.management.Get(d.t.Context(), d.name, remote))
	return remote
}

func TestJoin_RefusalIsReportedAndRetried(t *testing.T) {
	for status, reason := range map[int]k0smotron.JoinRefusalReason{75: k0smotron.ProgramRuns, 76: k0smotron.KeptByOwner, 77: k0smotron.HostUnchecked} {
		t.Run(string(reason), func(t *testing.T) {
			d := newFixture(t)
			d.reconcile()
			d.refuse(status)
			d.reconcile()
			ready := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionReady)
			require.Equal(t, v1beta1.ReasonHostRefuses, ready.Reason)
			require.Equal(t, reason.Message(), ready.Message)
			first := d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation]
			require.NotEmpty(t, first)
			d.now = d.now.Add(time.Minute)
			d.reconcile()
			require.Equal(t, first, d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation])
			d.now = d.now.Add(time.Minute)
			d.reconcile()
			require.NotEqual(t, first, d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation])
		})
	}
}

// An attempt at a host that is off would block a worker of k0smotron for two minutes.
func TestJoin_NotRetriedWhileHostIsOff(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.refuse(75)
	d.reconcile()
	first := d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation]
	d.up = false
	d.now = d.now.Add(3 * time.Minute)
	d.reconcile()
	require.Equal(t, first, d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation])
	require.NotEmpty(t, d.away())
}

func TestJoin_MachineIsCreatedAgainBeforeItsTokenExpires(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"0-23"} })
	d.reconcile()
	d.refuse(75)
	d.reconcile()
	require.NotNil(t, d.machine())
	d.now = monday.Add(24 * time.Hour)
	d.reconcile()
	require.Nil(t, d.machine())
}

func TestJoin_MachineIsCreatedAgainForAnotherListOfPrograms(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.refuse(75)
	d.reconcile()
	require.NotNil(t, d.machine())
	sm := d.stored()
	sm.Spec.KillIfCommands = []string{"another"}
	require.NoError(t, d.management.Update(t.Context(), sm))
	d.reconcile()
	require.Nil(t, d.machine())
	d.reconcile()
	require.NotNil(t, d.machine())
}

func TestJoins_LimitsHostsThatJoin(t *testing.T) {
	joins := &JoinQueue{Limit: 2}
	a, b, c := client.ObjectKey{Name: "a"}, client.ObjectKey{Name: "b"}, client.ObjectKey{Name: "c"}
	require.True(t, joins.begin(a, 50, monday))
	require.True(t, joins.begin(b, 50, monday))
	require.False(t, joins.begin(c, 50, monday))
	require.True(t, joins.begin(a, 50, monday), "a machine counts once")
	joins.end(b)
	require.True(t, joins.begin(c, 50, monday))
	require.False(t, joins.begin(b, 50, monday))
	require.True(t, joins.begin(b, 50, monday.Add(6*time.Minute)), "a host that does not join in time no longer counts")
	require.True(t, (&JoinQueue{}).begin(a, 50, monday))
}

func TestJoins_HighestPriorityJoinsFirst(t *testing.T) {
	joins := &JoinQueue{Limit: 1}
	a, low, high := client.ObjectKey{Name: "a"}, client.ObjectKey{Name: "low"}, client.ObjectKey{Name: "high"}
	require.True(t, joins.begin(a, 50, monday))
	require.False(t, joins.begin(high, 100, monday))
	require.False(t, joins.begin(low, 0, monday))
	joins.end(a)
	require.False(t, joins.begin(low, 0, monday.Add(4*time.Second)))
	require.True(t, joins.begin(high, 100, monday.Add(5*time.Second)))
	joins.end(high)
	require.True(t, joins.begin(low, 0, monday.Add(9*time.Second)))

	joins.end(low)
	require.True(t, joins.begin(a, 50, monday.Add(time.Minute)))
	require.False(t, joins.begin(high, 100, monday.Add(time.Minute)))
	joins.end(a)
	require.True(t, joins.begin(low, 0, monday.Add(4*time.Minute)), "the other no longer waits")
}

// If the API server rejects an object, or an old one is still being deleted, other hosts must be
// able to join.
func TestJoins_FailedCreationDoesNotCount(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) { sm.Spec.BootstrapSpec.Spec.Raw = []byte(`null`) })
	d.reconciler.Joins.Limit = 1
	d.reconcile()
	require.Nil(t, d.machine())
	require.True(t, d.reconciler.Joins.begin(client.ObjectKey{Name: "another"}, 50, d.now))
}

func TestJoins_RetriesYieldAndHaveARate(t *testing.T) {
	joins, a, b := &JoinQueue{Limit: 1}, client.ObjectKey{Name: "a"}, client.ObjectKey{Name: "b"}
	require.True(t, joins.begin(a, 50, monday))
	require.False(t, joins.begin(b, 50, monday))
	require.False(t, joins.mayRetry(monday), "a host waits for its first attempt")
	joins.end(b)
	for range retryBurst {
		require.True(t, joins.mayRetry(monday))
	}
	require.False(t, joins.mayRetry(monday))
	require.True(t, joins.mayRetry(monday.Add(time.Second)))
}
