package scheduledmachine

import (
	"context"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

var configs = schema.GroupResource{Resource: "k0sworkerconfigs"}

// fakeClient is an API server with at most one object and one Machine.
type fakeClient struct {
	client.Client
	object *unstructured.Unstructured
	// machine is the UID of the Machine, or "" if there is none.
	machine types.UID
	// refuses is the error of every create, if it is not nil.
	refuses error
	// meanwhile is called after each read, to simulate a concurrent writer.
	meanwhile func(*unstructured.Unstructured)
}

func (k *fakeClient) Get(_ context.Context, name client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	isMachine := into.GetObjectKind().GroupVersionKind().Kind == "Machine"
	if isMachine && k.machine == "" || !isMachine && k.object == nil {
		return apierrors.NewNotFound(configs, name.Name)
	}
	if isMachine {
		into.SetUID(k.machine)
		return nil
	}
	k.object.DeepCopyInto(into.(*unstructured.Unstructured))
	if k.meanwhile != nil {
		k.meanwhile(k.object)
	}
	return nil
}

func (k *fakeClient) Create(_ context.Context, object client.Object, _ ...client.CreateOption) error {
	switch {
	case k.refuses != nil:
		return k.refuses
	case k.object != nil:
		return apierrors.NewAlreadyExists(configs, object.GetName())
	}
	k.object = object.(*unstructured.Unstructured)
	k.object.SetUID("new")
	return nil
}

func (k *fakeClient) Delete(_ context.Context, _ client.Object, options ...client.DeleteOption) error {
	asked := (&client.DeleteOptions{}).ApplyOptions(options).Preconditions
	if *asked.UID != k.object.GetUID() || *asked.ResourceVersion != k.object.GetResourceVersion() {
		return apierrors.NewConflict(configs, k.object.GetName(), nil)
	}
	if len(k.object.GetFinalizers()) > 0 {
		k.object.SetDeletionTimestamp(new(metav1.NewTime(dusk)))
		return nil
	}
	k.object = nil
	return nil
}

// newScopeWithTemplate returns a ScheduledMachine with a template, and the bootstrap object of it.
func newScopeWithTemplate(t *testing.T, spec string) (*scope, *unstructured.Unstructured) {
	t.Helper()
	s := shuttingDown(t, 0)
	s.sm.Spec.BootstrapSpec = v1beta1.ObjectTemplate{
		APIVersion: "bootstrap.cluster.x-k8s.io/v1beta1", Kind: "K0sWorkerConfig", Spec: runtime.RawExtension{Raw: []byte(spec)},
	}
	object, err := capi.Bootstrap(s.sm)
	require.NoError(t, err)
	return s, object
}

func TestEnsure_ReplacesObjectOfEarlierTemplate(t *testing.T) {
	for name, tt := range map[string]struct {
		wanted string
		there  func(*fakeClient, *unstructured.Unstructured)
		uid    string
		ready  bool
		fails  func(error) bool
	}{
		"template corrected": {`{"version":"2"}`, func(*fakeClient, *unstructured.Unstructured) {}, "new", true, nil},
		"template unchanged": {`{"version":"1"}`, func(*fakeClient, *unstructured.Unstructured) {}, "old", true, nil},
		"edited by hand":     {`{"version":"1"}`, func(_ *fakeClient, u *unstructured.Unstructured) { u.Object["spec"] = map[string]any{} }, "old", true, nil},
		"created by an earlier version, without hash": {`{"version":"2"}`, func(_ *fakeClient, u *unstructured.Unstructured) {
			u.SetAnnotations(map[string]string{v1beta1.OwnerUIDAnnotation: "sm-1"})
		}, "old", true, nil},
		"belongs to another owner": {`{"version":"2"}`, func(_ *fakeClient, u *unstructured.Unstructured) { u.SetAnnotations(nil) }, "old", false, func(err error) bool {
			return err != nil && !retry(err)
		}},
		"belongs to a deleted Machine": {`{"version":"1"}`, func(_ *fakeClient, u *unstructured.Unstructured) { u.SetOwnerReferences(ownedByMachine()) }, "new", true, nil},
		"belongs to the Machine that another replica has created": {`{"version":"1"}`, func(k *fakeClient, u *unstructured.Unstructured) {
			u.SetOwnerReferences(ownedByMachine())
			k.machine = "m-1"
		}, "old", false, nil},
		"controlled by another kind": {`{"version":"2"}`, func(_ *fakeClient, u *unstructured.Unstructured) {
			refs := ownedByMachine()
			refs[0].Kind = "MachinePool"
			u.SetOwnerReferences(refs)
		}, "old", true, nil},
		"adopted by a Machine after it was read": {`{"version":"2"}`, func(k *fakeClient, _ *unstructured.Unstructured) {
			k.meanwhile = func(u *unstructured.Unstructured) { u.SetResourceVersion("8") }
		}, "old", false, apierrors.IsConflict},
		"being deleted": {`{"version":"2"}`, func(_ *fakeClient, u *unstructured.Unstructured) {
			u.SetDeletionTimestamp(new(metav1.NewTime(dusk)))
		}, "old", false, nil},
		"has a finalizer": {`{"version":"2"}`, func(_ *fakeClient, u *unstructured.Unstructured) { u.SetFinalizers([]string{"example.org/x"}) }, "old", false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			_, there := newScopeWithTemplate(t, `{"version":"1"}`)
			there.SetUID("old")
			there.SetResourceVersion("7")
			server := &fakeClient{object: there}
			tt.there(server, there)
			s, object := newScopeWithTemplate(t, tt.wanted)
			obstacle, err := (&Reconciler{Client: server, Live: server}).ensure(t.Context(), s, object)
			if tt.fails != nil {
				require.True(t, tt.fails(err), "%v", err)
			} else {
				require.NoError(t, err)
			}
			require.Equal(t, tt.ready, err == nil && obstacle == "")
			require.EqualValues(t, tt.uid, server.object.GetUID())
		})
	}
}

func ownedByMachine() []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "Machine", Name: "ws-1", UID: "m-1", Controller: new(true)}}
}

// A webhook chooses the status code of its denial. With any code, a user has to correct the object.
func TestRefused_IsFault(t *testing.T) {
	webhook := func(code int32) error {
		return &apierrors.StatusError{ErrStatus: metav1.Status{
			Status: metav1.StatusFailure, Code: code, Message: `admission webhook "no.example.org" denied the request: not today`,
		}}
	}
	for name, tt := range map[string]struct {
		err   error
		fault bool
	}{
		"invalid":              {apierrors.NewInvalid(schema.GroupKind{Kind: "K0sWorkerConfig"}, "ws-1", nil), true},
		"forbidden":            {apierrors.NewForbidden(configs, "ws-1", nil), true},
		"malformed":            {apierrors.NewBadRequest("strict decoding error"), true},
		"denied with code 403": {webhook(http.StatusForbidden), true},
		"denied with code 400": {webhook(http.StatusBadRequest), true},
		"webhook unreachable":  {apierrors.NewInternalError(context.DeadlineExceeded), false},
		"too many":             {apierrors.NewTooManyRequests("later", 1), false},
	} {
		t.Run(name, func(t *testing.T) {
			s, object := newScopeWithTemplate(t, `{}`)
			_, err := (&Reconciler{Client: &fakeClient{refuses: tt.err}}).ensure(t.Context(), s, object)
			require.ErrorContains(t, err, tt.err.Error())
			require.Equal(t, tt.fault, !retry(err))
			if s.fault = err; tt.fault {
				require.Equal(t, v1beta1.ReasonRefused, s.faultReason())
			}
		})
	}
}
