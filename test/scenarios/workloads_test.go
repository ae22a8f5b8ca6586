package scenarios

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/test/sim"
)

// runJobPod starts a pod of a Job on a host, and returns a function that reads it.
func (d hostFixture) runJobPod(name string, volumes ...corev1.Volume) func() *corev1.Pod {
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: d.Name, Volumes: volumes},
		Namespace: sim.PodNamespace, Name: name, Finalizers: []string{"batch.kubernetes.io/job-tracking"},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: name, UID: "job", Controller: new(true)}},
	}
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), pod))
	d.w.Pass(15 * time.Second)
	return func() *corev1.Pod {
		require.NoError(d.t, d.w.Child.Get(d.t.Context(), client.ObjectKeyFromObject(pod), pod))
		return pod
	}
}

var claimedDisk = corev1.Volume{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "disk"}}

func disruptionOf(pod *corev1.Pod) drain.Disruption {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return drain.Disruption(c.Reason)
		}
	}
	return ""
}

func onlyAtNoon(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"12"} }

var waysToLeave = map[drain.Disruption]func(hostFixture){
	drain.Reclaimed:  func(d hostFixture) { d.Start(sim.Program) },
	drain.KillSwitch: func(d hostFixture) { d.spec(specKill) },
	drain.ScheduleEnded: func(d hostFixture) { // the drain times out
		d.answer("create Pod/eviction", sim.Answer{Refuse: apierrors.NewTooManyRequests("budget", 0)})
		d.spec(specClosed + `,"nodeDrainTimeout":"1m"`)
	},
}

func TestJobPod_IsMarkedBeforeItEnds(t *testing.T) {
	for reason, leave := range waysToLeave {
		withLent(t, "", func(t *testing.T, d hostFixture) {
			pod := d.runJobPod("job")
			d.w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() == "patch Pod/status" && !strings.Contains(string(r.Patch), string(pod().UID)) {
					t.Error("a pod without a Job costs a request")
				}
				return sim.Answer{}
			})
			leave(d)
			d.w.Await("the pod ends", 11*time.Minute, func() bool { return pod().DeletionTimestamp != nil || d.Containers() == 0 })
			require.Equal(t, reason, disruptionOf(pod()))
		})
	}
}

// The clean-up stops the kubelet before it can report the end of its pods.
func TestJobPod_GetsFinalPhaseWithoutKubelet(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		running, done := d.runJobPod("running"), d.runJobPod("done")
		require.NoError(t, d.w.Child.Status().Patch(t.Context(), done(), client.RawPatch(types.MergePatchType, []byte(`{"status":{"phase":"Succeeded"}}`))))
		d.Start(sim.Program)
		d.AwaitPhase(v1beta1.PhaseDisabled, 11*time.Second)
		require.Equal(t, corev1.PodFailed, running().Status.Phase)
		require.Equal(t, corev1.PodSucceeded, done().Status.Phase)
	})
}

func TestReclaim_ShortensGracePeriodOfEvictedPod(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		pod := d.runJobPod("job")
		require.NoError(t, d.w.Child.Delete(t.Context(), pod(), client.GracePeriodSeconds(3600)))
		d.Start(sim.Program)
		d.w.Await("the pod has one second", time.Second, func() bool { return *pod().DeletionGracePeriodSeconds == 1 })
	})
}

func TestJobPod_ConditionDoesNotDelayOwner(t *testing.T) {
	for _, answer := range []sim.Answer{{Delay: time.Minute}, {Refuse: apierrors.NewBadRequest("denied")}} {
		withLent(t, "", func(_ *testing.T, d hostFixture) {
			pod := d.runJobPod("job")
			d.answer("patch Pod/status", answer)
			d.Start(sim.Program)
			d.w.Await("the Node is gone", 100*time.Millisecond, d.nodeGone)
			d.w.Await("the pod has ended", time.Second, func() bool { return d.Containers() == 0 && pod().DeletionTimestamp != nil })
			d.AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
		})
	}
}

func TestJobPod_IsMarkedBeforeNodeIsDeleted(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		pod := d.runJobPod("job")
		d.answer("patch Pod/status", sim.Answer{Delay: 40 * time.Millisecond})
		d.Start(sim.Program)
		d.w.Await("the Node is gone", 100*time.Millisecond, d.nodeGone)
		require.Equal(t, drain.Reclaimed, disruptionOf(pod()))
	})
}

