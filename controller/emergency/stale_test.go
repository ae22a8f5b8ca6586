package emergency

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/internal/times"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

func TestReconcile_RecordDoesNotReachALaterMachine(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.node.Annotations = nil
		f.sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "x", MachineUID: "m-0", ObservedAt: times.Micro(f.now)}
	})
	f.reconcile(f.reconciler())
	require.True(t, exists(t, f.management, f.machine))
	require.True(t, exists(t, f.management, f.infrastructure))
	require.True(t, f.stored().Status.Reclaim.Complete())
}

// The removal would read the volumes in use from the cached Node, and find none.
func TestReconcile_WaitsUntilTheCacheHasTheRequestingNode(t *testing.T) {
	f := newFixture(t)
	earlier := f.node.DeepCopy()
	earlier.UID = "n-0"
	f.children.Connect(childcluster.Key(f.sm), apiserver.With(earlier), f.child)
	f.reconcile(f.reconciler())
	require.Nil(t, f.stored().Status.Reclaim)
	require.True(t, exists(t, f.child, f.node))
}

func TestReconcile_IgnoresARequestThatOnlyTheCacheHas(t *testing.T) {
	var cached *apiserver.Client
	f := newFixture(t, func(f *fixture) {
		cached = apiserver.With(f.node.DeepCopy())
		f.node.Annotations = nil
	})
	f.children.Connect(childcluster.Key(f.sm), cached, f.child.Writes(f.write))
	f.reconcile(f.reconciler())
	require.Empty(t, f.writes)
}

func TestKillSwitch_OfAStaleObjectDeletesNoMachine(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"it is false again": func(f *fixture) {
			sm := f.stored()
			sm.Spec.KillSwitch = false
			require.NoError(f.t, f.management.Update(f.t.Context(), sm))
		},
		"another object has that name": func(f *fixture) {
			sm := f.stored()
			require.NoError(f.t, f.management.Delete(f.t.Context(), sm))
			sm.UID, sm.ResourceVersion = "", ""
			require.NoError(f.t, f.management.Create(f.t.Context(), sm))
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch = true })
			r := f.reconciler()
			stale := r.scope(t.Context(), f.stored())
			change(f)
			_, err := r.reconcile(t.Context(), stale)
			require.NoError(t, err)
			require.Nil(t, f.stored().Status.Termination)
			require.True(t, exists(t, f.management, f.machine))
		})
	}
}

func TestReclaim_ReplacesTheCopyOfAnEarlierHold(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.sm.Spec.AfterReclaim = "Hold"
		f.sm.Annotations = map[string]string{v1beta1.HoldAnnotation: `{"id":"earlier"}`}
	})
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	require.Equal(t, f.stored().Status.Reclaim.ID, f.stored().CopiedHold().ID)
}
