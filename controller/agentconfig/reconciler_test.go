package agentconfig

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// fixture is a management cluster and one child cluster, both in memory.
type fixture struct {
	*Reconciler
	t          *testing.T
	management client.WithWatch
	child      client.Client
	children   childcluster.Fake
	recorder   *events.FakeRecorder
	// statuses counts the status writes, refuse fails the child cluster's writes.
	statuses int
	refuse   func() error
}

func newFixture(t *testing.T, machines ...*v1beta1.ScheduledMachine) *fixture {
	t.Helper()
	f := &fixture{t: t, children: childcluster.NewFake(), recorder: events.NewFakeRecorder(100), refuse: func() error { return nil }}
	f.management = f.newManagement()
	f.child = fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		Apply: func(ctx context.Context, c client.WithWatch, object runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
			return cmpErr(f.refuse(), func() error { return c.Apply(ctx, object, opts...) })
		},
	}).WithObjects(&appsv1.DaemonSet{
		Namespace: reclaim.Namespace, Name: installerName, Labels: map[string]string{"app.kubernetes.io/name": installerName},
	}).Build()
	f.Reconciler = &Reconciler{
		Client: f.management, Live: f.management, Latest: f.management, Children: f.children.Cache, Management: "management", Events: f.recorder,
	}
	for _, sm := range machines {
		f.join(sm)
	}
	f.connect()
	return f
}

func cmpErr(err error, next func() error) error {
	if err != nil {
		return err
	}
	return next()
}

func (f *fixture) newManagement() client.WithWatch {
	kinds := runtime.NewScheme()
	require.NoError(f.t, scheme.AddToScheme(kinds))
	require.NoError(f.t, v1beta1.AddToScheme(kinds))
	machine := capi.Kind("Machine")
	kinds.AddKnownTypeWithName(machine, &unstructured.Unstructured{})
	kinds.AddKnownTypeWithName(machine.GroupVersion().WithKind("MachineList"), &unstructured.UnstructuredList{})
	builder := fake.NewClientBuilder().WithScheme(kinds).WithStatusSubresource(&v1beta1.ScheduledMachine{}).
		WithInterceptorFuncs(interceptor.Funcs{SubResourcePatch: func(ctx context.Context, c client.Client, _ string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			f.statuses++
			return c.Status().Patch(ctx, o, p, opts...)
		}})
	for _, index := range childcluster.Indexes() {
		builder.WithIndex(index.Object, index.Field, index.Values)
	}
	return builder.Build()
}

// join creates a ScheduledMachine whose Machine is in the child cluster.
func (f *fixture) join(sm *v1beta1.ScheduledMachine) {
	f.t.Helper()
	sm.UID, sm.Spec.ClusterName = types.UID("sm-"+sm.Name), "child"
	require.NoError(f.t, f.management.Create(f.t.Context(), sm))
	machine := capi.Machine(sm)
	require.NoError(f.t, unstructured.SetNestedField(machine.Object, sm.Name, "status", "nodeRef", "name"))
	require.NoError(f.t, f.management.Create(f.t.Context(), machine))
	require.NoError(f.t, f.child.Create(f.t.Context(), &corev1.Node{Name: sm.Name}))
}

func (f *fixture) connect() {
	f.children.Connect(childKey("child"), childcluster.FakeReader(f.child), f.child)
}

func (f *fixture) reconcile() error {
	_, err := f.Reconcile(f.t.Context(), ctrl.Request{NamespacedName: types.NamespacedName(childKey("child"))})
	return err
}

func (f *fixture) ready(name string) *metav1.Condition {
	f.t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(f.t, f.management.Get(f.t.Context(), client.ObjectKey{Namespace: "team-a", Name: name}, sm))
	return meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady)
}

// update changes the spec and status of a ScheduledMachine.
func (f *fixture) update(name string, edit func(*v1beta1.ScheduledMachine)) {
	f.t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(f.t, f.management.Get(f.t.Context(), client.ObjectKey{Namespace: "team-a", Name: name}, sm))
	before := sm.Spec.DeepCopy()
	edit(sm)
	if !equality.Semantic.DeepEqual(*before, sm.Spec) {
		sm.Generation++
	}
	status := sm.Status
	require.NoError(f.t, f.management.Update(f.t.Context(), sm))
	sm.Status = status
	require.NoError(f.t, f.management.Status().Update(f.t.Context(), sm))
}