func TestVolume_IsUnmountedBeforeNodeIsDeleted(t *testing.T) {
	for _, leave := range waysToLeave {
		for phase := range 3 { // of the kubelet's reports
			withLent(t, "", func(t *testing.T, d hostFixture) {
				d.runJobPod("writer", claimedDisk)
				d.w.Pass(time.Duration(phase) * 3 * time.Second)
				require.True(t, childcluster.NodeOf(d.Node()).UsesVolumes())
				leave(d)
				d.w.Await("the volume is free", 11*time.Minute, func() bool { return !childcluster.NodeOf(d.Node()).UsesVolumes() })
				require.NotNil(t, d.Node())
				d.w.Await("the Machine is deleted", time.Second, func() bool { return d.Machine().GetDeletionTimestamp() != nil })
				require.Less(t, d.Beside(), 4*time.Second)
			})
		}
	}
}

func TestVolume_ThatStaysMountedDelaysRemovalFor15Seconds(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.EditNode(func(n *corev1.Node) { n.Status.VolumesInUse = []corev1.UniqueVolumeName{"of-a-daemon"} })
		d.Start(sim.Program)
		require.Greater(t, d.w.Await("the Node is gone", 16*time.Second, d.nodeGone), 15*time.Second)
	})
}

func TestOfficeOutage_DetachesNoVolume(t *testing.T) {
	specs := map[string]string{"the schedule is open": "", "the schedule closes": specClosed, "kill switch": specKill}
	eachLent(t, "", specs, func(t *testing.T, d hostFixture, spec string) {
		plain := d.w.Lent("ws-2")
		writer, job := d.runJobPod("writer", claimedDisk), d.runJobPod("job")
		d.Break(sim.NoNetwork)
		plain.Break(sim.NoNetwork)
		d.spec(spec)
		kept := func() bool {
			return !childcluster.NodeOf(d.Node()).OutOfService && writer().Status.Phase == corev1.PodRunning
		}
		d.w.Always("a short outage releases nothing", 10*time.Minute, func() bool { return kept() && !childcluster.NodeOf(plain.Node()).OutOfService })
		d.w.Always("the writer keeps its volume", time.Minute, kept)
		require.True(t, childcluster.NodeOf(plain.Node()).OutOfService)
		require.True(t, d.Node().Spec.Unschedulable)
		require.Equal(t, corev1.PodFailed, job().Status.Phase, "a pod without volumes moves on")
		require.Equal(t, drain.HostSilent, disruptionOf(job()))
		d.w.Always("the writer keeps its volume", time.Hour, kept)

		d.Repair(sim.NoNetwork)
		plain.Repair(sim.NoNetwork)
		d.await("the volume is free", func() bool { return !childcluster.NodeOf(d.Node()).UsesVolumes() })
		require.NotNil(t, d.Node())
		plain.AwaitLent(2 * time.Minute)
		d.w.Await("the machine is lent or clean", 2*time.Minute, func() bool { return d.Schedulable() || d.Clean() })
		require.Equal(t, 2, d.Joins()+plain.Joins())
	})
}

func TestSilentHost_ReleasesVolumesWhenKnownToBeOff(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.StartController(sim.Flags{AssumeHostOffAfter: 20 * time.Minute})
		d.w.Lent(d.Name)
		tainted := func() bool { return childcluster.NodeOf(d.Node()).OutOfService }
		d.runJobPod("first", claimedDisk)
		d.PowerOff()
		d.w.Pass(15 * time.Minute)
		_, value, _ := strings.Cut(d.Condition(v1beta1.ConditionHostAway).Message, v1beta1.HostOffAnnotation+"=")
		d.annotate(d.SM(), v1beta1.HostOffAnnotation, strconv.Quote(strings.Fields(value)[0]))
		d.w.Await("the confirmation releases the volume", 5*time.Second, tainted)

		d.PowerOn()
		d.AwaitLent(5 * time.Minute)
		d.runJobPod("second", claimedDisk)
		d.Sleep()
		require.Greater(t, d.w.Await("the flag releases the volume", 26*time.Minute, tainted), 20*time.Minute, "the confirmation was for the last outage")
	})
}

func TestOwnCleanUp_PodsEndWithinFourSeconds(t *testing.T) {
	for version, nodeGone := range map[string]time.Duration{"v1.34.3": 4 * time.Second, "v1.37.0": 100 * time.Millisecond} {
		withDesk(t, func(t *testing.T, d hostFixture) {
			d.w.Lent(d.Name, func(sm *v1beta1.ScheduledMachine) {
				sm.Spec.BootstrapSpec.Spec.Raw = fmt.Appendf(nil, `{"version":"%s+k0s.0"}`, version)
				sm.Spec.InfrastructureSpec.Spec.Raw = []byte(`{"address":"ws-1","customCleanUpCommands":["k0s stop","k0s reset"]}`)
			})
			d.Start(sim.Program)
			d.w.Await("the Node is gone", nodeGone, d.nodeGone)
			d.await("the host is clean", d.Clean)
			require.Less(t, d.Beside(), 4*time.Second, version)
		})
	}
}

