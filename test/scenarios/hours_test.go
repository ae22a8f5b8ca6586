package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/test/sim"
)

func (d hostFixture) isEmpty() bool { return d.Containers() == 0 && !d.Schedulable() }

func TestDrainTimeout_EndsPodsWithoutTheCleanUp(t *testing.T) {
	for name, prevent := range map[string]func(hostFixture){
		"no SSH":                     func(d hostFixture) { d.Move("ws-9") },
		"the Machine's DELETE fails": func(d hostFixture) { d.forbid("delete Machine") },
		"a deletion hook": func(d hostFixture) {
			d.annotate(d.Machine(), "pre-terminate.delete.hook.machine.cluster.x-k8s.io/backup", `""`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachLent(t, "", map[string]func(hostFixture){
				"a budget": hostFixture.blockEvictions,
				"an outage": func(d hostFixture) {
					d.w.ChildDown()
					d.w.At(time.Now().Add(630*time.Second), d.w.ChildUp)
				},
			}, func(t *testing.T, d hostFixture, block func(hostFixture)) {
				prevent(d)
				block(d)
				d.spec(specClosed)
				d.w.Always("the pods run until the timeout", 10*time.Minute, func() bool { return d.Containers() == d.Capacity })
				d.await("the pods end", d.isEmpty)
				d.w.Always("no pod returns", time.Hour, d.isEmpty)
				require.True(t, d.Armed() || d.machineDeleted())
			})
		})
	}
}

func TestDrainTimeout_LeavesWhatADrainLeaves(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		for _, meta := range []metav1.ObjectMeta{
			{Name: "daemon", OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "d", UID: "d", Controller: new(true)}}},
			{Name: "mirror", Annotations: map[string]string{corev1.MirrorPodAnnotationKey: "x"}},
			{Name: "skipped", Labels: map[string]string{"cluster.x-k8s.io/drain": "skip"}},
			{Name: "awaited", Labels: map[string]string{"cluster.x-k8s.io/drain": "wait-completed"}},
		} {
			meta.Namespace = sim.PodNamespace
			require.NoError(t, d.w.Child.Create(t.Context(), &corev1.Pod{ObjectMeta: meta, Spec: corev1.PodSpec{NodeName: d.Name}}))
		}
		d.Move("ws-9")
		d.spec(specClosed)
		d.w.Pass(time.Hour)
		var names []string
		for _, pod := range d.Pods() {
			names = append(names, pod.Name)
		}
		require.Equal(t, []string{"daemon", "mirror", "skipped"}, names)
	})
}

func TestDrainTimeout_OfZeroDeletesNoPod(t *testing.T) {
	withLent(t, `"nodeDrainTimeout":"0s"`, func(t *testing.T, d hostFixture) {
		d.Move("ws-9")
		d.beginDrain()
		d.w.ChildDown()
		d.w.Pass(20 * time.Minute)
		d.w.ChildUp()
		d.w.Pass(time.Hour)
		require.Equal(t, d.Capacity, d.Containers())
	})
}

func TestHostWithoutSSH_IsReportedWhileItsKubeletReports(t *testing.T) {
	eachLent(t, specNoGrace, map[string]string{"closed": specClosed, "disabled": specDisabled, "kill switch": specKill}, func(t *testing.T, d hostFixture, leave string) {
		d.Move("ws-9")
		d.spec(leave)
		d.monitor().awaitAlert(30 * time.Minute)
		require.Equal(t, v1beta1.ReasonHostAway, blocked(d.Host))
		require.Contains(t, status.NeedsPerson(&d.SM().Status, time.Now()).Message, "its kubelet reports")
		before := d.SM().ResourceVersion
		d.w.Pass(10 * time.Minute)
		require.Equal(t, before, d.SM().ResourceVersion)

		d.Sleep()
		d.w.Pass(2 * time.Minute)
		d.monitor().staysQuiet(time.Hour)
		d.Move(d.Name)
		d.PowerOn()
		d.monitor().staysQuiet(5 * time.Minute)
		require.True(t, d.Clean())
	})
}

