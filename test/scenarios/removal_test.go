package scenarios

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestReclaim_RecordsItsSteps(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.blockEvictions()
		d.patch(d.w.Management, d.Machine(), `{"metadata":{"labels":{"`+v1beta1.ScheduledMachineLabel+`":null}}}`) // it is found by its name
		started := time.Now()
		d.Start(sim.Program)
		d.awaitOut(v1beta1.PhaseDisabled)
		d.awaitCondition("Reclaimed=True/EmergencyReclaim", "Reclaimed: idea was started on the host. Rejoins on Tuesday at 07:0")
		d.requireEvents(1, "EmergencyReclaim", "EmergencyRemove")
		require.True(t, d.SM().Spec.IsEnabled())
		require.Nil(t, d.SM().Status.MachineRef)

		r := d.SM().Status.Reclaim
		require.Equal(t, "process-match: idea", r.Reason)
		require.Equal(t, d.Name, r.NodeName)
		require.EqualValues(t, 3, r.PodsDeleted)
		for _, step := range []*metav1.MicroTime{&r.RequestedAt, r.CordonedAt, r.PodsDeletedAt, r.NodeDeletedAt, r.MachineDeletedAt} {
			require.WithinDuration(t, started, step.Time, time.Second)
		}
		require.True(t, r.MachineDeletedAt.Before(r.PodsGoneAt), "the Machine must not wait for the pods, because the clean-up kills them")
	})
}

// Without the record, an interrupted removal could not be continued.
func TestReclaim_WaitsUntilRecordIsStored(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		allow := d.forbid("patch ScheduledMachine/status")
		d.request()
		d.w.Always("Node and Machine stay without a record", 20*time.Second, func() bool { return !d.nodeGone() && !d.machineDeleted() })
		d.requireEvents(0, "EmergencyReclaim")
		allow()
		d.awaitOut(v1beta1.PhaseDisabled)
		d.requireEvents(1, "EmergencyReclaim")
	})
}

// The pods of a Job exist until the Job controller has counted them. But their containers must have
// ended before the user's clean-up commands stop the kubelet.
func TestReclaim_WaitsForContainersOfPodsWithFinalizers(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.EarlierGuard)
		d.add(`"infrastructureSpec":{"spec":{"customCleanUpCommands":["k0s reset"]}}`).AwaitLent(5 * time.Minute)
		d.annotate(d.Machine(), v1beta1.GuardTakesDeletionsAnnotation, "null")
		for _, pod := range d.Pods() {
			d.patch(d.w.Child, pod, `{"metadata":{"finalizers":["batch.kubernetes.io/job-tracking"]}}`)
		}
		d.w.Pass(time.Second) // the controller's cache gets the Machine's annotation
		d.request()
		d.w.Await("the Machine is deleted before --pod-kill-wait is over", 5*time.Second, d.machineDeleted)
		require.Zero(t, d.Containers())
		d.awaitOut(v1beta1.PhaseDisabled)
	})
}

func TestReclaim_WithOwnCleanUpDoesNotWaitForTheKubelet(t *testing.T) {
	withLent(t, `"infrastructureSpec":{"spec":{"customCleanUpCommands":["k0s reset"]}}`, func(_ *testing.T, d hostFixture) {
		d.Break(sim.PodsStuck)
		d.Start(sim.Program)
		d.w.Await("Node, Machine and pods are gone", time.Second, func() bool { return d.nodeGone() && d.machineDeleted() && d.Containers() == 0 })
		d.awaitOut(v1beta1.PhaseDisabled)
	})
}

func TestReclaim_NotDelayedByOtherMachines(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.Intercept(func(r sim.Request) (a sim.Answer) {
			if strings.HasPrefix(r.Key.Name, "slow") {
				a.Delay = 10 * time.Second
			}
			return a
		})
		for i := range 200 {
			d.other(fmt.Sprint("slow-", i)).add(specDisabled)
		}
		d.w.Pass(time.Second)
		d.request()
		d.w.Await("the Node is gone", 100*time.Millisecond, d.nodeGone)
	})
}

func TestReclaim_RequiresOptInBeforeRequest(t *testing.T) {
	withLent(t, specNoAgent, func(_ *testing.T, d hostFixture) {
		d.request()
		d.awaitCondition("Reclaimed=False/ReclaimIgnored", "")
		d.staysIn()
		d.requireEvents(1, "ReclaimIgnored")
		d.spec(`"killIfCommands":["idea"]`)
		d.awaitCondition("Reclaimed=/", "")
		d.staysIn()
		d.annotateNode(reclaim.AnnotationRequested, "True")
		d.staysIn()
		d.reclaim()
	})
}

