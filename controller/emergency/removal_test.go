package emergency

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/internal/times"
)

// removed checks the state after a complete removal.
func (f *fixture) removed() *v1beta1.ScheduledMachine {
	f.t.Helper()
	require.False(f.t, exists(f.t, f.child, f.node))
	require.False(f.t, exists(f.t, f.management, f.machine))
	require.Zero(f.t, f.pods())
	sm := f.stored()
	require.Nil(f.t, sm.Status.RemovalUnderWay())
	return sm
}

func TestReconcile_StoresRecordBeforeDeletes(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	sm := f.removed()
	record := sm.Status.Reclaim
	require.True(t, record.Holds())
	require.Equal(t, "process-match: java", record.Reason)
	require.EqualValues(t, 3, record.PodsDeleted)
	for name, at := range map[string]any{
		"cordon": record.CordonedAt, "pods deleted": record.PodsDeletedAt, "pods gone": record.PodsGoneAt,
		"Node": record.NodeDeletedAt, "Machine": record.MachineDeletedAt, "Machine gone": record.MachineGoneAt,
	} {
		require.NotNil(t, at, name)
	}
	require.Equal(t, map[string]int{v1beta1.ReasonEmergencyReclaim: 1}, f.events())

	at := func(write string) int {
		require.Contains(t, f.writes, write)
		return slices.Index(f.writes, write)
	}
	stored := at("patch ScheduledMachine/status")
	require.Less(t, stored, at("delete Node"))
	require.Less(t, stored, at("delete Machine"))
	require.Less(t, at("delete Node"), at("create Event"))
	require.Less(t, at("delete Machine"), at("create Event"))
	require.Less(t, at("delete Machine"), at("delete RemoteMachine"))
	require.Less(t, at("delete Machine"), at("patch ScheduledMachine"))
	require.Len(t, f.writes, 11, "3 pods, cordon, Node; record, Machine, RemoteMachine, hold, event, final status: %v", f.writes)
}

// The controller is killed before each write, and before the response to each write. A new one has
// to continue from the stored state.
func TestReconcile_ResumesAfterCrashBetweenAnyTwoWrites(t *testing.T) {
	for _, killSwitch := range []bool{false, true} {
		for _, lost := range []bool{false, true} {
			for n := 0; crashAt(t, n, killSwitch, lost); n++ {
				require.Less(t, n, 20)
			}
		}
	}
}

// crashAt kills the controller at its n-th write. If lost is true, the API server has carried out
// the write, but the controller gets no response. It reports whether there was such a write.
func crashAt(t *testing.T, n int, killSwitch, lost bool) bool {
	t.Helper()
	f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch = killSwitch })
	f.intercept = func(write int, run func() error) error {
		if write < n {
			return run()
		}
		if write == n && lost {
			_ = run()
		}
		return errKilled
	}
	killed := f.reconcileUntilStable(f.reconciler()) != nil
	f.intercept = nil
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	sm := f.removed()
	if !killSwitch {
		require.True(t, sm.Status.Reclaim.Holds())
		require.Equal(t, 1, f.events()[v1beta1.ReasonEmergencyReclaim], "killed at write %d: %v", n, f.writes)
	}
	return killed
}

// Pods that have a finalizer or ignore SIGTERM remain for a while.
func TestReconcile_MachineWaitsForPodsUnlessHostKillsThem(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*fixture)
		waits  bool
		infra  bool
	}{
		"clean-up commands kill the pods": {func(*fixture) {}, false, false},
		"clean-up commands of the user":   {func(f *fixture) { f.ownCleanUp() }, true, false},
		"a deletion hook":                 {withDeletionHook, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, func(f *fixture) { f.podFinalizers = []string{"batch.kubernetes.io/job-tracking"} }, tt.change)
			began := f.now
			r := f.reconciler()
			_, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)})
			require.NoError(t, err)
			require.Equal(t, tt.waits, exists(t, f.management, f.machine))
			require.Equal(t, tt.waits || tt.infra, exists(t, f.management, f.infrastructure))
			require.NoError(t, f.reconcileUntilStable(r))
			record := f.stored().Status.Reclaim
			require.Equal(t, tt.waits, record.MachineDeletedAt.Sub(began) >= 10*time.Second)
		})
	}
}

