package emergency

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/internal/times"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

func (f *fixture) once(r *Reconciler) (ctrl.Result, error) {
	return r.Reconcile(f.t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(f.sm)})
}

func (f *fixture) withHostOff(r *Reconciler) *Reconciler {
	r.Hosts = hostprobe.Hosts{Live: f.management, Probe: func(context.Context, string) bool { return false }}
	return r
}

func (f *fixture) storedNode() *corev1.Node {
	node := &corev1.Node{}
	require.NoError(f.t, f.child.Get(f.t.Context(), client.ObjectKeyFromObject(f.node), node))
	return node
}

// release ends the hold after a complete removal, and creates the next Machine.
func (f *fixture) release() {
	f.t.Helper()
	sm := f.stored()
	require.True(f.t, sm.Status.Reclaim.Complete())
	sm.Status.Reclaim.ReleasedAt = new(times.Micro(f.now))
	require.NoError(f.t, f.management.Status().Update(f.t.Context(), sm))
	next := f.machine.DeepCopy()
	next.SetResourceVersion("")
	next.SetUID("m-2")
	next.SetFinalizers(nil)
	f.management.Put(next)
}

func withFinalizer(f *fixture) { f.machine.SetFinalizers([]string{"machine.cluster.x-k8s.io"}) }

func TestReconcile_RetriesPodDeletesWhileOthersLeave(t *testing.T) {
	for _, others := range []int32{0, 1} {
		t.Run(fmt.Sprintf("%d others", others), func(t *testing.T) {
			f := newFixture(t, withFinalizer)
			var failures atomic.Int32
			failures.Store(3)
			f.children.Connect(childcluster.Key(f.sm), f.child, f.child.Writes(func(write string, run func() error) error {
				if write == "delete Pod" && failures.Add(-1) >= 0 {
					return apierrors.NewInternalError(errors.New("etcdserver: request timed out"))
				}
				return run()
			}))
			r, began := f.reconciler(), f.now
			r.deleting.Add(others)
			for f.now.Sub(began) < 4900*time.Millisecond {
				result, _ := f.once(r)
				f.now = f.now.Add(max(result.RequeueAfter, 20*time.Millisecond))
			}
			require.Zero(t, f.pods())
		})
	}
}

// The leader (a) hangs after the event of a reclaim, and another replica (b) completes it. At the
// next reclaim b dies before the event, and a continues.
func TestReconcile_RecordsEventAfterTakeovers(t *testing.T) {
	f := newFixture(t, withFinalizer)
	a, b := f.reconciler(), f.reconciler()
	for range 3 {
		_, err := f.once(a)
		require.NoError(t, err)
	}
	require.Equal(t, 1, f.events()[v1beta1.ReasonEmergencyReclaim])
	machine := f.machine.DeepCopy()
	require.NoError(t, f.management.Get(t.Context(), client.ObjectKeyFromObject(f.machine), machine))
	machine.SetFinalizers(nil)
	require.NoError(t, f.management.Update(t.Context(), machine))
	require.NoError(t, f.reconcileUntilStable(b))
	_, err := f.once(a)
	require.NoError(t, err)

	f.release()
	node := f.node.DeepCopy()
	node.ResourceVersion, node.UID = "", "n-2"
	require.NoError(t, f.child.Create(t.Context(), node))

	_, err = f.once(b) // record and deletes, then b dies
	require.NoError(t, err)
	require.EqualValues(t, "m-2", f.stored().Status.Reclaim.MachineUID)
	require.NoError(t, f.reconcileUntilStable(a))
	require.True(t, f.stored().Status.Reclaim.Complete())
	require.Equal(t, 2, f.events()[v1beta1.ReasonEmergencyReclaim], "one event for each reclaim")
}

func killSwitchWithHostOff(f *fixture) {
	f.sm.Spec.KillSwitch, f.node.Annotations = true, nil
	f.node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
}