func TestReclaim_SuspendedRequestIsHandledLater(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.StartController(sim.Flags{SuspendEject: true})
		d.request()
		d.awaitCondition("Reclaimed=False/ReclaimSuspended", "")
		d.staysIn()
		d.w.StartController(sim.Flags{})
		d.awaitOut(v1beta1.PhaseDisabled)
		d.requireEvents(1, "ReclaimSuspended", "EmergencyReclaim")
	})
}

func TestReclaim_AfterUseSystemHostnameWasRemoved(t *testing.T) {
	withLent(t, specHostname, func(t *testing.T, d hostFixture) {
		d.spec(`"bootstrapSpec":{"spec":{"useSystemHostname":null}}`)
		d.staysIn()
		require.Equal(t, d.Hostname, d.reclaim().NodeName)
	})
}

func TestHold_EndsOnlyWithItsRelease(t *testing.T) {
	withLent(t, `"afterReclaim":"Hold"`, func(t *testing.T, d hostFixture) {
		d.request()
		for priority := range 100 { // a GitOps controller and a user in turn
			d.spec(fmt.Sprintf(`"priority":%d,%s`, priority, specOpen))
			d.w.Pass(100 * time.Millisecond)
		}
		d.awaitOut(v1beta1.PhaseDisabled)
		d.annotate(d.SM(), v1beta1.ReleaseAnnotation, `"another-reclaim"`)
		d.staysOut()

		d.register(&corev1.Node{Annotations: map[string]string{reclaim.AnnotationRequested: "true"}})
		d.await("the Node of a host that was off is deleted", d.nodeGone)
		d.spec(specKill)
		d.awaitOut(v1beta1.PhaseTerminated)
		d.spec(`"killSwitch":false`)
		d.staysOut()
		d.requireEvents(1, "EmergencyReclaim")

		id := d.SM().Status.Reclaim.ID
		require.Contains(t, d.SM().Status.Message, v1beta1.ReleaseAnnotation+"="+id)
		d.annotate(d.SM(), v1beta1.ReleaseAnnotation, strconv.Quote(id))
		d.AwaitLent(2 * time.Minute)
	})
}

func TestHold_DisabledScheduleReturnsWhenEnabled(t *testing.T) {
	withLent(t, `"afterReclaim":"DisableSchedule"`, func(t *testing.T, d hostFixture) {
		allow := d.forbid("patch ScheduledMachine")
		d.request()
		d.awaitOut(v1beta1.PhaseError)
		d.staysOut()
		allow()
		d.awaitOut(v1beta1.PhaseDisabled)
		require.False(t, d.SM().Spec.IsEnabled())

		d.spec(specOpen)
		d.AwaitLent(2 * time.Minute)
		d.awaitCondition("Reclaimed=False/Released", "")
		d.staysIn()
		d.reclaim()
		d.requireEvents(2, "EmergencyReclaim", "EmergencyReclaimDisabledSchedule")
	})
}

// When the Machine is gone, the informer cache still has a ScheduledMachine without a record.
func TestHold_DespiteStaleCache(t *testing.T) {
	eachLent(t, "", map[string]bool{"of the same replica": false, "of a former leader": true}, func(_ *testing.T, d hostFixture, frozen bool) {
		d.w.Lag("ScheduledMachine", 25*time.Second)
		if frozen {
			d.w.FreezeLeader(15 * time.Second)
		}
		d.request()
		d.await("the Machine is gone", func() bool { return d.Machine() == nil })
		d.staysOut()
		d.awaitOut(v1beta1.PhaseDisabled)
	})
}

func TestKillSwitch_RemovesMachineUntilFalse(t *testing.T) {
	withLent(t, specNoAgent, func(t *testing.T, d hostFixture) {
		first := d.Machine().GetUID()
		d.blockEvictions()
		d.spec(specKill)
		d.w.Await("the Node is gone", time.Second, d.nodeGone)
		d.awaitOut(v1beta1.PhaseTerminated)
		require.Nil(t, d.SM().Status.Reclaim, "the kill switch does not start a hold")
		require.Equal(t, first, d.SM().Status.Termination.MachineUID)
		require.EqualValues(t, 3, d.SM().Status.Termination.PodsDeleted)

		d.register(&corev1.Node{})
		d.await("the Node of a host that was off is deleted", d.nodeGone)
		d.staysOut()
		d.spec(`"killSwitch":false`)
		d.AwaitLent(2 * time.Minute)
	})
}

func TestKillSwitch_DeletesMachineWhileChildIsUnreachable(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.ChildDown()
		d.awaitCondition("ChildClusterReachable=False/NotConnected", "")
		d.spec(specKill)
		d.await("the host is clean", d.Clean)
		d.w.ChildUp()
		d.awaitOut(v1beta1.PhaseTerminated)
	})
}
