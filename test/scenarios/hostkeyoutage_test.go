package scenarios

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/sim"
)

var endsOfALoan = map[string]string{"closing time": specClosed, "kill switch": specKill}

// setReady does the work of the child cluster's node controller.
func (d hostFixture) setReady(status corev1.ConditionStatus) {
	d.EditNode(func(n *corev1.Node) {
		n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: status, LastTransitionTime: metav1.Now().Rfc3339Copy()}}
	})
}

func (d hostFixture) beginOutage() {
	d.w.ChildDown()
	d.awaitCondition("ChildClusterReachable=False/NotConnected", "")
}

func TestOutage_OtherComputerFreesNoVolume(t *testing.T) {
	eachLent(t, "", endsOfALoan, func(_ *testing.T, d hostFixture, spec string) {
		d.runJobPod("writer", claimedDisk)
		d.beginOutage()
		printer := d.loseAddress()
		d.spec(spec)
		d.w.Always("the Node keeps its volume during the outage", 20*time.Minute, d.holdsVolume)
		d.awaitCondition("HostAway=True/HostAway", printer.Key().Fingerprint)

		d.setReady(corev1.ConditionTrue) // no node controller has run meanwhile
		d.w.ChildUp()
		d.w.Always("it keeps it while it only seems Ready", 90*time.Second, d.holdsVolume)
		d.setReady(corev1.ConditionUnknown)
		d.w.Always("it keeps it while it is silent", 20*time.Minute, d.holdsVolume)
	})
}

func TestOutage_OwnAnswerOfTheHostEndsTheLoan(t *testing.T) {
	eachLent(t, specNoGrace, endsOfALoan, func(_ *testing.T, d hostFixture, spec string) {
		d.runJobPod("writer", claimedDisk)
		d.beginOutage()
		d.spec(spec)
		d.w.Await("the Machine is deleted", 6*time.Minute, d.machineDeleted) // the drain tries for five
	})
}

func TestOutage_HostWithANewKeyLeavesAfterIt(t *testing.T) {
	each(t, map[bool]time.Duration{false: time.Minute, true: 3 * time.Minute}, func(_ *testing.T, d hostFixture, hasVolume bool, limit time.Duration) {
		d.add("").AwaitLent(5 * time.Minute)
		if hasVolume {
			d.runJobPod("writer", claimedDisk)
		}
		d.beginOutage()
		d.Break(sim.OtherHostKey)
		d.spec(specKill)
		d.w.Always("the Machine stays", 10*time.Minute, func() bool { return !d.machineDeleted() })
		d.w.ChildUp()
		d.w.Await("the Machine is deleted", limit, d.machineDeleted)
	})
}

func TestOutage_RequestOfTheOwnerDoesNotWaitForTheKey(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleNodeGone)
		d.runJobPod("writer", claimedDisk)
		d.Break(sim.OtherHostKey)
		allow := d.forbid("delete Machine")
		d.annotateNode(reclaim.AnnotationRequestedAt, time.Now().Add(-2*time.Minute).UTC().Format(time.RFC3339))
		d.request()
		d.await("the reclaim is recorded", func() bool { return d.SM().Status.Reclaim != nil })
		d.w.StopController()
		d.w.ChildDown()
		allow()
		d.w.StartController(sim.Flags{})
		d.w.Await("the Machine is deleted", 20*time.Second, d.machineDeleted)
	})
}
