package scheduledmachine

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// patchClient accepts all patches except those of one kind.
type patchClient struct {
	client.Client
	refuses string
	err     error
	taken   []string
	// machines are the Machines in the namespace.
	machines []unstructured.Unstructured
}

func (p *patchClient) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	list.(*unstructured.UnstructuredList).Items = p.machines
	return nil
}

func (p *patchClient) Patch(_ context.Context, object client.Object, _ client.Patch, _ ...client.PatchOption) error {
	kind := object.GetObjectKind().GroupVersionKind().Kind
	if kind == p.refuses {
		return p.err
	}
	p.taken = append(p.taken, kind)
	return nil
}

// inRust returns a machine with the objects of the Rust version, and its bootstrap
// object.
func inRust(t *testing.T) (*scope, *unstructured.Unstructured) {
	t.Helper()
	s, bootstrap := newScopeWithTemplate(t, `{}`)
	bootstrap.SetName("ws-1-bootstrap")
	require.NoError(t, unstructured.SetNestedField(s.machine.Object, "ws-1-bootstrap", "spec", "bootstrap", "configRef", "name"))
	for _, object := range []*unstructured.Unstructured{bootstrap, s.machine} {
		object.SetAnnotations(nil)
		object.SetOwnerReferences([]metav1.OwnerReference{{
			APIVersion: "5spot.finos.org/v1alpha1", Kind: "ScheduledMachine", Name: "ws-1", UID: "sm-1", Controller: new(true),
		}})
	}
	return s, bootstrap
}

// A failed migration does not end the reconcile, and is retried soon.
func TestMigrate_FailureSetsCondition(t *testing.T) {
	forbidden := apierrors.NewForbidden(configs, "ws-1", nil)
	conflict := apierrors.NewConflict(configs, "ws-1", nil)
	for name, tt := range map[string]struct {
		server patchClient
		taken  []string
		over   bool
		says   string
	}{
		"all patches succeed":           {patchClient{}, []string{"K0sWorkerConfig", "Machine"}, true, ""},
		"bootstrap object is forbidden": {patchClient{refuses: "K0sWorkerConfig", err: forbidden}, nil, false, "migrating K0sWorkerConfig ws-1-bootstrap: "},
		"Machine is forbidden":          {patchClient{refuses: "Machine", err: forbidden}, []string{"K0sWorkerConfig"}, false, "migrating Machine ws-1: "},
		"conflict":                      {patchClient{refuses: "Machine", err: conflict}, []string{"K0sWorkerConfig"}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s, bootstrap := inRust(t)
			result, err := (&Reconciler{Client: &tt.server, Live: fakeReader{bootstrap}}).migrate(t.Context(), s)
			require.NoError(t, err)
			require.Equal(t, tt.taken, tt.server.taken)
			require.Equal(t, !tt.over, metav1.GetControllerOf(s.machine) != nil)
			require.True(t, capi.OwnedBy(s.machine, s.sm))
			require.Equal(t, tt.over, result.until.IsZero())
			condition := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionNotBroughtOver)
			require.Equal(t, tt.says != "", condition != nil)
			if condition != nil {
				require.Contains(t, condition.Message, tt.says)
			}
		})
	}
}

// Otherwise the host would join twice.
func TestReconcile_CreatesNoSecondMachine(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*unstructured.Unstructured)
		fault  bool
	}{
		"created by the Rust version":                              {func(u *unstructured.Unstructured) { u.SetName("ws-1-machine") }, true},
		"created by the Rust version for another ScheduledMachine": {func(u *unstructured.Unstructured) { u.SetName("ws-2"); u.SetOwnerReferences(ownedByMachine()) }, false},
		"Machine with the name of the ScheduledMachine":            {func(*unstructured.Unstructured) {}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := inRust(t)
			tt.change(s.machine)
			err := (&Reconciler{Client: &patchClient{machines: []unstructured.Unstructured{*s.machine}}}).rejectOtherName(t.Context(), s)
			if !tt.fault {
				require.NoError(t, err)
				return
			}
			s.fault = err
			require.Equal(t, v1beta1.ReasonOtherName, s.faultReason())
			require.ErrorContains(t, err, "kubectl -n team-a delete machine ws-1-machine")
		})
	}
}
