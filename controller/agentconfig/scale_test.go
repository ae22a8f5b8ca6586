package agentconfig

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/queueing"
)

// fleet is a fake of the informer caches of a management cluster and of its child cluster, in which
// every machine has its agent. It finds objects by name and by index.
type fleet struct {
	client.Client
	scheduled []v1beta1.ScheduledMachine
	machines  []unstructured.Unstructured
	nodes     []corev1.Node
	configs   []corev1.ConfigMap
	index     map[string]int
	// read counts the objects that were returned.
	read int
}

func newFleet(t testing.TB, r *Reconciler, size int) *fleet {
	t.Helper()
	f := &fleet{index: map[string]int{}}
	for i := range size {
		name := fmt.Sprintf("ws-%d", i)
		sm := machineNamed(name, "java")
		sm.UID, sm.Spec.ClusterName = types.UID("sm-"+name), "child"
		machine := capi.Machine(sm)
		require.NoError(t, unstructured.SetNestedField(machine.Object, name, "status", "nodeRef", "name"))
		l, err := newList(sm)
		require.NoError(t, err)
		owner := r.ownerID(childKey("child"))
		f.index[name] = i
		f.scheduled, f.machines = append(f.scheduled, *sm), append(f.machines, *machine)
		f.nodes = append(f.nodes, *nodeNamed(name, label("enabled"), markedBy(owner), stateText(t, "armed", l.config)))
		f.configs = append(f.configs, *configFor(name, owner, l.text))
	}
	return f
}

func (f *fleet) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	i, ok := f.index[key.Name]
	if !ok {
		return apierrors.NewNotFound(corev1.Resource("any"), key.Name)
	}
	f.read++
	switch into := into.(type) {
	case *v1beta1.ScheduledMachine:
		*into = f.scheduled[i]
	case *corev1.Node:
		*into = f.nodes[i]
	}
	return nil
}

func (f *fleet) List(_ context.Context, into client.ObjectList, opts ...client.ListOption) error {
	options := (&client.ListOptions{}).ApplyOptions(opts)
	switch into := into.(type) {
	case *v1beta1.ScheduledMachineList:
		if options.FieldSelector != nil {
			if node, is := options.FieldSelector.RequiresExactMatch("status.nodeNames"); is {
				into.Items = f.referringTo(node)
				break
			}
		}
		into.Items = append(into.Items, f.scheduled...)
	case *unstructured.UnstructuredList:
		into.Items = append(into.Items, f.machines...)
	case *corev1.NodeList:
		into.Items = append(into.Items, f.nodes...)
	case *corev1.ConfigMapList:
		into.Items = append(into.Items, f.configs...)
	case *corev1.NamespaceList:
		into.Items = []corev1.Namespace{{Name: reclaim.Namespace, Labels: map[string]string{reclaim.PodSecurityLabel: "privileged"}}}
	}
	f.read += lengthOf(into)
	return nil
}

func lengthOf(list client.ObjectList) int {
	if all, ok := list.(*v1beta1.ScheduledMachineList); ok {
		return len(all.Items)
	}
	return 0
}

func (f *fleet) referringTo(node string) []v1beta1.ScheduledMachine {
	i, ok := f.index[node]
	if !ok {
		return nil
	}
	return f.scheduled[i : i+1]
}

// Status stores what a reconcile writes.
func (f *fleet) Status() client.SubResourceWriter { return statusOf{fleet: f} }

type statusOf struct {
	client.SubResourceWriter
	*fleet
}

func (s statusOf) Patch(_ context.Context, object client.Object, _ client.Patch, _ ...client.SubResourcePatchOption) error {
	s.scheduled[s.index[object.GetName()]] = *object.(*v1beta1.ScheduledMachine)
	return nil
}

const fleetSize = 5000

// BenchmarkReconcile measures a reconcile of a child cluster that needs no change.
func BenchmarkReconcile(b *testing.B) {
	children := childcluster.NewFake()
	r := &Reconciler{Children: children.Cache, Management: "m"}
	f := newFleet(b, r, fleetSize)
	r.Client = f
	children.Connect(childKey("child"), f, nil)
	pass := func() {
		_, err := r.Reconcile(b.Context(), ctrl.Request{NamespacedName: types.NamespacedName(childKey("child"))})
		require.NoError(b, err)
	}
	pass()
	for b.Loop() {
		pass()
	}
}

// BenchmarkNodeSource measures the cost of a new connection, which adds every Node.
func BenchmarkNodeSource(b *testing.B) {
	children := childcluster.NewFake()
	f := newFleet(b, &Reconciler{}, fleetSize)
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	defer queue.ShutDown()
	source := queueing.NodeSource(f, children.Cache, func(_, _ *childcluster.Node) bool { return true })
	require.NoError(b, source.Start(b.Context(), queue))
	for b.Loop() {
		for i := range f.nodes {
			children.NodeChanged(childKey("child"), nil, &f.nodes[i])
		}
	}
	require.Equal(b, fleetSize, queue.Len())
}