// placed returns reclaim.toml and the label of a Node.
func (f *fixture) placed(name string) (text, label string) {
	f.t.Helper()
	configMap, node := &corev1.ConfigMap{}, &corev1.Node{}
	err := f.child.Get(f.t.Context(), client.ObjectKey{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(name)}, configMap)
	require.NoError(f.t, client.IgnoreNotFound(err))
	require.NoError(f.t, client.IgnoreNotFound(f.child.Get(f.t.Context(), client.ObjectKey{Name: name}, node)))
	return configMap.Data[reclaim.ConfigKey], node.Labels[reclaim.LabelAgent]
}

func TestReconcile_ConfiguresAndCleansUp(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"), machineNamed("ws-2"))
	require.NoError(t, f.reconcile())
	require.NoError(t, f.reconcile())
	text, label := f.placed("ws-1")
	require.Contains(t, text, "java")
	require.Equal(t, reclaim.LabelAgentEnabled, label)
	require.Equal(t, v1beta1.ReasonInstalling, f.ready("ws-1").Reason)
	text, label = f.placed("ws-2")
	require.Empty(t, text+label)
	require.Nil(t, f.ready("ws-2"))

	written := f.statuses
	require.NoError(t, f.reconcile())
	require.Equal(t, written, f.statuses, "a second reconcile does not write")

	f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillIfCommands = nil })
	require.NoError(t, f.reconcile())
	require.NoError(t, f.reconcile())
	text, label = f.placed("ws-1")
	require.Empty(t, text+label)
	require.Nil(t, f.ready("ws-1"))
}

func TestReconcile_OutageCostsOneStatusWritePerMachine(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"), machineNamed("ws-2", "java"))
	require.NoError(t, f.reconcile())
	require.NoError(t, f.reconcile())
	before := f.statuses
	f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillIfCommands = []string{"idea"} })
	port := 50000
	reset := func() error {
		port++
		return fmt.Errorf("read tcp 10.0.0.1:%d->10.0.0.2:6443: read: connection reset by peer", port)
	}
	f.refuse = reset
	for range 10 {
		require.Error(t, f.reconcile())
	}
	for range 10 {
		f.children.Lose(childKey("child"), childcluster.Explain(reset()))
		require.NoError(t, f.reconcile())
	}
	require.Equal(t, 2, f.statuses-before)
	require.Equal(t, v1beta1.ReasonUnreachable, f.ready("ws-1").Reason)

	f.refuse = func() error { return nil }
	f.connect()
	require.NoError(t, f.reconcile())
	text, _ := f.placed("ws-1")
	require.Contains(t, text, "idea")
}

func TestReconcile_RefusedWriteIsACondition(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"))
	f.refuse = func() error { return apierrors.NewForbidden(corev1.Resource("configmaps"), "x", errors.New("quota")) }
	require.ErrorContains(t, f.reconcile(), "quota")
	require.Equal(t, v1beta1.ReasonNotProjected, f.ready("ws-1").Reason)
	require.Contains(t, f.ready("ws-1").Message, "rejected the request: Forbidden")
}

// removals are the kinds of removal without drain, as changes of the status.
var removals = map[string]struct {
	begin, end func(*v1beta1.ScheduledMachineStatus)
}{
	"reclaim": {
		func(s *v1beta1.ScheduledMachineStatus) { s.Reclaim = &v1beta1.ReclaimStatus{ID: "1"} },
		func(s *v1beta1.ScheduledMachineStatus) { s.Reclaim.MachineGoneAt = new(metav1.NowMicro()) },
	},
	"kill switch": {
		func(s *v1beta1.ScheduledMachineStatus) { s.Termination = &v1beta1.Removal{} },
		func(s *v1beta1.ScheduledMachineStatus) { s.Termination.MachineGoneAt = new(metav1.NowMicro()) },
	},
}

func TestReconcile_InstallsNoAgentDuringRemoval(t *testing.T) {
	for name, tt := range removals {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, machineNamed("ws-1", "java"), machineNamed("ws-2", "java"))
			f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { tt.begin(&sm.Status) })
			require.NoError(t, f.reconcile())
			text, label := f.placed("ws-1")
			require.Empty(t, text+label)
			_, label = f.placed("ws-2")
			require.Equal(t, reclaim.LabelAgentEnabled, label, "other machines get their agent")
		})
	}
}

func TestReconcile_SkipsMachineDuringRemoval(t *testing.T) {
	for name, tt := range removals {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, machineNamed("ws-1", "java"))
			require.NoError(t, f.reconcile())
			require.NoError(t, f.reconcile())
			f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { tt.begin(&sm.Status) })
			written := f.statuses
			require.NoError(t, f.child.Delete(t.Context(), &corev1.Node{Name: "ws-1"}))
			require.NoError(t, f.reconcile())
			text, _ := f.placed("ws-1")
			require.NotEmpty(t, text)
			require.Equal(t, written, f.statuses)

			f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { tt.end(&sm.Status) })
			require.NoError(t, f.reconcile())
			text, _ = f.placed("ws-1")
			require.Empty(t, text)
			require.Equal(t, v1beta1.ReasonNoNode, f.ready("ws-1").Reason)
		})
	}
}