func TestScheduleEnd_CordonsBeforeGracePeriod(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.w.Lent(d.Name)
		d.Edit(onlyAtNoon)
		d.w.Pass(time.Second)
		d.w.Always("pods run on", 4*time.Minute, func() bool { return !d.Schedulable() && d.Containers() == d.Capacity })
		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"0-23"} })
		d.AwaitLent(time.Second)
	})
}

func TestVolume_IsUnmountedDespiteRestartOfController(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.Start(sim.Program)
		d.w.Pass(500 * time.Millisecond)
		d.w.StartController(sim.Flags{})
		d.w.Await("the Machine is deleted", 15*time.Second, func() bool { return d.Machine().GetDeletionTimestamp() != nil })
		require.False(t, childcluster.NodeOf(d.Node()).UsesVolumes())
	})
}

// runWriterAfterBackup lends the machine after a backup, and runs a pod with a volume on it.
func (d hostFixture) runWriterAfterBackup() (restore func()) {
	d.w.Lent("known")
	restore = d.w.BackUpManagement()
	d.w.Lent(d.Name)
	d.runJobPod("writer", claimedDisk)
	return restore
}

func TestVolume_IsUnmountedBeforeNodeWithoutMachineIsDeleted(t *testing.T) {
	for _, requested := range []bool{true, false} {
		withDesk(t, func(t *testing.T, d hostFixture) {
			d.w.Allow(sim.RuleRecord, sim.RuleOneEvent) // the backup lacks the ScheduledMachine
			restore := d.runWriterAfterBackup()
			restore()
			d.w.Pass(15 * time.Second)
			if requested {
				d.request()
				d.w.Await("the pods have ended", 4*time.Second, func() bool { return d.Containers() == 0 })
			}
			d.w.Await("the volume is free", 6*time.Minute, func() bool { return !childcluster.NodeOf(d.Node()).UsesVolumes() })
			require.NotNil(t, d.Node())
			require.True(t, d.Node().Spec.Unschedulable)
			d.w.Await("the Node is gone", 2*time.Second, d.nodeGone)
		})
	}
}

func TestKillSwitch_DuringFailoverMarksJobAndFreesVolume(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		pod := d.runJobPod("writer", claimedDisk)
		d.w.KillLeader()
		d.spec(specKill)
		d.await("the Machine is deleted", d.machineDeleted)
		require.False(t, childcluster.NodeOf(d.Node()).UsesVolumes())
		require.Equal(t, drain.KillSwitch, disruptionOf(pod()))
	})
}

func TestVolume_OfPodThatCannotBeDeletedDoesNotDelayOwner(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.forbid("delete Pod")
		d.Start(sim.Program)
		d.AwaitPhase(v1beta1.PhaseEmergencyRemove, time.Second)
		d.w.ChildDown()
		d.w.Await("the Machine is deleted when the outage is noticed", 14*time.Second, d.machineDeleted)
	})
}

func TestNodeWithoutMachine_IsUncordonedIfItGetsOne(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.w.ChildDown()
		d.w.Pass(12 * time.Second)
		d.spec(specKill)
		d.await("the Machine is gone", func() bool { return d.Machine() == nil })
		d.w.ChildUp()
		d.await("the Node is cordoned", func() bool { return d.Node().Spec.Unschedulable })
		d.spec(`"killSwitch":false`)
		d.AwaitLent(5 * time.Minute)
	})
}

func TestVolume_StaysWithSilentNodeWithoutMachine(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		restore := d.runWriterAfterBackup()
		d.Break(sim.NoNetwork)
		restore()
		d.w.Always("the writer keeps its volume", time.Hour, func() bool { return childcluster.NodeOf(d.Node()).UsesVolumes() })
		d.Repair(sim.NoNetwork)
		d.w.Await("the host is clean", 7*time.Minute, d.Clean)
	})
}

func TestReclaim_DeletesSilentNodeWithoutMachineDespiteVolume(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleRecord, sim.RuleOneEvent) // the backup lacks the ScheduledMachine
		restore := d.runWriterAfterBackup()
		d.Break(sim.NoNetwork)
		restore()
		d.w.Pass(10 * time.Minute)
		require.True(t, childcluster.NodeOf(d.Node()).Silent && childcluster.NodeOf(d.Node()).UsesVolumes())
		d.request()
		d.w.Await("the Node is gone", time.Second, d.nodeGone)
	})
}
