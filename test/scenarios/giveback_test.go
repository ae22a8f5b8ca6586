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
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

func namedAfterHost(sm *v1alpha1.ScheduledMachine) {
	sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"version":"v1.37.0+k0s.0","useSystemHostname":true}`)
}

func requestRemoval(node *corev1.Node) {
	metav1.SetMetaDataAnnotation(&node.ObjectMeta, reclaim.AnnotationRequested, "true")
}

// Cluster API maps no Node while two have the same providerID.
func TestRequest_IsHeardWithoutNodeRef(t *testing.T) {
	for _, edits := range [][]sim.Edit{nil, {namedAfterHost}} {
		sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
			if edits != nil {
				w.Allow(sim.RuleRecord, sim.RuleOneEvent) // only a label links Node and Machine, so the Machine stays
			}
			for _, name := range []string{"twin-1", "twin-2"} {
				twin := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{ProviderID: "remote-machine://ws-1:22"}}
				require.NoError(t, w.Child.Create(t.Context(), twin))
			}
			h := w.Add("ws-1", edits...)
			w.Pass(7 * time.Minute)
			require.Nil(t, h.SM().Status.NodeRef)
			h.EditNode(requestRemoval)
			w.Await("the Node is gone", time.Second, func() bool { return h.Node() == nil })
			w.Await("the host is clean", time.Minute, h.Clean)
		})
	}
}

func TestRequest_WithForgedLabelRemovesOnlyItsNode(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1", namedAfterHost)
		other := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "other", Labels: map[string]string{childcluster.MachineNameLabel: h.Name}}}
		requestRemoval(other)
		require.NoError(t, w.Child.Create(t.Context(), other))
		w.Always("the machine stays", 10*time.Minute, h.Schedulable)
		require.Nil(t, w.Node("other"))
	})
}

func TestRequest_IsHeardAfterRestoreOfChild(t *testing.T) {
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		restore := w.BackUpChild()
		missing := w.Lent("ws-2")
		restore()
		w.Pass(15 * time.Second)
		h.Start(sim.Program)
		w.Await("the Node is gone", time.Second, func() bool { return h.Node() == nil })
		w.Await("the host that the backup lacks is free", time.Minute, missing.Clean)
	})
}

func TestRequest_ThatWaitsIsReported(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		w.Allow(sim.RuleNodeGone, sim.RuleOwnerFirst)
		h := w.Lent("ws-1")
		waiting := func() bool { return h.Condition(v1alpha1.ConditionReclaimWaiting).Status == metav1.ConditionTrue }
		repair := answerTo(w, "get Node", sim.Answer{Refuse: apierrors.NewServiceUnavailable("overloaded")})
		h.Start(sim.Program)
		require.Greater(t, w.Await("the request is reported", 12*time.Second, waiting), 10*time.Second)
		w.Pass(time.Second)
		require.EqualValues(t, 1, w.Metric("fivespot_reclaim_requests_waiting"))

		repair()
		h.AwaitPhase(v1alpha1.PhaseDisabled, time.Minute)
		require.False(t, waiting())
		require.Zero(t, w.Metric("fivespot_reclaim_requests_waiting"))
	})
}

func TestFailedCleanUp_KeepsReadyFalse(t *testing.T) {
	for name, tt := range map[string]struct {
		fail, repair func(*sim.Host)
		reason       string
	}{
		"power cut":   {(*sim.Host).PowerOff, (*sim.Host).PowerOn, v1alpha1.ReasonHostSilent},
		"new address": {func(h *sim.Host) { h.Move("new") }, func(h *sim.Host) { h.Edit(sim.Address("new")) }, v1alpha1.ReasonHostSilent},
		"login fails": {func(h *sim.Host) { h.Break(sim.NoLogin) }, func(*sim.Host) {}, v1alpha1.ReasonKubeletRuns},
	} {
		for _, guarded := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, guarded=%t", name, guarded), func(t *testing.T) {
				sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
					if !guarded {
						w.Host("ws-1").Break(sim.NoGuard)
					}
					h := w.Lent("ws-1")
					ready := func() bool { return h.Condition(v1alpha1.ConditionReady).Status == metav1.ConditionTrue }
					honest := func() bool { return h.Clean() || !ready() }
					h.Start(sim.Program)
					h.AwaitPhase(v1alpha1.PhaseEmergencyRemove, time.Second)
					tt.fail(h)
					h.AwaitPhase(v1alpha1.PhaseDisabled, 5*time.Minute)
					require.Equal(t, tt.reason, h.Condition(v1alpha1.ConditionHostNotClean).Reason)
					require.Equal(t, v1alpha1.ReasonHostNotClean, h.Condition(v1alpha1.ConditionReady).Reason)
					w.KillLeader()
					w.Always("Ready is False while k0s is on the host", 10*time.Minute, honest)
					tt.repair(h)
					w.Always("Ready is False while k0s is on the host", 5*time.Minute, honest)
					require.Equal(t, guarded, ready())
					require.Zero(t, h.Containers())
				})
			})
		}
	}
}

func TestCleanUp_IsNotDoubtedBecauseOfLaggingNode(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		w.Lag("Node", 30*time.Second)
		h.Edit(onlyAtNoon)
		w.Always("the host is not reported", 7*time.Minute, func() bool { return h.Condition(v1alpha1.ConditionHostNotClean).Status == "" })
		require.True(t, h.Clean())
	})
}

func TestRestoreOfManagement_FreesHostsThatBackupLacks(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		w.Allow(sim.RuleCleanBoot)
		require.NoError(t, w.Child.Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "server"}}))
		known := w.Lent("known")
		lost := []*sim.Host{w.Add("closed", onlyAtNoon), w.Add("hostname", onlyAtNoon, namedAfterHost)}
		restore := w.BackUpManagement()
		for _, h := range lost {
			h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"0-23"} })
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
