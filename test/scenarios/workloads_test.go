package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/test/sim"
)

// runJobPod starts a pod of a Job on a host, and returns a function that reads it.
func runJobPod(t *testing.T, w *sim.World, h *sim.Host, name string, volumes ...corev1.Volume) func() *corev1.Pod {
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: h.Name, Volumes: volumes}, ObjectMeta: metav1.ObjectMeta{
		Namespace: sim.PodNamespace, Name: name, Finalizers: []string{"batch.kubernetes.io/job-tracking"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: name, UID: "job", Controller: new(true)}},
	}}
	require.NoError(t, w.Child.Create(t.Context(), pod))
	w.Pass(15 * time.Second)
	return func() *corev1.Pod {
		require.NoError(t, w.Child.Get(t.Context(), client.ObjectKeyFromObject(pod), pod))
		return pod
	}
}

var claimedDisk = corev1.Volume{VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "disk"}}}

func disruptionOf(pod *corev1.Pod) drain.Disruption {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return drain.Disruption(c.Reason)
		}
	}
	return ""
}

func onlyAtNoon(sm *v1alpha1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"12"} }

func answerTo(w *sim.World, request string, answer sim.Answer) (stop func()) {
	return w.Intercept(func(r sim.Request) sim.Answer {
		if r.String() == request {
			return answer
		}
		return sim.Answer{}
	})
}

var waysToLeave = map[drain.Disruption]func(*sim.World, *sim.Host){
	drain.Reclaimed: func(_ *sim.World, h *sim.Host) { h.Start(sim.Program) },
	drain.KillSwitch: func(_ *sim.World, h *sim.Host) {
		h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.KillSwitch = true })
	},
	drain.ScheduleEnded: func(w *sim.World, h *sim.Host) { // the drain times out
		answerTo(w, "create Pod/eviction", sim.Answer{Refuse: apierrors.NewTooManyRequests("budget", 0)})
		h.Edit(onlyAtNoon)
	},
}

func TestJobPod_IsMarkedBeforeItEnds(t *testing.T) {
	for reason, leave := range waysToLeave {
		sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
			h := w.Lent("ws-1")
			pod := runJobPod(t, w, h, "job")
			w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() == "patch Pod/status" && !strings.Contains(string(r.Patch), string(pod().UID)) {
					t.Error("a pod without a Job costs a request")
				}
				return sim.Answer{}
			})
			leave(w, h)
			w.Await("the pod ends", 11*time.Minute, func() bool { return pod().DeletionTimestamp != nil || h.Containers() == 0 })
			require.Equal(t, reason, disruptionOf(pod()))
		})
	}
}

// The clean-up stops the kubelet before it can report the end of its pods.
func TestJobPod_GetsFinalPhaseWithoutKubelet(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		running, done := runJobPod(t, w, h, "running"), runJobPod(t, w, h, "done")
		require.NoError(t, w.Child.Status().Patch(t.Context(), done(), client.RawPatch(types.MergePatchType, []byte(`{"status":{"phase":"Succeeded"}}`))))
		h.Start(sim.Program)
		h.AwaitPhase(v1alpha1.PhaseDisabled, 11*time.Second)
		require.Equal(t, corev1.PodFailed, running().Status.Phase)
		require.Equal(t, corev1.PodSucceeded, done().Status.Phase)
	})
}

func TestReclaim_ShortensGracePeriodOfEvictedPod(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		pod := runJobPod(t, w, h, "job")
		require.NoError(t, w.Child.Delete(t.Context(), pod(), client.GracePeriodSeconds(3600)))
		h.Start(sim.Program)
		w.Await("the pod has one second", time.Second, func() bool { return *pod().DeletionGracePeriodSeconds == 1 })
	})
}

func TestJobPod_ConditionDoesNotDelayOwner(t *testing.T) {
	for _, answer := range []sim.Answer{{Delay: time.Minute}, {Refuse: apierrors.NewBadRequest("denied")}} {
		sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
			h := w.Lent("ws-1")
			pod := runJobPod(t, w, h, "job")
			answerTo(w, "patch Pod/status", answer)
			h.Start(sim.Program)
			w.Await("the Node is gone", 100*time.Millisecond, func() bool { return h.Node() == nil })
			w.Await("the pod has ended", time.Second, func() bool { return h.Containers() == 0 && pod().DeletionTimestamp != nil })
			h.AwaitPhase(v1alpha1.PhaseDisabled, time.Minute)
		})
	}
}

func TestVolume_IsUnmountedBeforeNodeIsDeleted(t *testing.T) {
	for _, leave := range waysToLeave {
		for phase := range 3 { // of the kubelet's reports
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				h := w.Lent("ws-1")
				runJobPod(t, w, h, "writer", claimedDisk)
				w.Pass(time.Duration(phase) * 3 * time.Second)
				require.True(t, drain.UsesVolumes(h.Node()))
				leave(w, h)
				w.Await("the volume is free", 11*time.Minute, func() bool { return !drain.UsesVolumes(h.Node()) })
				require.NotNil(t, h.Node())
				w.Await("the Machine is deleted", time.Second, func() bool { return h.Machine().GetDeletionTimestamp() != nil })
				require.Less(t, h.Beside(), 4*time.Second)
			})
		}
	}
}

