package scheduledmachine

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// fakeReader returns one object, or none.
type fakeReader struct{ object *unstructured.Unstructured }

func (h fakeReader) Get(_ context.Context, name client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	if h.object == nil || h.object.GetName() != name.Name {
		return apierrors.NewNotFound(schema.GroupResource{Resource: "remotemachines"}, name.Name)
	}
	h.object.DeepCopyInto(into.(*unstructured.Unstructured))
	return nil
}

func (fakeReader) List(context.Context, client.ObjectList, ...client.ListOption) error {
	panic("unexpected List")
}

// deleted returns a Machine that was deleted at dusk, and its infrastructure object.
func deleted(t *testing.T, later time.Duration) (*scope, *unstructured.Unstructured) {
	t.Helper()
	s := shuttingDown(t, later)
	at := metav1.NewTime(dusk)
	s.machine.SetDeletionTimestamp(&at)
	require.NoError(t, unstructured.SetNestedField(s.machine.Object, "ws-1", "spec", "bootstrap", "dataSecretName"))
	s.sm.Spec.InfrastructureSpec = v1beta1.ObjectTemplate{
		APIVersion: "infrastructure.cluster.x-k8s.io/v1beta1", Kind: "RemoteMachine",
		Spec: runtime.RawExtension{Raw: []byte(`{"user":"root"}`)},
	}
	infrastructure, err := capi.Infrastructure(s.sm)
	require.NoError(t, err)
	infrastructure.SetDeletionTimestamp(&at)
	infrastructure.SetFinalizers([]string{"remotemachine.k0smotron.io/finalizer"})
	return s, infrastructure
}

func early(s *scope, _ *unstructured.Unstructured) {
	unstructured.RemoveNestedField(s.machine.Object, "spec", "bootstrap", "dataSecretName")
}

func annotated(u *unstructured.Unstructured, key string) {
	annotations := u.GetAnnotations()
	if annotations == nil {
		annotations = map[string]string{}
	}
	annotations[key] = ""
	u.SetAnnotations(annotations)
}

// Each message ends with what the user can do.
func TestAwaitDeletion_ReportsCause(t *testing.T) {
	for name, tt := range map[string]struct {
		later        time.Duration
		change       func(*scope, *unstructured.Unstructured)
		reason, says string
		stuck        bool
		wake         time.Duration
	}{
		"Cluster gone": {0, func(s *scope, _ *unstructured.Unstructured) { s.cluster = nil },
			v1beta1.ReasonClusterGone, `kubectl -n team-a patch machine ws-1 --type=merge -p '{"metadata":{"finalizers":null}}'`, true, 2 * time.Minute},
		"Cluster paused": {0, func(s *scope, _ *unstructured.Unstructured) {
			require.NoError(t, unstructured.SetNestedField(s.cluster.Object, true, "spec", "paused"))
		}, v1beta1.ReasonPaused, "Cluster child is paused, so Cluster API does not delete its Machines and the host is not cleaned. To resume, set the Cluster's spec.paused", true, 2 * time.Minute},
		"Machine paused": {0, func(s *scope, _ *unstructured.Unstructured) { annotated(s.machine, "cluster.x-k8s.io/paused") },
			v1beta1.ReasonPaused, "Machine ws-1 is paused", true, 2 * time.Minute},
		"hook": {0, func(s *scope, _ *unstructured.Unstructured) {
			annotated(s.machine, "pre-drain.delete.hook.machine.cluster.x-k8s.io/backup")
		}, v1beta1.ReasonDeletionHook, "blocked by the annotation pre-drain.delete.hook.machine.cluster.x-k8s.io/backup. The client that set it removes it", true, 2 * time.Minute},
		"deletion just started": {time.Minute, func(*scope, *unstructured.Unstructured) {},
			v1beta1.ReasonMachineDeleting, "Waiting for the Machine to be deleted", false, time.Minute},
		"message of Cluster API": {time.Minute, func(s *scope, _ *unstructured.Unstructured) {
			condition := map[string]any{"type": "Deleting", "message": "waiting for it\n"}
			require.NoError(t, unstructured.SetNestedSlice(s.machine.Object, []any{condition}, "status", "conditions"))
		}, v1beta1.ReasonMachineDeleting, "Waiting for the Machine to be deleted: waiting for it?", false, time.Minute},
		"provider": {2 * time.Minute, func(*scope, *unstructured.Unstructured) {},
			v1beta1.ReasonInfrastructureStuck, `RemoteMachine ws-1 still has the finalizer remotemachine.k0smotron.io/finalizer: the provider has not cleaned the host. ` +
				`Check the conditions of that object and the provider's log. To abandon the host without cleaning it: kubectl -n team-a patch remotemachine ws-1 --type=merge`, true, 30 * time.Second},
		"provider without bootstrap data": {time.Minute, early,
			v1beta1.ReasonMachineDeleting, "deleted before its bootstrap data existed, so RemoteMachine ws-1 may remain; from 18:02:00Z on", false, time.Minute},
		"provider without bootstrap data, after the limit": {2 * time.Minute, early,
			v1beta1.ReasonInfrastructureStuck, "the provider never removes the finalizer. To abandon the host without cleaning it: kubectl -n team-a patch remotemachine ws-1", true,
			30 * time.Second},
		"provider, object with a name of the Rust version": {2 * time.Minute, func(s *scope, u *unstructured.Unstructured) {
			u.SetName("ws-1-infra")
			u.SetAnnotations(nil)
			u.SetOwnerReferences(ownedByMachine())
			require.NoError(t, unstructured.SetNestedField(s.machine.Object, "ws-1-infra", "spec", "infrastructureRef", "name"))
		}, v1beta1.ReasonInfrastructureStuck, "To abandon the host without cleaning it: kubectl -n team-a patch remotemachine ws-1-infra --type=merge", true, 30 * time.Second},
		"infrastructure of another owner": {time.Hour, func(_ *scope, u *unstructured.Unstructured) { u.SetAnnotations(nil) },
			v1beta1.ReasonMachineDeleting, "Waiting for the Machine to be deleted", false, 30 * time.Second},
		"infrastructure that is not deleted": {time.Hour, func(_ *scope, u *unstructured.Unstructured) { u.SetDeletionTimestamp(nil) },
			v1beta1.ReasonMachineDeleting, "Waiting for the Machine to be deleted", false, 30 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			s, infrastructure := deleted(t, tt.later)
			tt.change(s, infrastructure)
			result, err := (&Reconciler{Live: fakeReader{infrastructure}}).awaitDeletion(t.Context(), s)
			require.NoError(t, err)
			require.Equal(t, tt.reason, result.reason)
			require.Contains(t, result.message, tt.says)
			require.Equal(t, tt.wake, result.until.Sub(s.now))
			stuck, err := capi.GetStuckInfrastructure(t.Context(), fakeReader{infrastructure}, s.sm, s.machine, s.now)
			require.NoError(t, err)
			require.Equal(t, tt.stuck, capi.ExplainDeletion(s.sm, s.machine, s.cluster, stuck).Stuck)
		})
	}
}
