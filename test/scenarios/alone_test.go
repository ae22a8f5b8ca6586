package scenarios

import (
	"cmp"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

// forceDelete deletes the ScheduledMachine, and leaves its Machine.
func (d hostFixture) forceDelete() {
	d.w.StopController()
	d.patch(d.w.Management, d.SM(), `{"metadata":{"finalizers":null}}`)
	d.delete()
	d.w.StartController(sim.Flags{})
}

func (d hostFixture) staysLent(limit time.Duration) {
	d.t.Helper()
	d.w.Always(d.Name+" keeps its pods and its agent", limit, func() bool {
		return !d.machineDeleted() && d.Schedulable() && d.Containers() == d.Capacity && d.Armed()
	})
}

func TestMachineAlone_KeepsItsAgentAndIsDrainedAfterAnHour(t *testing.T) {
	for name, spec := range map[string]string{"named like the Machine": "", "with the host's name": specHostname} {
		t.Run(name, func(t *testing.T) {
			withLent(t, spec, func(t *testing.T, d hostFixture) {
				d.blockEvictions()
				d.forceDelete()
				d.staysLent(59 * time.Minute)
				require.NotEmpty(t, d.Events()[v1beta1.ReasonScheduledMachineGone])
				d.w.Pass(3 * time.Minute)
				require.True(t, d.Node().Spec.Unschedulable)
				require.Equal(t, d.Capacity, d.Containers(), "the PodDisruptionBudget counts")
				require.True(t, d.Armed())
				d.allowEvictions()
				d.awaitOut("")
			})
		})
	}
}

func TestMachineAlone_RequestIsHeard(t *testing.T) {
	for name, spec := range map[string]string{"named like the Machine": "", "with the host's name": specHostname} {
		t.Run(name, func(t *testing.T) {
			withLent(t, spec, func(_ *testing.T, d hostFixture) {
				d.forceDelete()
				d.w.Pass(time.Minute)
				d.Start(sim.Program)
				d.w.Await("Node and pods are gone", time.Second, func() bool { return d.nodeGone() && d.Containers() == 0 })
				d.awaitOut("")
			})
		})
	}
}

func TestMachineAlone_RequestIsHeardIfANewScheduledMachineCannotAdoptIt(t *testing.T) {
	eachLent(t, "", map[string]func(hostFixture){
		"it names another cluster": func(d hostFixture) {
			d.w.StopController()
			d.w.Add(d.Name, func(sm *v1beta1.ScheduledMachine) { sm.Spec.ClusterName = "other" })
			d.w.StartController(sim.Flags{})
		},
		"the bootstrap object is foreign": func(d hostFixture) {
			d.annotate(d.WorkerConfig(), v1beta1.OwnerUIDAnnotation, `"other"`)
			d.add("")
		},
	}, func(t *testing.T, d hostFixture, create func(hostFixture)) {
		d.w.Allow(sim.RuleOneEvent, sim.RuleRecord)
		d.forceDelete()
		create(d)
		d.awaitCondition("Stalled=True/NameTaken", "")
		d.staysLent(2 * time.Hour)
		d.Start(sim.Program)
		d.w.Await("Node and pods are gone", time.Second, func() bool { return d.nodeGone() && d.Containers() == 0 })
		d.await("the host is clean", d.Clean)
		require.False(t, d.machineDeleted())
	})
}

func TestMachineAlone_IsRemovedAtOnceIfAnotherComputerWouldJoin(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Refusal = hostscripts.StatusOnBattery
		d.add("").awaitCondition("Ready=False/HostRefuses", "")
		d.forceDelete()
		d.w.Always("the Machine stays", 11*time.Minute, func() bool { return !d.machineDeleted() })
		d.Break(sim.OtherHostKey)
		d.Refusal = 0
		d.w.Always("no k0s is installed", 30*time.Minute, d.Clean)
		require.Nil(t, d.Machine())
	})
}

func TestMachineAlone_WaitsWhileItIsPausedAndCanBeReclaimed(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.annotate(d.Machine(), "cluster.x-k8s.io/paused", `""`)
		d.forceDelete()
		d.staysLent(2 * time.Hour)
		require.NotContains(t, d.Events()[v1beta1.ReasonPaused][0], "ScheduledMachine")
		d.Start(sim.Program)
		d.await("the host is clean", d.Clean)
		require.False(t, d.machineDeleted())
	})
}

func TestMachineAlone_OtherMachinesStay(t *testing.T) {
	eachLent(t, specNoAgent, map[string]string{
		"without the annotation": `{"metadata":{"annotations":{"` + v1beta1.OwnerUIDAnnotation + `":null}}}`,
		"without the label":      `{"metadata":{"labels":{"` + v1beta1.ScheduledMachineLabel + `":null}}}`,
		"a copy of a Machine":    `{"metadata":{"labels":{"` + v1beta1.ScheduledMachineLabel + `":"ws-2"}}}`,
	}, func(_ *testing.T, permanent hostFixture, patch string) {
		lent := permanent.other("ws-2").add("")
		lent.AwaitLent(5 * time.Minute)
		permanent.forceDelete()
		permanent.patch(permanent.w.Management, permanent.Machine(), patch)
		lent.forceDelete()
		lent.w.Pass(time.Hour)
		lent.awaitOut("")
		permanent.staysIn()
	})
}

func TestMachineAlone_WaitsWhileItsClusterIsPaused(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":true}}`)
		d.forceDelete()
		d.staysLent(3 * time.Hour)
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":false}}`)
		d.awaitOut("")
	})
}

