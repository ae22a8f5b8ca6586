package emergency

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestReconcile_PausedClusterKeepsHostUntilItIsResumed(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.machine.SetFinalizers([]string{"machine.cluster.x-k8s.io"})
		require.NoError(t, unstructured.SetNestedField(f.cluster.Object, true, "spec", "paused"))
	})
	r := f.reconciler()
	reconcile := func() {
		for range 5 {
			_, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)})
			require.NoError(t, err)
		}
	}
	reconcile()
	require.False(t, exists(t, f.child, f.node))
	require.Zero(t, f.pods())
	require.True(t, exists(t, f.management, f.infrastructure))
	waiting := meta.FindStatusCondition(f.stored().Status.Conditions, v1beta1.ConditionShuttingDown)
	require.Equal(t, v1beta1.ReasonPaused, waiting.Reason)
	require.Contains(t, waiting.Message, "the host is not cleaned. To resume")

	require.NoError(t, f.management.Get(t.Context(), client.ObjectKeyFromObject(f.cluster), f.cluster))
	require.NoError(t, unstructured.SetNestedField(f.cluster.Object, false, "spec", "paused"))
	require.NoError(t, f.management.Update(t.Context(), f.cluster))
	reconcile()
	require.False(t, exists(t, f.management, f.infrastructure))
}