func TestHostWithoutSSH_IsAbandonedAsItsMessageSays(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds: not run with -short")
	}
	withLent(t, specNoGrace, func(t *testing.T, d hostFixture) {
		d.Move("ws-9")
		d.spec(specDisabled)
		d.awaitCondition("HostAway=True/HostAway", "or for 7 days. That time can start again if its Node is Ready")
		d.w.Pass(time.Hour)
		d.spec(specOpen)
		d.AwaitLent(time.Minute)
		d.PowerOff()
		d.spec(specDisabled)
		require.GreaterOrEqual(t, d.w.Await("it is abandoned", hostprobe.AbandonDelay+5*time.Minute, d.machineDeleted), hostprobe.AbandonDelay)
	})
}

func TestHostThatIsOff_IsNotReportedAtAnyMomentOfAShutdown(t *testing.T) {
	for name, stop := range map[string]func(hostFixture){"off": hostFixture.PowerOff, "asleep": hostFixture.Sleep} {
		t.Run(name, func(t *testing.T) {
			for moment := time.Duration(0); moment < 2*time.Minute; moment += 17 * time.Second {
				withLent(t, `"gracefulShutdownTimeout":"1m","nodeDrainTimeout":"1m"`, func(_ *testing.T, d hostFixture) {
					d.blockEvictions()
					d.spec(specClosed)
					d.w.At(time.Now().Add(moment), func() { stop(d) })
					d.w.At(time.Now().Add(30*time.Minute), d.PowerOn)
					d.monitor().staysQuiet(45 * time.Minute)
					d.awaitOut(v1beta1.PhaseInactive)
				})
			}
		})
	}
}

func TestKillSwitch_DoesNotReportAHostThatWakesBetweenProbes(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.Move("ws-9")
		d.spec(specKill)
		for range 30 {
			d.Sleep()
			d.w.At(time.Now().Add(50*time.Second), d.PowerOn)
			d.w.Always("it is not reported", 62*time.Second, func() bool { return blocked(d.Host) == "" })
		}
	})
}

var specsToLeave = map[string]string{"closed": specClosed, "no drain timeout": specClosed + `,"nodeDrainTimeout":"0s"`, "kill switch": specKill}

func TestHostWithoutSSH_StaysReportedWithoutTheChildCluster(t *testing.T) {
	eachLent(t, specNoGrace, specsToLeave, func(t *testing.T, d hostFixture, leave string) {
		d.Move("ws-9")
		d.spec(leave)
		d.w.Pass(20 * time.Minute)
		reported := func() bool { return blocked(d.Host) == v1beta1.ReasonHostAway }
		d.w.StartController(sim.Flags{})
		d.w.Always("it is reported after a restart", 2*time.Minute, reported)
		d.w.ChildDown()
		d.w.At(time.Now().Add(45*time.Second), d.w.ChildUp)
		d.w.Always("it is reported during a short outage", 3*time.Minute, reported)
		d.w.ChildDown()
		d.w.At(time.Now().Add(3*time.Minute), d.w.ChildUp)
		d.w.Always("it or the outage is reported", 6*time.Minute, func() bool { return blocked(d.Host) != "" })

		d.Sleep()
		d.w.StartController(sim.Flags{})
		d.w.Pass(2 * time.Minute)
		require.Empty(t, blocked(d.Host))
	})
}

func TestHostThatFallsAsleepBeforeAnOutage_IsNotReported(t *testing.T) {
	eachLent(t, specNoGrace, specsToLeave, func(_ *testing.T, d hostFixture, leave string) {
		d.w.Pass(5 * time.Minute)
		d.Move("ws-9")
		d.spec(leave)
		d.awaitCondition("AwaitingProgress=True/HostAway", "its kubelet reports")
		d.Sleep()
		d.w.ChildDown()
		d.w.At(time.Now().Add(15*time.Minute), d.w.ChildUp)
		for range 8 {
			d.w.Always("the host is not reported", 4*time.Minute, func() bool { return blocked(d.Host) != v1beta1.ReasonHostAway })
			d.w.StartController(sim.Flags{})
		}
	})
}

func TestKillSwitch_EndsTheReportAboutSSHInALongOutage(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.Move("ws-9")
		d.spec(specKill)
		d.w.Await("it is reported", 20*time.Minute, func() bool { return blocked(d.Host) != "" })
		d.Sleep()
		d.w.ChildDown()
		d.w.Pass(7 * time.Minute)
		require.Empty(t, blocked(d.Host))
	})
}