func TestReconcile_KeepsMachineWithoutValidRequest(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*fixture)
		reason string
	}{
		"no request":                 {func(f *fixture) { f.node.Annotations = nil }, ""},
		"a request that is not true": {func(f *fixture) { f.node.Annotations[reclaim.AnnotationRequested] = "True" }, ""},
		"no opt-in":                  {func(f *fixture) { f.sm.Spec.KillIfCommands = nil }, "ReclaimIgnored"},
		"Machine of another owner":   {func(f *fixture) { f.machine.SetAnnotations(nil) }, ""},
		"Machine of another owner, already reported": {func(f *fixture) {
			f.machine.SetAnnotations(nil)
			f.report(v1beta1.ConditionReady, metav1.ConditionFalse, v1beta1.ReasonNameTaken)
		}, "ReclaimNotOwned"},
		"moved to another management cluster": {func(f *fixture) {
			f.sm.Annotations = map[string]string{capi.DeleteForMoveAnnotation: ""}
		}, ""},
		"request of a completed reclaim": {func(f *fixture) {
			f.sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "x", ReleasedAt: new(times.Micro(f.now))}
			f.sm.Status.Reclaim.NodeUID, f.sm.Status.Reclaim.MachineGoneAt = "n-1", new(times.Micro(f.now))
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, tt.change)
			r := f.reconciler()
			require.NoError(t, f.reconcileUntilStable(r))
			require.NoError(t, f.reconcileUntilStable(r), "a second reconcile changes nothing")
			require.True(t, exists(t, f.child, f.node))
			require.True(t, exists(t, f.management, f.machine))
			require.Equal(t, 3, f.pods())
			condition := meta.FindStatusCondition(f.stored().Status.Conditions, v1beta1.ConditionReclaimed)
			if tt.reason == "" {
				require.Nil(t, condition)
				require.Empty(t, f.events())
				return
			}
			require.Equal(t, tt.reason, condition.Reason)
			require.Equal(t, map[string]int{tt.reason: 1}, f.events())
		})
	}
}

func TestReconcile_SuspendedRequestWaits(t *testing.T) {
	f := newFixture(t)
	r := f.reconciler()
	r.Suspended = true
	require.NoError(t, f.reconcileUntilStable(r))
	require.True(t, exists(t, f.child, f.node))
	require.Equal(t, map[string]int{"ReclaimSuspended": 1}, f.events())
	require.NoError(t, f.reconcileUntilStable(f.reconciler()), "without --suspend-eject")
	f.removed()
}

func TestReconcile_OptInClearsStaleRequest(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.sm.Spec.KillIfCommands = nil })
	r := f.reconciler()
	require.NoError(t, f.reconcileUntilStable(r))
	sm := f.stored()
	sm.Spec.KillIfCommands = []string{"java"}
	require.NoError(t, f.management.Update(t.Context(), sm))
	require.NoError(t, f.reconcileUntilStable(r))
	require.NoError(t, f.reconcileUntilStable(r))
	node := &corev1.Node{}
	require.NoError(t, f.child.Get(t.Context(), client.ObjectKeyFromObject(f.node), node))
	require.Empty(t, node.Annotations)
	require.Nil(t, meta.FindStatusCondition(f.stored().Status.Conditions, v1beta1.ConditionReclaimed))
}

// The owner empties killIfCommands while the record is being stored.
func TestReconcile_OptOutBeforeRecordCancelsRemoval(t *testing.T) {
	f := newFixture(t)
	r := f.reconciler()
	stale := f.stored()
	changed := f.stored()
	changed.Spec.KillIfCommands = nil
	require.NoError(t, f.management.Update(t.Context(), changed))
	s := r.scope(t.Context(), stale)
	begun, err := r.beginReclaim(t.Context(), s)
	require.True(t, begun)
	require.NoError(t, err)
	_, err = r.remove(t.Context(), s)
	require.NoError(t, err)
	node := &corev1.Node{}
	require.NoError(t, f.child.Get(t.Context(), client.ObjectKeyFromObject(f.node), node))
	require.False(t, node.Spec.Unschedulable)
	require.True(t, exists(t, f.management, f.machine))
	require.Nil(t, f.stored().Status.Reclaim)
}

// The informer cache can lag by half a minute, which must not delay the removal.
func TestReconcile_CompletesWithLaggingCache(t *testing.T) {
	f := newFixture(t)
	r := f.reconciler()
	stale := f.stored()
	r.Client = interceptor.NewClient(f.management, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, name client.ObjectKey, into client.Object, options ...client.GetOption) error {
			if sm, ok := into.(*v1beta1.ScheduledMachine); ok {
				stale.DeepCopyInto(sm)
				return nil
			}
			return c.Get(ctx, name, into, options...)
		},
	})
	require.NoError(t, f.reconcileUntilStable(r))
	f.removed()
	require.Equal(t, 1, f.events()[v1beta1.ReasonEmergencyReclaim])
}

func TestReconcile_EventsWaitForDeletesOfOtherMachines(t *testing.T) {
	for name, end := range map[string]func(*fixture, *Reconciler){
		"until they are deleted": func(_ *fixture, r *Reconciler) { r.deleting.Add(-1) },
		"for a limited time":     func(f *fixture, _ *Reconciler) { f.now = f.now.Add(followUpTimeout) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			r := f.reconciler()
			r.deleting.Add(1)
			for range 3 {
				result, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)})
				require.NoError(t, err)
				require.NotZero(t, result.RequeueAfter)
			}
			require.False(t, exists(t, f.management, f.machine))
			require.False(t, exists(t, f.child, f.node))
			require.Empty(t, f.events())

			end(f, r)
			require.NoError(t, f.reconcileUntilStable(r))
			require.Equal(t, 1, f.events()[v1beta1.ReasonEmergencyReclaim])
		})
	}
}

