package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/test/sim"
)

// runDaemonPod starts a pod of a DaemonSet on the host. exists reports whether the API server has it.
func (d hostFixture) runDaemonPod() (exists func() bool) {
	pod := &corev1.Pod{Spec: toleratingAll(),
		Namespace: sim.PodNamespace, Name: "daemon",
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "web", UID: "web", Controller: new(true)}},
	}
	pod.Spec.NodeName = d.Node().Name
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), pod))
	d.w.Pass(5 * time.Second)
	return func() bool {
		return d.w.Child.Get(d.t.Context(), client.ObjectKeyFromObject(pod), &corev1.Pod{}) == nil
	}
}

func (d hostFixture) awaitMachineGone() {
	d.t.Helper()
	d.w.Await("the Machine is gone", 30*time.Minute, func() bool { return d.Machine() == nil })
}

func (d hostFixture) deleteMachine() {
	require.NoError(d.t, d.w.Management.Delete(d.t.Context(), d.Machine().DeepCopy()))
}

func TestDeadPods_AreDeletedWithTheirMachine(t *testing.T) {
	departures := map[string]func(hostFixture){
		"closing time": func(d hostFixture) { d.spec(specClosed) },
		"reclaim":      func(d hostFixture) { d.Start(sim.Program) },
		"kill switch":  func(d hostFixture) { d.spec(specKill) },
		"repair":       func(d hostFixture) { d.Break(sim.AgentDead) },
		"deletion":     hostFixture.delete,
		"abandoned host": func(d hostFixture) {
			d.Move("ws-9")
			d.spec(specClosed)
			d.annotate(d.SM(), v1beta1.AbandonAnnotation, `"`+string(d.Machine().GetUID())+`"`)
		},
	}
	for name, spec := range map[string]string{"named after the Machine": "", "named after the host": specHostname} {
		t.Run(name, func(t *testing.T) {
			eachLent(t, spec, departures, func(_ *testing.T, d hostFixture, leave func(hostFixture)) {
				exists := d.runDaemonPod()
				leave(d)
				d.awaitMachineGone()
				d.w.Await("the pod is gone", time.Second, func() bool { return !exists() })
			})
		})
	}
}

func TestDeadPods_AreDeletedAfterUseSystemHostnameWasRemoved(t *testing.T) {
	withLent(t, specHostname, func(t *testing.T, d hostFixture) {
		d.spec(specClosed + "," + specNoGrace + `,"bootstrapSpec":{"spec":{"useSystemHostname":null}}`)
		d.awaitOut(v1beta1.PhaseInactive)
		d.spec(specOpen)
		d.AwaitLent(5 * time.Minute)
		require.NotEqual(t, d.Node().Name, d.SM().Status.LastHost.NodeName)
		exists := d.runDaemonPod()
		d.spec(specClosed)
		d.awaitMachineGone()
		d.w.Await("the pod is gone", time.Second, func() bool { return !exists() })
	})
}

func TestDeadPods_AreLeftToKubernetes(t *testing.T) {
	eachLent(t, "", map[string]func(hostFixture){
		"the Cluster is paused":            func(d hostFixture) { d.pauseCluster(true) },
		"a new Node has the same name":     func(d hostFixture) { d.register(&corev1.Node{}) },
		"the child cluster is unreachable": func(d hostFixture) { d.w.ChildDown() },
	}, func(_ *testing.T, d hostFixture, change func(hostFixture)) {
		exists := d.runDaemonPod()
		d.spec(specClosed + "," + specNoGrace)
		d.w.Lag("Machine", 20*time.Millisecond) // so that the controller sees the change first
		d.awaitMachineGone()
		change(d)
		d.w.Always("the pod stays", 100*time.Millisecond, exists)
	})
}

func TestDeadPods_JobKeepsTheReasonOfTheDrain(t *testing.T) {
	withLent(t, specNoGrace, func(t *testing.T, d hostFixture) {
		pod := d.runJobPod("job")
		d.patch(d.w.Child, pod(), `{"metadata":{"labels":{"cluster.x-k8s.io/drain":"skip"}}}`)
		d.spec(specClosed)
		d.awaitMachineGone()
		d.w.Pass(time.Second)
		require.NotNil(t, pod().DeletionTimestamp)
		require.Equal(t, corev1.PodFailed, pod().Status.Phase)
		require.Equal(t, drain.ScheduleEnded, disruptionOf(pod()))
	})
}

func TestDeadPods_FailureIsNeitherShownNorRetried(t *testing.T) {
	for name, answer := range map[string]sim.Answer{"is refused": {Refuse: apierrors.NewBadRequest("denied")}, "hangs": {Delay: time.Minute}} {
		requests := map[string]string{"the list " + name: "list Pod", "the read " + name: "get Node", "the delete " + name: "delete Pod"}
		eachLent(t, "", requests, func(t *testing.T, d hostFixture, request string) {
			d.runDaemonPod()
			d.deleteMachine()
			d.awaitMachineGone()
			attempts := map[string]int{}
			d.w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() != request {
					return sim.Answer{}
				}
				attempts[r.Key.Name]++
				return answer
			})
			d.w.Await("the next Machine exists", 4*time.Second, func() bool { return d.Machine() != nil })
			d.w.Always("the status has no error", 3*time.Second, func() bool {
				return d.Phase() != v1beta1.PhaseError && d.Condition(v1beta1.ConditionReady).Reason != v1beta1.ReasonAPIError
			})
			require.NotEmpty(t, attempts)
			for name, count := range attempts {
				require.Equal(t, 1, count, name)
			}
		})
	}
}

func TestDeadPods_CostNoRequestOnceTheMachineIsOut(t *testing.T) {
	eachLent(t, specNoGrace, map[string]string{"closed": specClosed, "kill switch": specKill}, func(t *testing.T, d hostFixture, spec string) {
		d.spec(spec)
		d.awaitMachineGone()
		d.w.Pass(5 * time.Second)
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.Kind.Kind == "Pod" || r.Kind.Kind == "Node" {
				t.Error("unexpected request:", r)
			}
			return sim.Answer{}
		})
		d.w.Pass(10 * time.Minute)
		d.w.StartController(sim.Flags{})
		d.w.Pass(10 * time.Minute)
	})
}

func TestDeadPods_AreListedOnceWhileTheNextJoinFails(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.answer("create Machine", webhookFails)
		d.deleteMachine()
		d.awaitMachineGone()
		lists := 0
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.String() == "list Pod" {
				lists++
			}
			return sim.Answer{}
		})
		d.w.Pass(10 * time.Minute)
		require.Equal(t, 1, lists)
	})
}

func TestDeadPods_CostAReclaimNoRequestBeforeItsNodeIsDeleted(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.runDaemonPod()
		var requests []string
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.Child && (r.Verb == "list" || r.Key.Name == "daemon") {
				requests = append(requests, r.String())
			}
			return sim.Answer{}
		})
		d.Start(sim.Program)
		d.await("the Node is gone", d.nodeGone)
		require.Equal(t, []string{"list Pod"}, requests, "only the list of the emergency removal")
	})
}
