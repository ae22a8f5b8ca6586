// Package contract compares the API server of test/sim with a real one, so that a scenario cannot
// pass on behaviour that only the simulation has.
package contract

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	apply "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

func TestContract_Simulated(t *testing.T) {
	run(t, apiserver.NewClient(apiserver.New(apiserver.NewScheme(), func(apiserver.Change) {}), apiserver.Direct()))
}

func TestContract_Real(t *testing.T) {
	cp := controlplane.ForTest(t, controlplane.Options{CRDs: []string{filepath.Join(controlplane.Root(), "deploy/crds")}})
	c, err := client.NewWithWatch(cp.Config, client.Options{Scheme: apiserver.NewScheme()})
	require.NoError(t, err)
	run(t, c)
}

// fixture has a new ScheduledMachine, a Node and a pod on it, named like their namespace.
type fixture struct {
	*require.Assertions
	c    client.WithWatch
	name string
	sm   *v1beta1.ScheduledMachine
	node *corev1.Node
	pod  *corev1.Pod
}

var ctx = context.Background()

func run(t *testing.T, c client.WithWatch) {
	for i, behaviour := range slices.Sorted(maps.Keys(contract)) {
		t.Run(behaviour, func(t *testing.T) {
			name := fmt.Sprint("case-", i)
			f := fixture{require.New(t), c, name, sim.NewScheduledMachine(name), &corev1.Node{}, &corev1.Pod{}}
			f.sm.Namespace, f.pod.Namespace = name, name
			f.sm.Status.Message, f.pod.Status.Phase, f.node.Status.Phase = "sent", corev1.PodRunning, corev1.NodeRunning
			f.pod.Spec = corev1.PodSpec{NodeName: name, Containers: []corev1.Container{{Name: "a", Image: "a"}}}
			for _, object := range []client.Object{&corev1.Namespace{}, f.sm, f.node, f.pod} {
				object.SetName(name)
				object.SetUID("sent")
				object.SetLabels(map[string]string{"first": "1"})
				f.NoError(c.Create(ctx, object))
			}
			contract[behaviour](f)
		})
	}
}

func merge(patch string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(patch)) }

func (f fixture) get(object client.Object) error {
	return f.c.Get(ctx, client.ObjectKeyFromObject(object), object)
}

func (f fixture) fails(reason metav1.StatusReason, err error) {
	f.Equal(reason, apierrors.ReasonForError(err), "%v", err)
}

func (f fixture) label(set labels.Set, opts ...client.ApplyOption) error {
	defer func() { f.NoError(f.get(f.node)) }()
	return f.c.Apply(ctx, apply.Node(f.name).WithLabels(set), append(opts, client.FieldOwner("test"))...)
}