func TestReconcile_LeavesInfrastructureToClusterAPIWhileManyWait(t *testing.T) {
	for others, left := range map[int32]bool{releaseLimit - 1: false, releaseLimit: true} {
		f := newFixture(t)
		r := f.reconciler()
		r.deleting.Store(others)
		f.reconcile(r)
		require.False(t, exists(t, f.management, f.machine))
		require.Equal(t, left, exists(t, f.management, f.infrastructure), others)
	}
}

func TestReconcile_KillSwitch(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch, f.sm.Spec.KillIfCommands, f.node.Annotations = true, nil, nil })
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	sm := f.removed()
	require.Nil(t, sm.Status.Reclaim)
	require.EqualValues(t, "m-1", sm.Status.Termination.MachineUID)
	require.Empty(t, f.events())
}

func TestReconcile_UnreachableChildDelaysMachineForPodKillWait(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch = true })
	f.children.Lose(childcluster.Key(f.sm), errors.New("the API server does not answer"))
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	require.False(t, exists(t, f.management, f.machine))
	require.True(t, exists(t, f.child, f.node), "package orphan deletes it later")
}

func TestReconcile_RequestDoesNotNeedNodeRef(t *testing.T) {
	for _, nodeRef := range []string{"", "ws-2"} {
		f := newFixture(t, func(f *fixture) {
			require.NoError(t, unstructured.SetNestedField(f.machine.Object, nodeRef, "status", "nodeRef", "name"))
		})
		require.NoError(t, f.reconcileUntilStable(f.reconciler()))
		require.Equal(t, "ws-1", f.removed().Status.Reclaim.NodeName)
	}
}

// A restore has brought back both a hold and a later Machine.
func TestReconcile_RemovesMachineOfHeldHost(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.sm.Status.Reclaim = heldSince(f.now) })
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	f.removed()
}

// Write access to a status must not be enough to remove the Node of another machine.
func TestReconcile_ForgedRecordDoesNotReachAnotherNode(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.node.Name, f.node.Annotations = "ws-2", nil
		f.sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "x", NodeName: "ws-2", NodeUID: "n-1", MachineUID: "m-1", ObservedAt: times.Micro(f.now)}
	})
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	require.True(t, exists(t, f.child, f.node))
	require.False(t, exists(t, f.management, f.machine))
}

func TestReconcile_ForgedRecordDoesNotReachAnotherMachine(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.machine.SetAnnotations(map[string]string{v1beta1.OwnerUIDAnnotation: "sm-2"})
		f.sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "x", MachineUID: "m-1", ObservedAt: times.Micro(f.now)}
	})
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	require.True(t, exists(t, f.management, f.machine))
}

func heldSince(at time.Time) *v1beta1.ReclaimStatus {
	return &v1beta1.ReclaimStatus{ID: "x", NodeName: "ws-1", MachineUID: "m-0", MachineGoneAt: new(times.Micro(at))}
}

// The owner restarts the host while Cluster API or the provider delays the deletion of the Machine.
func TestReconcile_RemovesNodeThatRegistersAgain(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.machine.SetFinalizers([]string{"machine.cluster.x-k8s.io"}) })
	r := f.reconciler()
	request := ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)}
	for range 3 {
		_, err := r.Reconcile(t.Context(), request)
		require.NoError(t, err)
	}
	require.False(t, exists(t, f.child, f.node))
	again := &corev1.Node{}
	again.Name = f.node.Name
	require.NoError(t, f.child.Create(t.Context(), again))
	_, err := r.Reconcile(t.Context(), request)
	require.NoError(t, err)
	require.False(t, exists(t, f.child, again))
}

// A webhook of the child cluster can reject writes that only affect that cluster.
func TestReconcile_CompletesWithoutRefusedSteps(t *testing.T) {
	f := newFixture(t)
	refuse := func(write string, run func() error) error {
		if write == "delete Node" || write == "create Event" {
			return apierrors.NewForbidden(schema.GroupResource{}, "x", errors.New("denied"))
		}
		return run()
	}
	f.children.Connect(childcluster.Key(f.sm), f.child, f.child.Writes(refuse))
	r := f.reconciler()
	r.Client = f.management.Writes(refuse)
	require.NoError(t, f.reconcileUntilStable(r))
	require.True(t, f.stored().Status.Reclaim.Complete())
	require.False(t, exists(t, f.management, f.machine))
}
