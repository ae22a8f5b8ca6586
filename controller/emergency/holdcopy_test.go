package emergency

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// A delayed replica must not bring back a hold that has ended. After a restore, the annotation would
// hold the machine out again.
func TestCopyHold_DoesNotWriteFromAnOutdatedObject(t *testing.T) {
	f := newFixture(t)
	delayed := f.reconciler()
	f.reconcile(delayed)
	outdated := delayed.scope(t.Context(), f.stored())

	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	released := f.stored()
	require.True(t, released.HoldIsCopied())
	delete(released.Annotations, v1beta1.HoldAnnotation)
	require.NoError(t, f.management.Update(t.Context(), released))

	delayed.copyHold(t.Context(), outdated)
	require.NotContains(t, f.stored().Annotations, v1beta1.HoldAnnotation)
}
