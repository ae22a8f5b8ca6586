package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// serveFromDaemonPod starts a Ready pod of a DaemonSet. The pod has to exist when ready is called.
func (d hostFixture) serveFromDaemonPod() (ready func() bool) {
	d.runDaemonPod()
	read := func() *corev1.Pod {
		pod := &corev1.Pod{}
		require.NoError(d.t, d.w.Child.Get(d.t.Context(), client.ObjectKey{Namespace: sim.PodNamespace, Name: "daemon"}, pod))
		return pod
	}
	pod := read()
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	require.NoError(d.t, d.w.Child.Status().Update(d.t.Context(), pod))
	return func() bool { return read().Status.Conditions[0].Status == corev1.ConditionTrue }
}

func TestNotReady_FollowsTheNodeOfAnEmergencyRemoval(t *testing.T) {
	eachLent(t, "", map[string]func(hostFixture){
		"reclaim":     func(d hostFixture) { d.Start(sim.Program) },
		"kill switch": func(d hostFixture) { d.spec(specKill) },
	}, func(t *testing.T, d hostFixture, leave func(hostFixture)) {
		ready := d.serveFromDaemonPod()
		leave(d)
		d.await("the Node is gone", d.nodeGone)
		require.True(t, ready())
		d.w.Pass(500 * time.Millisecond)
		require.NotNil(t, d.Machine())
		require.False(t, ready())
	})
}

func TestNotReady_IsNotSetAtClosingTime(t *testing.T) {
	withLent(t, specNoGrace, func(t *testing.T, d hostFixture) {
		ready := d.serveFromDaemonPod()
		d.spec(specClosed)
		d.awaitMachineGone()
		require.True(t, ready())
	})
}

func TestNotReady_FailureIsNeitherShownNorRetried(t *testing.T) {
	for name, answer := range map[string]sim.Answer{"is refused": {Refuse: apierrors.NewBadRequest("denied")}, "hangs": {Delay: time.Minute}} {
		requests := map[string]string{"the read " + name: "get Node", "the write " + name: "patch Pod/status"}
		eachLent(t, "", requests, func(t *testing.T, d hostFixture, request string) {
			ready := d.serveFromDaemonPod()
			d.patch(d.w.Management, d.Machine().DeepCopy(), `{"metadata":{"annotations":{"pre-terminate.delete.hook.machine.cluster.x-k8s.io/wait":""}}}`)
			d.Start(sim.Program)
			d.await("the Node is gone", d.nodeGone)
			attempts := 0
			d.w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() != request {
					return sim.Answer{}
				}
				attempts++
				return answer
			})
			d.w.Always("the status has no error", 30*time.Second, func() bool {
				return d.Condition(v1beta1.ConditionReady).Reason == v1beta1.ReasonEmergencyRemove
			})
			require.Equal(t, 1, attempts)
			require.True(t, ready())
		})
	}
}
