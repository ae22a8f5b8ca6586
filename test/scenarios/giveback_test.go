package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

func namedAfterHost(sm *v1beta1.ScheduledMachine) {
	sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"version":"v1.37.0+k0s.0","useSystemHostname":true}`)
}

// copyProviderID registers two Nodes with the host's providerID. Cluster API then sets no nodeRef.
func (d hostFixture) copyProviderID() {
	for _, name := range []string{"twin-1", "twin-2"} {
		d.other(name).register(&corev1.Node{Spec: corev1.NodeSpec{ProviderID: "remote-machine://ws-1:22"}})
	}
}

func TestRequest_IsHeardWithoutNodeRef(t *testing.T) {
	for _, edits := range [][]sim.Edit{nil, {namedAfterHost}} {
		withDesk(t, func(t *testing.T, d hostFixture) {
			if edits != nil {
				d.w.Allow(sim.RuleRecord, sim.RuleOneEvent) // only a label links Node and Machine, so the Machine stays
			}
			d.copyProviderID()
			d.w.Add(d.Name, edits...)
			d.w.Pass(7 * time.Minute)
			require.Nil(t, d.SM().Status.NodeRef)
			d.request()
			d.w.Await("the Node is gone", time.Second, d.nodeGone)
			d.await("the host is clean", d.Clean)
		})
	}
}

func TestRequest_WithForgedLabelRemovesOnlyItsNode(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.Lent(d.Name, namedAfterHost)
		other := &corev1.Node{Name: "other", Labels: map[string]string{childcluster.MachineNameLabel: d.Name}}
		other.Annotations = map[string]string{reclaim.AnnotationRequested: "true"}
		require.NoError(t, d.w.Child.Create(t.Context(), other))
		d.w.Always("the machine stays", 10*time.Minute, d.Schedulable)
		require.Nil(t, d.w.Node("other"))
	})
}

func TestRequest_IsHeardAfterRestoreOfChild(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		restore := d.w.BackUpChild()
		missing := d.w.Lent("ws-2")
		restore()
		d.w.Pass(15 * time.Second)
		d.Start(sim.Program)
		d.w.Await("the Node is gone", time.Second, d.nodeGone)
		d.await("the host that the backup lacks is free", missing.Clean)
	})
}

func TestRequest_ThatWaitsIsReported(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleNodeGone, sim.RuleOwnerFirst)
		d.w.Lent(d.Name)
		waiting := func() bool { return d.Condition(v1beta1.ConditionReclaimWaiting).Status == metav1.ConditionTrue }
		repair := d.answer("get Node", sim.Answer{Refuse: apierrors.NewServiceUnavailable("overloaded")})
		d.Start(sim.Program)
		require.Greater(t, d.w.Await("the request is reported", 12*time.Second, waiting), 10*time.Second)
		d.w.Pass(time.Second)
		require.EqualValues(t, 1, d.w.Metric("fivespot_reclaim_requests_waiting"))

		repair()
		d.AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
		require.False(t, waiting())
		require.Zero(t, d.w.Metric("fivespot_reclaim_requests_waiting"))
	})
}

func TestFailedCleanUp_KeepsReadyFalse(t *testing.T) {
	for name, tt := range map[string]struct {
		fail, repair func(hostFixture)
		reason       string
	}{
		"power cut":   {hostFixture.PowerOff, hostFixture.PowerOn, v1beta1.ReasonHostSilent},
		"new address": {func(d hostFixture) { d.Move("new") }, func(d hostFixture) { d.Edit(sim.Address("new")) }, v1beta1.ReasonHostSilent},
		"login fails": {func(d hostFixture) { d.Break(sim.NoLogin) }, func(hostFixture) {}, v1beta1.ReasonKubeletRuns},
	} {
		for _, guarded := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, guarded=%t", name, guarded), func(t *testing.T) {
				withDesk(t, func(t *testing.T, d hostFixture) {
					if !guarded {
						d.Break(sim.NoGuard)
					}
					if tt.reason == v1beta1.ReasonKubeletRuns {
						d.Break(sim.EarlierGuard) // a later one stops the kubelet when the Node is deleted
					}
					d.w.Lent(d.Name)
					ready := func() bool { return d.Condition(v1beta1.ConditionReady).Status == metav1.ConditionTrue }
					honest := func() bool { return d.Clean() || !ready() }
					d.Start(sim.Program)
					d.AwaitPhase(v1beta1.PhaseEmergencyRemove, time.Second)
					tt.fail(d)
					d.AwaitPhase(v1beta1.PhaseDisabled, 5*time.Minute)
					require.Equal(t, tt.reason, d.Condition(v1beta1.ConditionHostNotClean).Reason)
					require.Equal(t, v1beta1.ReasonHostNotClean, d.Condition(v1beta1.ConditionReady).Reason)
					d.w.KillLeader()
					d.w.Always("Ready is False while k0s is on the host", 10*time.Minute, honest)
					tt.repair(d)
					d.w.Always("Ready is False while k0s is on the host", 5*time.Minute, honest)
					require.Equal(t, guarded, ready())
					require.Zero(t, d.Containers())
				})
			})
		}
	}
}

func TestCleanUp_IsNotDoubtedBecauseOfLaggingNode(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.w.Lag("Node", 30*time.Second)
		d.Edit(onlyAtNoon)
		d.w.Always("the host is not reported", 7*time.Minute, func() bool { return d.Condition(v1beta1.ConditionHostNotClean).Status == "" })
		require.True(t, d.Clean())
	})
}

func TestRestoreOfManagement_FreesHostsThatBackupLacks(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		require.NoError(t, w.Child.Create(t.Context(), &corev1.Node{Name: "server"}))
		known := w.Lent("known")
		lost := []*sim.Host{w.Add("closed", onlyAtNoon), w.Add("hostname", onlyAtNoon, namedAfterHost)}
		restore := w.BackUpManagement()
		for _, h := range lost {
			h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"0-23"} })
			h.AwaitLent(5 * time.Minute)
		}
		lost = append(lost, w.Lent("newer"))

		restore()
		w.Always("Machines may still be restored", 2*time.Minute, func() bool {
			return !slices.ContainsFunc(lost, func(h *sim.Host) bool { return h.Node() == nil })
		})
		w.Always("the known host stays", 5*time.Minute, known.Schedulable)
		for _, h := range lost {
			require.True(t, h.Clean(), h.Name)
		}
		require.NotNil(t, w.Node("server"))
	})
}