// spec.killSwitch is set to false while the child cluster is unreachable, or while the controller
// restarts. Package scheduledmachine returns the Node to service by its annotation.
func TestKillSwitch_CancelledWithoutConnectionLeavesAMarkedCordon(t *testing.T) {
	for name, lose := range map[string]func(*fixture, *Reconciler) *Reconciler{
		"child unreachable": func(f *fixture, r *Reconciler) *Reconciler {
			f.children.Lose(childcluster.Key(f.sm), childcluster.ErrNotAnswering)
			return r
		},
		"controller restarted": func(f *fixture, _ *Reconciler) *Reconciler {
			f.children.Disconnect(childcluster.Key(f.sm))
			return f.withHostOff(f.reconciler())
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, killSwitchWithHostOff)
			r := f.withHostOff(f.reconciler())
			_, err := f.once(r)
			require.NoError(t, err)
			require.True(t, childcluster.NodeOf(f.storedNode()).OutOfService)
			r = lose(f, r)
			off := f.stored()
			off.Spec.KillSwitch = false
			require.NoError(t, f.management.Update(t.Context(), off))
			_, err = f.once(r)
			require.NoError(t, err)
			status := f.stored().Status
			require.Nil(t, status.Termination)
			require.True(t, childcluster.NodeOf(f.storedNode()).Cordoned)
		})
	}
}

// The kill switch is set while the child cluster is unreachable or the controller has just started,
// and the host is off.
func TestKillSwitch_ReleasesPodsAfterConnection(t *testing.T) {
	f := newFixture(t, killSwitchWithHostOff)
	f.children.Disconnect(childcluster.Key(f.sm))
	r := f.withHostOff(f.reconciler())
	_, err := f.once(r)
	require.NoError(t, err)
	f.children.Connect(childcluster.Key(f.sm), f.child, f.child)
	for range 100 {
		result, err := f.once(r)
		require.NoError(t, err)
		f.now = f.now.Add(max(result.RequeueAfter, time.Second))
	}
	require.True(t, exists(t, f.management, f.machine))
	require.True(t, f.storedNode().Spec.Unschedulable, "the Node is not cordoned")
	require.True(t, childcluster.NodeOf(f.storedNode()).OutOfService, "its pods and volumes are not released")
	require.Zero(t, f.pods())
}

// Two hosts with useSystemHostname have the same host name, or the host has a new ScheduledMachine.
// The Machine of the first is still being deleted.
func TestReconcile_KeepsNodeOfAnotherMachineWithThatHostname(t *testing.T) {
	f := newFixture(t, withFinalizer, func(f *fixture) {
		annotations := f.machine.GetAnnotations()
		annotations[v1beta1.SystemHostnameAnnotation] = "true"
		f.machine.SetAnnotations(annotations)
		require.NoError(f.t, unstructured.SetNestedField(f.machine.Object, "desk-7", "status", "nodeRef", "name"))
		f.node.Name = "desk-7"
	})
	r := f.reconciler()
	for range 3 {
		_, err := f.once(r)
		require.NoError(t, err)
	}
	require.False(t, exists(t, f.child, f.node))
	other := f.machine.DeepCopy()
	other.SetResourceVersion("")
	other.SetName("ws-2")
	other.SetUID("m-2")
	other.SetFinalizers(nil)
	other.SetLabels(map[string]string{v1beta1.ScheduledMachineLabel: "ws-2"})
	annotations := other.GetAnnotations()
	annotations[v1beta1.OwnerUIDAnnotation] = "sm-2"
	other.SetAnnotations(annotations)
	f.management.Put(other)
	again := &corev1.Node{Name: "desk-7"}
	require.NoError(t, f.child.Create(t.Context(), again))
	for range 3 {
		_, _ = f.once(r)
	}
	require.True(t, exists(t, f.child, again))
}