func TestVolume_ThatStaysMountedDelaysRemovalFor15Seconds(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		h.EditNode(func(n *corev1.Node) { n.Status.VolumesInUse = []corev1.UniqueVolumeName{"of-a-daemon"} })
		h.Start(sim.Program)
		require.Greater(t, w.Await("the Node is gone", 16*time.Second, func() bool { return h.Node() == nil }), 15*time.Second)
	})
}

func TestOfficeOutage_DetachesNoVolume(t *testing.T) {
	for name, edit := range map[string]sim.Edit{
		"the schedule is open": func(*v1alpha1.ScheduledMachine) {},
		"the schedule closes":  onlyAtNoon,
		"kill switch":          func(sm *v1alpha1.ScheduledMachine) { sm.Spec.KillSwitch = true },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				w.Allow(sim.RuleCleanBoot) // pods run on without a network
				h, plain := w.Lent("ws-1"), w.Lent("ws-2")
				writer, job := runJobPod(t, w, h, "writer", claimedDisk), runJobPod(t, w, h, "job")
				h.Break(sim.NoNetwork)
				plain.Break(sim.NoNetwork)
				h.Edit(edit)
				kept := func() bool { return !drain.IsOutOfService(h.Node()) && writer().Status.Phase == corev1.PodRunning }
				w.Always("a short outage releases nothing", 10*time.Minute, func() bool { return kept() && !drain.IsOutOfService(plain.Node()) })
				w.Always("the writer keeps its volume", time.Minute, kept)
				require.True(t, drain.IsOutOfService(plain.Node()))
				require.True(t, h.Node().Spec.Unschedulable)
				require.Equal(t, corev1.PodFailed, job().Status.Phase, "a pod without volumes moves on")
				require.Equal(t, drain.HostSilent, disruptionOf(job()))
				w.Always("the writer keeps its volume", time.Hour, kept)

				h.Repair(sim.NoNetwork)
				plain.Repair(sim.NoNetwork)
				w.Await("the volume is free", time.Minute, func() bool { return !drain.UsesVolumes(h.Node()) })
				require.NotNil(t, h.Node())
				plain.AwaitLent(2 * time.Minute)
				w.Await("the machine is lent or clean", 2*time.Minute, func() bool { return h.Schedulable() || h.Clean() })
				require.Equal(t, 2, h.Joins()+plain.Joins())
			})
		})
	}
}

func TestSilentHost_ReleasesVolumesWhenKnownToBeOff(t *testing.T) {
	sim.Run(t, sim.Options{Flags: sim.Flags{AssumeHostOffAfter: 20 * time.Minute}}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		tainted := func() bool { return drain.IsOutOfService(h.Node()) }
		runJobPod(t, w, h, "first", claimedDisk)
		h.PowerOff()
		w.Pass(15 * time.Minute)
		_, value, _ := strings.Cut(h.Condition(v1alpha1.ConditionHostAway).Message, v1alpha1.HostOffAnnotation+"=")
		h.Edit(func(sm *v1alpha1.ScheduledMachine) {
			metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1alpha1.HostOffAnnotation, strings.Fields(value)[0])
		})
		w.Await("the confirmation releases the volume", 5*time.Second, tainted)

		h.PowerOn()
		h.AwaitLent(5 * time.Minute)
		runJobPod(t, w, h, "second", claimedDisk)
		h.Sleep()
		require.Greater(t, w.Await("the flag releases the volume", 26*time.Minute, tainted), 20*time.Minute, "the confirmation was for the last outage")
	})
}

func TestOwnCleanUp_PodsEndWithinFourSeconds(t *testing.T) {
	for version, nodeGone := range map[string]time.Duration{"v1.34.3": 4 * time.Second, "v1.37.0": 100 * time.Millisecond} {
		sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
			h := w.Lent("ws-1", func(sm *v1alpha1.ScheduledMachine) {
				sm.Spec.BootstrapSpec.Spec.Raw = fmt.Appendf(nil, `{"version":"%s+k0s.0"}`, version)
				sm.Spec.InfrastructureSpec.Spec.Raw = []byte(`{"address":"ws-1","customCleanUpCommands":["k0s stop","k0s reset"]}`)
			})
			h.Start(sim.Program)
			w.Await("the Node is gone", nodeGone, func() bool { return h.Node() == nil })
			w.Await("the host is clean", time.Minute, h.Clean)
			require.Less(t, h.Beside(), 4*time.Second, version)
		})
	}
}

func TestScheduleEnd_CordonsBeforeGracePeriod(t *testing.T) {
	for _, late := range []bool{false, true} {
		sim.Run(t, sim.Options{Flags: sim.Flags{LateCordon: late}}, func(_ *testing.T, w *sim.World) {
			h := w.Lent("ws-1")
			h.Edit(onlyAtNoon)
			w.Pass(time.Second)
			w.Always("pods run on", 4*time.Minute, func() bool { return h.Schedulable() == late && h.Containers() == h.Capacity })
			h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"0-23"} })
			h.AwaitLent(time.Second)
		})
	}
}
