package orphan

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// fixture is a ScheduledMachine whose Machine is gone, and the Node of its host.
type fixture struct {
	sm      *v1beta1.ScheduledMachine
	cluster *unstructured.Unstructured
	node    *corev1.Node
	others  []client.Object
	// pause is the time between two reconciles.
	pause time.Duration
}

func TestReconcile_DeletesTheNodeOfAReturnedHost(t *testing.T) {
	now := time.Date(2026, 4, 19, 21, 30, 0, 0, time.UTC)
	lastHost := func(id string) func(*fixture) {
		return func(f *fixture) {
			f.node.Name, f.node.Labels, f.node.Status.NodeInfo.MachineID = "desk-7", nil, id
			f.sm.Status.LastHost = &v1beta1.HostIdentity{NodeName: "desk-7", MachineID: "id-7"}
		}
	}
	requestDuring := func(removal v1beta1.Removal) func(*fixture) {
		return func(f *fixture) {
			f.node.Annotations = map[string]string{reclaim.AnnotationRequested: "true"}
			f.sm.Spec.KillIfCommands, f.sm.Status.Reclaim = []string{"java"}, &v1beta1.ReclaimStatus{ID: "x", Removal: removal}
		}
	}
	for name, tt := range map[string]struct {
		change func(*fixture)
		stays  bool
		retry  time.Duration
	}{
		"no Machine": {change: func(*fixture) {}},
		"held out": {change: func(f *fixture) {
			f.sm.Status = v1beta1.ScheduledMachineStatus{Reclaim: &v1beta1.ReclaimStatus{ID: "x", MachineGoneAt: new(metav1.NewMicroTime(now))}}
		}},
		"during a removal":              {func(f *fixture) { f.sm.Status.Termination = &v1beta1.Removal{} }, true, time.Second},
		"host that keeps its host name": {change: lastHost("id-7")},
		"another host with that name":   {lastHost("id-8"), true, 0},
		"restored without a status":     {change: func(f *fixture) { f.sm.Status = v1beta1.ScheduledMachineStatus{} }},
		"restored just now": {func(f *fixture) {
			f.sm.Status, f.sm.CreationTimestamp = v1beta1.ScheduledMachineStatus{}, metav1.NewTime(now)
		}, true, checkInterval},
		"its request is being handled":                    {requestDuring(v1beta1.Removal{NodeUID: "n-1"}), true, time.Second},
		"its removal has failed to delete it":             {change: requestDuring(v1beta1.Removal{NodeUID: "n-1", MachineGoneAt: new(metav1.NewMicroTime(now))})},
		"a request during the removal of an earlier Node": {change: requestDuring(v1beta1.Removal{NodeUID: "n-0"})},
		"its removal is stuck": {change: func(f *fixture) {
			requestDuring(v1beta1.Removal{NodeUID: "n-1"})(f)
			f.pause = removalLimit
		}, retry: time.Second},

		"paused Cluster":          {func(f *fixture) { f.cluster.Object["spec"] = map[string]any{"paused": true} }, true, checkInterval},
		"no Cluster":              {func(f *fixture) { f.cluster.SetName("another") }, true, checkInterval},
		"Node of another machine": {func(f *fixture) { f.node.Name, f.node.Labels = "ws-2", nil }, true, 0},
		"claimed by another ScheduledMachine": {func(f *fixture) {
			machine := capi.Machine(f.sm)
			machine.SetName("ws-2")
			machine.Object["status"] = map[string]any{"nodeRef": map[string]any{"name": "ws-1"}}
			f.others = append(f.others, machine)
		}, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fixture{sm: &v1beta1.ScheduledMachine{}, cluster: capi.EmptyCluster(), node: &corev1.Node{}}
			f.sm.Namespace, f.sm.Name, f.sm.Spec.ClusterName, f.sm.Status.LastScheduledTime = "team-a", "ws-1", "child", new(metav1.NewTime(now))
			f.cluster.SetNamespace("team-a")
			f.cluster.SetName("child")
			f.node.Name, f.node.UID, f.node.Labels = "ws-1", "n-1", map[string]string{childcluster.MachineNameLabel: "ws-1"}
			tt.change(f)
			management, child, children := apiserver.With(append(f.others, f.sm, f.cluster)...), apiserver.With(f.node), childcluster.NewFake()
			children.Connect(childcluster.Key(f.sm), child, child)
			counted, err := metrics.New(prometheus.NewRegistry(), time.Now)
			require.NoError(t, err)
			now := now // each case advances its own clock
			r := &Reconciler{Client: management, Live: management, Children: children.Cache, Metrics: counted, Now: func() time.Time { return now }}

			var result ctrl.Result
			for range 2 { // the deletion of the Node is a watch event
				result, err = r.Reconcile(t.Context(), ctrl.Request{NamespacedName: types.NamespacedName(childcluster.Key(f.sm))})
				require.NoError(t, err)
				now = now.Add(f.pause)
			}
			require.Equal(t, tt.retry, result.RequeueAfter)
			require.Equal(t, tt.stays, child.Get(t.Context(), client.ObjectKeyFromObject(f.node), f.node) == nil)
		})
	}
}