func TestReconcile_WaitsForTheFirstConnection(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"))
	f.children.Disconnect(childKey("child"))
	require.NoError(t, f.reconcile())
	require.Zero(t, f.statuses)
}

func TestCleanup_RemovesAllObjects(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"))
	require.NoError(t, f.reconcile())
	f.Cleanup(t.Context(), childKey("child"))
	text, label := f.placed("ws-1")
	require.Empty(t, text+label)
}

// staleCache is the client of a manager whose watch of ScheduledMachines has stalled.
type staleCache struct {
	client.Client
	machines v1beta1.ScheduledMachineList
}

func (c staleCache) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	if machines, ok := list.(*v1beta1.ScheduledMachineList); ok {
		c.machines.DeepCopyInto(machines)
		return nil
	}
	return c.Client.List(ctx, list, opts...)
}

func (c staleCache) Get(ctx context.Context, key client.ObjectKey, object client.Object, opts ...client.GetOption) error {
	if machine, ok := object.(*v1beta1.ScheduledMachine); ok {
		c.machines.Items[0].DeepCopyInto(machine)
		return nil
	}
	return c.Client.Get(ctx, key, object, opts...)
}

func TestReport_RetriesWithStaleCache(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"))
	stale := staleCache{Client: f.management}
	require.NoError(t, f.management.List(t.Context(), &stale.machines))
	f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Status.Phase = v1beta1.PhaseActive })
	f.Client = stale
	require.NoError(t, f.reconcile())
	require.Equal(t, v1beta1.ReasonInstalling, f.ready("ws-1").Reason)
}

// A removal begins after the pass has listed the ScheduledMachines.
func TestReport_DoesNotWriteWhileAMachineIsRemoved(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java"))
	require.NoError(t, f.reconcile())
	listed, err := f.readDesired(t.Context(), childKey("child"), newObserved("", nil, nil, nil))
	require.NoError(t, err)
	f.update("ws-1", func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "1", ObservedAt: metav1.NowMicro()}
	})
	before, requests := f.statuses, 0
	f.Live = interceptor.NewClient(f.management, interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			requests++
			return nil
		},
	})
	retry, err := f.Reconciler.report(t.Context(), listed, &observed{}, nil)
	require.NoError(t, err)
	require.False(t, retry)
	require.Equal(t, before, f.statuses)
	require.Zero(t, requests)
}

// spec.killIfCommands changes after the pass has listed the ScheduledMachines. The watch that feeds the
// cache may have stalled.
func TestReport_DoesNotConfirmAnOutdatedList(t *testing.T) {
	for _, stalled := range []bool{false, true} {
		f := newFixture(t, machineNamed("ws-1", "java"))
		require.NoError(t, f.reconcile())
		require.NoError(t, f.reconcile())
		f.report("ws-1", []string{"java"})
		connection, err := f.children.Get(childKey("child"))
		require.NoError(t, err)
		seen, err := f.readChild(t.Context(), childKey("child"), connection)
		require.NoError(t, err)
		listed, err := f.readDesired(t.Context(), childKey("child"), seen)
		require.NoError(t, err)
		f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillIfCommands = []string{"java", "idea"} })
		if stalled {
			f.Client = interceptor.NewClient(f.management, interceptor.Funcs{
				Get: func(_ context.Context, _ client.WithWatch, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
					listed[0].sm.DeepCopyInto(into.(*v1beta1.ScheduledMachine))
					return nil
				},
			})
		}
		retry, err := f.Reconciler.report(t.Context(), listed, seen, nil)
		require.NoError(t, err)
		require.True(t, retry)
		require.NotEqual(t, metav1.ConditionTrue, f.ready("ws-1").Status, "stalled: %t", stalled)
	}
}

func TestNodeGone_SavesStatusWrite(t *testing.T) {
	f := newFixture(t, machineNamed("ws-1", "java", "idea"))
	require.NoError(t, f.reconcile())
	require.NoError(t, f.child.Delete(t.Context(), &corev1.Node{Name: "ws-1"}))
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, f.management.Get(t.Context(), client.ObjectKey{Namespace: "team-a", Name: "ws-1"}, sm))
	NodeGone(sm)
	require.NoError(t, f.management.Status().Update(t.Context(), sm))
	before := f.statuses
	require.NoError(t, f.reconcile())
	require.Equal(t, v1beta1.ReasonNoNode, f.ready("ws-1").Reason)
	require.Equal(t, before, f.statuses)
}
