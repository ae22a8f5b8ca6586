package scenarios

import (
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/sim"
)

// recreate does what Velero and `clusterctl move` do: the objects get another UID, and lose their
// status and owner references.
func (d hostFixture) recreate(objects ...client.Object) {
	for _, stored := range objects {
		object := stored.DeepCopyObject().(client.Object)
		d.patch(d.w.Management, object, `{"metadata":{"finalizers":null}}`)
		require.NoError(d.t, client.IgnoreNotFound(d.w.Management.Delete(d.t.Context(), object)))
		object.SetUID("")
		object.SetResourceVersion("")
		object.SetOwnerReferences(nil)
		object.SetDeletionTimestamp(nil)
		require.NoError(d.t, d.w.Management.Create(d.t.Context(), object))
	}
}

func TestRestore_KeepsAHoldThatHasJustBegun(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		held := d.reclaim()
		d.w.StopController()
		d.recreate(d.SM())
		require.Zero(t, d.SM().Status)
		d.w.StartController(sim.Flags{})
		d.staysOut()
		require.Equal(t, held.ID, d.SM().Status.Reclaim.ID)
		require.True(t, held.ReturnsAt.Equal(d.SM().Status.Reclaim.ReturnsAt))
	})
}
