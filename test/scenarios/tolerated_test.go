package scenarios

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// createReplica creates a pod of a ReplicaSet on the host's Node.
func (d hostFixture) createReplica(name string, spec corev1.PodSpec) {
	spec.NodeName = d.Name
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), &corev1.Pod{Spec: spec, Status: corev1.PodStatus{Phase: corev1.PodRunning},
		Namespace: sim.PodNamespace, Name: name,
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "operator", UID: "operator", Controller: new(true)}},
	}))
}

func toleratingAll() corev1.PodSpec {
	return corev1.PodSpec{Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}, TerminationGracePeriodSeconds: new(int64(20))}
}

// replica returns the pod of a ReplicaSet that is not terminating, or nil.
func (d hostFixture) replica() *corev1.Pod {
	pods := d.Pods()
	if i := slices.IndexFunc(pods, func(p *corev1.Pod) bool { return len(p.OwnerReferences) > 0 && p.DeletionTimestamp == nil }); i >= 0 {
		return pods[i]
	}
	return nil
}

// runOperator acts as a Deployment with one replica that tolerates every taint, and as a scheduler
// that prefers the host's Node. It returns the number of pods that it has created so far.
func (d hostFixture) runOperator() (created *int) {
	created = new(int)
	var keep func()
	keep = func() {
		if d.machineDeleted() {
			return
		}
		if d.replica() == nil {
			*created++
			d.createReplica("operator-"+strconv.Itoa(*created), toleratingAll())
		}
		d.w.At(time.Now().Add(100*time.Millisecond), keep)
	}
	keep()
	d.w.Pass(15 * time.Second)
	return created
}

func TestDrain_EndsAlthoughAReplacementToleratesTheCordon(t *testing.T) {
	each(t, map[string]string{
		"without a grace period": specNoGrace,
		"after a grace period":   `"gracefulShutdownTimeout":"20s"`,
		"without a timeout":      specNoGrace + `,"nodeDrainTimeout":"0s"`,
	}, func(t *testing.T, d hostFixture, _, spec string) {
		d.add(spec).AwaitLent(5 * time.Minute)
		created := d.runOperator()
		d.spec(specClosed)
		d.awaitOut(v1beta1.PhaseInactive)
		require.Equal(t, 2, *created)
		require.EqualValues(t, 1, d.w.Metric("fivespot_drains_total", "result=drained"))
		d.requireEvents(0, v1beta1.ReasonDrainTimedOut)
	})
}

func TestDrain_KnowsAReplacementAfterARestart(t *testing.T) {
	withLent(t, specNoGrace+`,"nodeDrainTimeout":"0s"`, func(t *testing.T, d hostFixture) {
		created := d.runOperator()
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/Draining", "operator-1")
		d.w.StopController()
		d.w.Pass(time.Minute)
		require.False(t, d.machineDeleted())
		d.w.StartController(sim.Flags{})
		d.awaitOut(v1beta1.PhaseInactive)
		require.Equal(t, 2, *created)
	})
}

func TestDrain_RespectsBudgetAndGraceOfAnEarlierPodThatToleratesTheCordon(t *testing.T) {
	withLent(t, `"gracefulShutdownTimeout":"1m"`, func(t *testing.T, d hostFixture) {
		d.blockEvictions()
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/GracePeriod", "")
		d.runOperator() // on the cordoned Node, but before the drain
		d.awaitCondition("ShuttingDown=True/Draining", "operator-1")
		d.w.Always("the budget protects the pod", time.Minute, func() bool { return d.replica().Name == "operator-1" })

		d.Break(sim.PodsStuck)
		d.allowEvictions()
		d.awaitCondition("ShuttingDown=True/Draining", "terminating: work/operator-1")
		require.EqualValues(t, 20, *d.Pods()[0].DeletionGracePeriodSeconds)
		d.w.Always("the drain waits for the pod", 15*time.Second, func() bool { return !d.machineDeleted() })
	})
}

func TestDrain_EvictsAPodThatLandedBeforeALateCordon(t *testing.T) {
	withLent(t, specNoGrace, func(t *testing.T, d hostFixture) {
		allow := d.forbid("patch Node")
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/Draining", "cannot be drained")
		d.w.Pass(5 * time.Second)
		d.createReplica("web", corev1.PodSpec{})
		allow()
		d.awaitOut(v1beta1.PhaseInactive)
		require.EqualValues(t, d.Capacity+1, d.w.Metric("fivespot_evictions_total", "result=evicted"))
	})
}

// Without SSH, the host keeps its Machine for days.
func TestDrainTimeout_DeletesAReplacementThatToleratesTheCordon(t *testing.T) {
	withLent(t, specNoGrace, func(t *testing.T, d hostFixture) {
		d.createReplica("operator-1", toleratingAll())
		d.Move("ws-9")
		d.w.Pass(15 * time.Second)
		d.spec(specClosed)
		d.await("the pod is evicted", func() bool { return d.replica() == nil })
		d.createReplica("operator-2", toleratingAll())
		d.w.Always("the replacement runs", 4*time.Minute, func() bool { return d.replica() != nil })
		d.w.Await("no pod runs", 2*time.Minute, func() bool { return d.Containers() == 0 })
		require.False(t, d.machineDeleted())
		require.EqualValues(t, 1, d.w.Metric("fivespot_drains_total", "result=drained"))
		d.requireEvents(0, v1beta1.ReasonDrainTimedOut)
	})
}

func TestReclaim_EndsAReplacementThatTheDrainIgnores(t *testing.T) {
	withLent(t, `"nodeDrainTimeout":"0s"`, func(_ *testing.T, d hostFixture) {
		d.beginDrain()
		d.createReplica("operator", toleratingAll())
		d.w.Always("the replacement runs", time.Minute, func() bool { return d.replica() != nil })
		d.Start(sim.Program)
		d.w.Await("the Node and all pods are gone", 2*time.Second, func() bool { return d.nodeGone() && d.Containers() == 0 })
	})
}