// Cluster API could not finish the deletion, so the host would be drained and never cleaned.
func TestMachineAlone_WaitsWhileItsClusterIsMissing(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		cluster := d.w.Cluster().DeepCopy()
		d.forceDelete()
		require.NoError(t, d.w.Management.Delete(t.Context(), cluster))
		d.staysLent(3 * time.Hour)
		cluster.SetResourceVersion("")
		require.NoError(t, d.w.Management.Create(t.Context(), cluster))
		d.awaitOut("")
	})
}

// The Machine is replaced during a reconcile, so that none finds its name unused.
func TestMachineAlone_RestoredMachineGetsItsOwnHour(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.blockEvictions()
		d.forceDelete()
		evicting := false
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.Subresource != "eviction" || evicting {
				return sim.Answer{}
			}
			evicting = true
			return sim.Answer{Delay: time.Second}
		})
		d.w.Await("the drain has begun", 61*time.Minute, func() bool { return evicting })
		d.recreate(d.WorkerConfig(), d.RemoteMachine(), d.Machine())
		d.w.Pass(time.Minute)
		d.allowEvictions()
		d.w.Always("the pods stay", 58*time.Minute, func() bool { return !d.machineDeleted() && d.Containers() == d.Capacity })
		d.w.Pass(2 * time.Minute)
		d.awaitOut("")
	})
}

func TestMachineAlone_IsAdoptedAfterASlowRestore(t *testing.T) {
	eachLent(t, "", map[string]time.Duration{"within the hour": 50 * time.Minute, "during the drain": 62 * time.Minute},
		func(t *testing.T, d hostFixture, delay time.Duration) {
			machine := d.Machine().GetUID()
			d.blockEvictions()
			d.forceDelete()
			d.w.Pass(delay)
			d.add("").AwaitLent(time.Minute)
			d.staysLent(2 * time.Hour)
			require.Equal(t, machine, d.Machine().GetUID())
		})
}

func TestMachineAlone_WaitsForASilentHostWithVolumes(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.forceDelete()
		d.PowerOff()
		d.w.Pass(2 * time.Hour)
		require.False(t, d.machineDeleted() || childcluster.NodeOf(d.Node()).OutOfService)

		command := regexp.MustCompile(`annotate --overwrite machine ws-1 (\S+)=(\S+)`).FindStringSubmatch(d.Events()[v1beta1.ReasonHostAway][0])
		d.annotate(d.Machine(), command[1], `"`+command[2]+`"`)
		d.await("the volume is released", func() bool { return childcluster.NodeOf(d.Node()).OutOfService })
		d.PowerOn()
		d.w.Pass(2 * time.Minute)
		d.awaitOut("")
	})
}

// blockCleanUp keeps the provider from cleaning the host, as a deleted SSH Secret does.
func (d hostFixture) blockCleanUp() {
	d.Break(sim.NoLogin)
	d.patch(d.w.Management, d.RemoteMachine(), `{"metadata":{"finalizers":["example.org/needs-the-secret"]}}`)
}

func TestStuckDeletion_DeletesTheNodeSoThatTheGuardCleansTheHost(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"the schedule closes": func(d hostFixture) { d.spec(specClosed) },
		"the Machine is deleted, with a volume": func(d hostFixture) {
			d.runJobPod("writer", claimedDisk)
			require.NoError(d.t, d.w.Management.Delete(d.t.Context(), d.Machine().DeepCopy()))
		},
	}, func(t *testing.T, d hostFixture, leave func(hostFixture)) {
		d.blockCleanUp()
		leave(d)
		var last *corev1.Node
		d.w.Await("the Node is gone", 4*time.Minute, func() bool {
			last = cmp.Or(d.Node(), last)
			return d.nodeGone()
		})
		require.Empty(t, last.Status.VolumesInUse)
		d.await("the host is clean", d.Clean)
		d.awaitCondition("ShuttingDown=True/InfrastructureStuck", "")
	})
}

func TestStuckDeletion_KeepsTheNodeDuringAPause(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(d hostFixture, paused bool){
		"of the Cluster": func(d hostFixture, paused bool) {
			d.patch(d.w.Management, d.w.Cluster(), fmt.Sprintf(`{"spec":{"paused":%t}}`, paused))
		},
		"of the ScheduledMachine": func(d hostFixture, paused bool) {
			d.annotate(d.SM(), "cluster.x-k8s.io/paused", map[bool]string{true: `""`, false: "null"}[paused])
		},
	}, func(_ *testing.T, d hostFixture, pause func(hostFixture, bool)) {
		d.blockCleanUp()
		d.spec(specClosed)
		d.await("the RemoteMachine is deleted", func() bool { return d.RemoteMachine().GetDeletionTimestamp() != nil })
		pause(d, true)
		d.w.Always("the Node stays", 30*time.Minute, func() bool { return !d.nodeGone() })
		pause(d, false)
		d.await("the Node is gone", d.nodeGone)
	})
}

func TestStuckDeletion_KeepsASilentNodeWithVolumes(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.blockCleanUp()
		d.Sleep()
		require.NoError(t, d.w.Management.Delete(t.Context(), d.Machine().DeepCopy()))
		d.w.Always("the Node keeps its volume", time.Hour, func() bool { return !d.nodeGone() && !childcluster.NodeOf(d.Node()).OutOfService })
		d.awaitCondition("ShuttingDown=True/InfrastructureStuck", "")
		d.annotate(d.SM(), v1beta1.HostOffAnnotation, `"`+childcluster.NodeOf(d.Node()).Since.UTC().Format(time.RFC3339)+`"`)
		d.await("the Node is gone", d.nodeGone)
	})
}
