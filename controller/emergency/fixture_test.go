package emergency

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// fixture is a machine with three pods in its cluster, whose Node requests its removal.
type fixture struct {
	t                 *testing.T
	sm                *v1beta1.ScheduledMachine
	cluster, machine  *unstructured.Unstructured
	infrastructure    *unstructured.Unstructured
	node              *corev1.Node
	management, child *apiserver.Client
	children          childcluster.Fake
	now               time.Time
	podFinalizers     []string

	mu     sync.Mutex
	writes []string
	// intercept, if set, runs the n-th write, counted from 0.
	intercept func(n int, run func() error) error
}

func newFixture(t *testing.T, changes ...func(*fixture)) *fixture {
	t.Helper()
	f := &fixture{t: t, now: time.Date(2026, 4, 19, 21, 30, 0, 0, time.UTC), children: childcluster.NewFake()}
	f.sm = &v1beta1.ScheduledMachine{}
	f.sm.Namespace, f.sm.Name, f.sm.UID = "team-a", "ws-1", "sm-1"
	f.sm.Spec.ClusterName, f.sm.Spec.KillIfCommands = "child", []string{"java"}
	f.sm.Spec.BootstrapSpec = v1beta1.ObjectTemplate{
		APIVersion: "bootstrap.cluster.x-k8s.io/v1beta1", Kind: "K0sWorkerConfig", Spec: runtime.RawExtension{Raw: []byte(`{}`)},
	}
	f.sm.Spec.InfrastructureSpec = v1beta1.ObjectTemplate{
		APIVersion: "infrastructure.cluster.x-k8s.io/v1beta1", Kind: "RemoteMachine", Spec: runtime.RawExtension{Raw: []byte(`{"address":"10.0.0.1"}`)},
	}
	f.sm.Status.LastScheduledTime = &metav1.Time{Time: f.now.Add(-2 * time.Hour)}
	f.cluster = capi.EmptyCluster()
	f.cluster.SetNamespace("team-a")
	f.cluster.SetName("child")
	f.machine = capi.Machine(f.sm)
	f.machine.SetUID("m-1")
	require.NoError(t, unstructured.SetNestedField(f.machine.Object, "ws-1", "status", "nodeRef", "name"))
	require.NoError(t, unstructured.SetNestedField(f.machine.Object, "ws-1", "spec", "bootstrap", "dataSecretName"))
	f.infrastructure, _ = capi.Infrastructure(f.sm)
	f.node = &corev1.Node{
		Name: "ws-1", UID: "n-1", CreationTimestamp: metav1.NewTime(f.now.Add(-2 * time.Hour)),
		Annotations: map[string]string{
			reclaim.AnnotationRequested: "true", reclaim.AnnotationReason: reclaim.ProcessMatch("java"),
			reclaim.AnnotationRequestedAt: f.now.Add(-time.Second).Format(time.RFC3339),
		}}
	for _, change := range changes {
		change(f)
	}
	f.start()
	return f
}

func (f *fixture) start() {
	management := []client.Object{f.sm}
	for _, object := range []*unstructured.Unstructured{f.cluster, f.machine, f.infrastructure} {
		if object != nil {
			management = append(management, object)
		}
	}
	f.management = apiserver.With(management...)
	child := []client.Object{}
	if f.node != nil {
		child = append(child, f.node)
	}
	for i := range 3 {
		pod := &corev1.Pod{Namespace: "default", Name: fmt.Sprintf("app-%d", i), Finalizers: f.podFinalizers}
		pod.Spec.NodeName = "ws-1"
		child = append(child, pod)
	}
	f.child = apiserver.With(child...)
	f.children.Connect(childcluster.Key(f.sm), f.child, f.child.Writes(f.write))
}

// report sets a condition as package scheduledmachine does.
func (f *fixture) report(kind string, status metav1.ConditionStatus, reason string) {
	f.sm.Status.Conditions = append(f.sm.Status.Conditions, metav1.Condition{Type: kind, Status: status, Reason: reason, Message: "It belongs to another client"})
}

// ownCleanUp replaces the clean-up commands of the Machine by commands of the user.
func (f *fixture) ownCleanUp() {
	annotations := f.machine.GetAnnotations()
	delete(annotations, v1beta1.CleansPodsAnnotation)
	f.machine.SetAnnotations(annotations)
}

func (f *fixture) write(name string, run func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := len(f.writes)
	f.writes = append(f.writes, name)
	if f.intercept != nil {
		return f.intercept(n, run)
	}
	return run()
}

// reconciler returns a new Reconciler without any state, as after a restart.
func (f *fixture) reconciler() *Reconciler {
	counted, err := metrics.New(prometheus.NewRegistry(), time.Now)
	require.NoError(f.t, err)
	return &Reconciler{
		Client: f.management.Writes(f.write), Live: f.management, Children: f.children.Cache, Metrics: counted,
		Events: events.NewFakeRecorder(1000), Now: func() time.Time { return f.now }, PodKillWait: 10 * time.Second,
	}
}

// reconcile reconciles once, without an error.
func (f *fixture) reconcile(r *Reconciler) ctrl.Result {
	f.t.Helper()
	result, err := r.Reconcile(f.t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)})
	require.NoError(f.t, err)
	return result
}

// reconcileUntilStable reconciles until nothing changes, and returns an error that persists.
func (f *fixture) reconcileUntilStable(r *Reconciler) error {
	f.t.Helper()
	var err error
	for range 50 {
		var result ctrl.Result
		result, err = r.Reconcile(f.t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)})
		f.now = f.now.Add(max(result.RequeueAfter, time.Millisecond))
		if err == nil && result.RequeueAfter == 0 {
			return nil
		}
		if errors.Is(err, errKilled) {
			return err
		}
	}
	return fmt.Errorf("the reconcile keeps failing: %w", err)
}

var errKilled = errors.New("killed")

func (f *fixture) stored() *v1beta1.ScheduledMachine {
	f.t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(f.t, f.management.Get(f.t.Context(), client.ObjectKeyFromObject(f.sm), sm))
	return sm
}

func exists(t *testing.T, c client.Reader, object client.Object) bool {
	t.Helper()
	err := c.Get(context.WithoutCancel(t.Context()), client.ObjectKeyFromObject(object), object.DeepCopyObject().(client.Object))
	require.True(t, err == nil || apierrors.IsNotFound(err), "%v", err)
	return err == nil
}

func (f *fixture) events() map[string]int {
	f.t.Helper()
	var all eventsv1.EventList
	require.NoError(f.t, f.management.List(f.t.Context(), &all))
	reasons := map[string]int{}
	for _, event := range all.Items {
		reasons[event.Reason]++
	}
	return reasons
}

func (f *fixture) pods() int {
	f.t.Helper()
	var pods corev1.PodList
	require.NoError(f.t, f.child.List(f.t.Context(), &pods))
	return len(pods.Items)
}