// Machines are drained, and the child cluster's webhook for pods/eviction does not answer.
func TestReconcile_DoesNotWaitForEvictions(t *testing.T) {
	f := newFixture(t, (*fixture).ownCleanUp)
	started := make(chan struct{}, 100)
	var ended atomic.Int32
	slow := interceptor.NewClient(f.child, interceptor.Funcs{
		SubResourceCreate: func(ctx context.Context, _ client.Client, _ string, _, _ client.Object, _ ...client.SubResourceCreateOption) error {
			started <- struct{}{}
			<-ctx.Done()
			ended.Add(1)
			return ctx.Err()
		},
	})
	f.children.Connect(childcluster.Key(f.sm), f.child, slow)
	connection, err := f.children.Get(childcluster.Key(f.sm))
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	var drains sync.WaitGroup
	defer drains.Wait()
	defer stop()
	for n := range 10 {
		node := &childcluster.Node{Name: fmt.Sprintf("other-%d", n)}
		for p := range 10 {
			pod := &corev1.Pod{Namespace: "default", Name: fmt.Sprintf("other-%d-%d", n, p)}
			pod.Spec.NodeName = node.Name
			require.NoError(t, f.child.Create(t.Context(), pod))
		}
		drains.Go(func() { _, _ = drain.Pass(ctx, connection, node, nil, time.Now(), func(error) {}) })
	}
	for range 16 {
		<-started
	}
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	require.Zero(t, ended.Load(), "the removal has waited for an eviction")
	require.False(t, exists(t, f.management, f.machine))
	require.Equal(t, 100, f.pods(), "the pods of the other Nodes")
}

// The user's clean-up commands: the Node is deleted at once, the Machine waits for its pods. The
// controller restarts meanwhile, and spec.killSwitch is false again.
func TestKillSwitch_CompletesIfNodeIsAlreadyDeleted(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.sm.Spec.KillSwitch, f.podFinalizers = true, []string{"batch.kubernetes.io/job-tracking"}
		f.ownCleanUp()
	})
	_, err := f.once(f.reconciler())
	require.NoError(t, err)
	require.False(t, exists(t, f.child, f.node))
	require.True(t, exists(t, f.management, f.machine))
	off := f.stored()
	off.Spec.KillSwitch = false
	require.NoError(t, f.management.Update(t.Context(), off))
	_ = f.reconcileUntilStable(f.reconciler())
	require.Equal(t, exists(t, f.child, f.node), exists(t, f.management, f.machine))
}

// The DELETE of the Node fails until the machine is released (returnAfter: 0s) and has joined again.
func TestReconcile_UncordonsReturnedNode(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.sm.Spec.ReturnAfter = "0s" })
	f.children.Connect(childcluster.Key(f.sm), f.child, f.child.Writes(func(write string, run func() error) error {
		if write == "delete Node" {
			return apierrors.NewInternalError(errors.New("failed calling webhook"))
		}
		return run()
	}))
	r := f.reconciler()
	_ = f.reconcileUntilStable(r)
	f.release()
	f.children.Connect(childcluster.Key(f.sm), f.child, f.child)
	require.NoError(t, f.reconcileUntilStable(r))
	require.NoError(t, f.reconcileUntilStable(r))
	require.Empty(t, f.storedNode().Annotations, "the old request is cleared")
	require.False(t, f.storedNode().Spec.Unschedulable, "the controller's own cordon stays")
}

// An idle Node: the scheduler binds a pod between the LIST of pods and the Node's DELETE. The
// Cluster is paused, so the host is not cleaned.
func TestReconcile_DeletesPodThatIsBoundDuringRemoval(t *testing.T) {
	f := newFixture(t, withFinalizer, func(f *fixture) {
		require.NoError(f.t, unstructured.SetNestedField(f.cluster.Object, true, "spec", "paused"))
	})
	f.child = apiserver.With(f.node)
	var bound atomic.Bool
	f.children.Connect(childcluster.Key(f.sm), f.child, interceptor.NewClient(f.child, interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, into client.ObjectList, opts ...client.ListOption) error {
			err := c.List(ctx, into, opts...)
			if bound.CompareAndSwap(false, true) {
				pod := &corev1.Pod{Namespace: "default", Name: "late", UID: types.UID("late")}
				pod.Spec.NodeName = "ws-1"
				err = errors.Join(err, c.Create(ctx, pod))
			}
			return err
		},
	}))
	r, began := f.reconciler(), f.now
	for f.now.Sub(began) < time.Minute {
		result, err := f.once(r)
		require.NoError(t, err)
		f.now = f.now.Add(max(result.RequeueAfter, time.Millisecond))
	}
	require.True(t, bound.Load())
	require.Zero(t, f.pods())
}