var contract = map[string]func(f fixture){
	"create sets the UID, and keeps the status only of a Node": func(f fixture) {
		f.NotEqualValues("sent", f.sm.UID)
		f.Empty(f.sm.Status.Message)
		f.Equal(corev1.PodPending, f.pod.Status.Phase)
		f.Equal(corev1.NodeRunning, f.node.Status.Phase)
	},
	"a name is free again only after a delete": func(f fixture) {
		again := &corev1.Node{Name: f.name}
		f.fails("AlreadyExists", f.c.Create(ctx, again))
		f.NoError(f.c.Delete(ctx, f.node))
		f.fails("NotFound", f.c.Delete(ctx, f.node))
		f.fails("NotFound", f.c.Patch(ctx, f.node, merge(`{}`)))
		f.ErrorContains(f.c.Create(ctx, f.node), "resourceVersion should not be set")
		f.NoError(f.c.Create(ctx, again))
		f.NotEqual(f.node.UID, again.UID)
	},
	"an old resourceVersion is a conflict": func(f fixture) {
		f.NoError(f.c.Patch(ctx, f.sm.DeepCopy(), merge(`{"spec":{"priority":1}}`)))
		f.fails("Conflict", f.c.Update(ctx, f.sm))
		f.fails("Conflict", f.c.Status().Update(ctx, f.sm))
		f.fails("Conflict", f.c.Patch(ctx, f.sm, client.MergeFromWithOptions(f.sm, client.MergeFromWithOptimisticLock{})))
		f.fails("Conflict", f.c.Delete(ctx, f.sm, client.Preconditions{ResourceVersion: &f.sm.ResourceVersion}))
	},
	"only a custom resource needs a resourceVersion": func(f fixture) {
		f.sm.ResourceVersion, f.node.ResourceVersion = "", ""
		f.fails("Invalid", f.c.Status().Update(ctx, f.sm))
		f.NoError(f.c.Update(ctx, f.node))
	},
	"a write with another UID is refused": func(f fixture) {
		f.node.UID = "other"
		f.fails("Conflict", f.c.Update(ctx, f.node))
		f.fails("Conflict", f.c.Delete(ctx, f.node, client.Preconditions{UID: &f.node.UID}))
		f.fails("Invalid", f.c.Patch(ctx, f.node, merge(`{"metadata":{"uid":"other"}}`)))
		f.fails("Invalid", f.c.Apply(ctx, apply.Node(f.name).WithUID("other"), client.FieldOwner("test")))
		f.fails("Conflict", f.c.Apply(ctx, apply.Node("gone").WithUID("other"), client.FieldOwner("test")))
	},
	"status is written apart, and only the spec counts as a generation": func(f fixture) {
		f.NoError(f.c.Status().Patch(ctx, f.sm, merge(`{"spec":{"priority":1},"status":{"message":"a"}}`)))
		f.NoError(f.c.Patch(ctx, f.sm, merge(`{"metadata":{"labels":null}}`)))
		f.Equal("1 50 a", fmt.Sprintf("%d %d %s", f.sm.Generation, *f.sm.Spec.Priority, f.sm.Status.Message))
		f.NoError(f.c.Patch(ctx, f.sm, merge(`{"spec":{"priority":2},"status":{"message":"b"}}`)))
		f.Equal("2 2 a", fmt.Sprintf("%d %d %s", f.sm.Generation, *f.sm.Spec.Priority, f.sm.Status.Message))
		f.NoError(f.c.Patch(ctx, f.node, merge(`{"spec":{"unschedulable":true}}`)))
		f.Zero(f.node.Generation)
	},
	"times have whole seconds": func(f fixture) {
		f.sm.Status.LastScheduledTime = new(metav1.Unix(1e9, 5e8))
		f.NoError(f.c.Status().Update(ctx, f.sm))
		f.Zero(f.sm.Status.LastScheduledTime.Nanosecond())
	},
	"labels are validated": func(f fixture) {
		f.fails("Invalid", f.label(labels.Set{"a": "b/c"}))
	},
	"a deleted object goes with its last finalizer, and takes no new one": func(f fixture) {
		f.NoError(f.c.Patch(ctx, f.sm, merge(`{"metadata":{"finalizers":["example.org/a"]}}`)))
		f.NoError(f.c.Delete(ctx, f.sm))
		f.NoError(f.get(f.sm))
		f.NotNil(f.sm.DeletionTimestamp)
		f.EqualValues(2, f.sm.Generation)
		f.fails("Invalid", f.c.Patch(ctx, f.sm, merge(`{"metadata":{"finalizers":["example.org/b"]}}`)))
		f.NoError(f.c.Patch(ctx, f.sm, merge(`{"metadata":{"finalizers":null}}`)))
		f.fails("NotFound", f.get(f.sm))
	},
	"a pod's grace period can only be shortened": func(f fixture) {
		end := func(grace client.GracePeriodSeconds) time.Time {
			f.NoError(f.c.Delete(ctx, f.pod, grace))
			f.NoError(f.get(f.pod))
			return f.pod.DeletionTimestamp.Time
		}
		first := end(7200)
		f.Equal(first, end(9000))
		f.Equal(time.Hour, first.Sub(end(3600)))
		f.NoError(f.c.Delete(ctx, f.pod, client.GracePeriodSeconds(0)))
		f.fails("NotFound", f.get(f.pod))
	},
	"a finished pod has no grace period": func(f fixture) {
		f.NoError(f.c.Status().Patch(ctx, f.pod, merge(`{"status":{"phase":"Failed"}}`)))
		f.NoError(f.c.Delete(ctx, f.pod))
		f.fails("NotFound", f.get(f.pod))
	},
	"a budget blocks the eviction of a running pod": func(f fixture) {
		budget := &policyv1.PodDisruptionBudget{Namespace: f.name, Name: "all"}
		budget.Spec.Selector = &metav1.LabelSelector{}
		f.NoError(f.c.Create(ctx, budget))
		f.NoError(f.c.Status().Patch(ctx, budget, merge(`{"status":{"observedGeneration":1}}`)))
		f.NoError(f.c.Status().Patch(ctx, f.pod, merge(`{"status":{"phase":"Running"}}`)))
		err := f.c.SubResource("eviction").Create(ctx, f.pod, &policyv1.Eviction{})
		f.fails("TooManyRequests", err)
		f.True(apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause))
		f.NoError(f.c.Delete(ctx, budget))
		f.NoError(f.c.SubResource("eviction").Create(ctx, f.pod, &policyv1.Eviction{}))
		f.NoError(f.get(f.pod))
		f.EqualValues(30, *f.pod.DeletionGracePeriodSeconds)
	},
	"a strategic patch merges lists, but not of custom resources": func(f fixture) {
		patch := client.RawPatch(types.StrategicMergePatchType, []byte(`{"status":{"conditions":[{"type":"B","status":"True"}]}}`))
		f.NoError(f.c.Status().Patch(ctx, f.pod, merge(`{"status":{"conditions":[{"type":"A","status":"True"}]}}`)))
		f.NoError(f.c.Status().Patch(ctx, f.pod, patch))
		f.Len(f.pod.Status.Conditions, 2)
		f.Error(f.c.Patch(ctx, f.sm, client.RawPatch(types.StrategicMergePatchType, []byte(`{}`))))
	},
	"lists select by labels and fields, but not by a cache's indexes": func(f fixture) {
		pods := &metav1.PartialObjectMetadataList{APIVersion: "v1", Kind: "PodList"}
		f.NoError(f.c.List(ctx, pods, client.MatchingFields{"spec.nodeName": f.name, "status.phase": "Pending"}))
		f.Len(pods.Items, 1)
		f.NoError(f.c.List(ctx, pods, client.MatchingLabels{"first": "2"}))
		f.Empty(pods.Items)
		f.fails("BadRequest", f.c.List(ctx, &v1beta1.ScheduledMachineList{}, client.MatchingFields{"status.nodeNames": "a"}))
	},
	"apply removes only what no other client has set": func(f fixture) {
		f.NoError(f.label(labels.Set{"first": "1", "own": "1", "changed": "1"}))
		f.NoError(f.c.Patch(ctx, f.node, merge(`{"metadata":{"labels":{"changed":"2"}}}`)))
		f.NoError(f.label(nil))
		f.Equal(map[string]string{"first": "1", "changed": "2"}, f.node.Labels)
	},
	"apply takes a field of another client only by force": func(f fixture) {
		f.True(apierrors.HasStatusCause(f.label(labels.Set{"first": "2"}), metav1.CauseTypeFieldManagerConflict))
		f.NoError(f.label(labels.Set{"first": "2"}, client.ForceOwnership))
		f.NoError(f.label(labels.Set{"first": "3"}))
		f.NoError(f.label(nil))
		f.Empty(f.node.Labels)
	},
	"apply creates an object, and respects a resourceVersion": func(f fixture) {
		f.NoError(f.c.Delete(ctx, f.node))
		old := apply.Node(f.name).WithResourceVersion(f.node.ResourceVersion)
		f.NoError(f.label(labels.Set{"own": "1"}))
		f.NoError(f.label(labels.Set{"own": "2"}))
		f.fails("Conflict", f.c.Apply(ctx, old, client.FieldOwner("test")))
	},
	"a watch that lags has every change in order, and no write without effect": func(f fixture) {
		from := &client.ListOptions{Namespace: f.name, Raw: &metav1.ListOptions{ResourceVersion: f.sm.ResourceVersion}}
		w, err := f.c.Watch(ctx, &v1beta1.ScheduledMachineList{}, from)
		f.NoError(err)
		defer w.Stop()
		defer time.AfterFunc(time.Minute, w.Stop).Stop()
		for _, priority := range []string{"1", "1", "2"} {
			f.NoError(f.c.Patch(ctx, f.sm, merge(`{"spec":{"priority":`+priority+`}}`)))
		}
		f.NoError(f.c.Delete(ctx, f.sm))
		var seen []string
		for event := range w.ResultChan() {
			if seen = append(seen, fmt.Sprint(event.Type, " ", *event.Object.(*v1beta1.ScheduledMachine).Spec.Priority)); event.Type == watch.Deleted {
				break
			}
		}
		f.Equal([]string{"MODIFIED 1", "MODIFIED 2", "DELETED 2"}, seen)
	},
}
