package emergency

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// neighbour adds a machine ws-2 whose Node requests its removal, too, and has no pods.
func (f *fixture) neighbour(cluster string) types.NamespacedName {
	f.t.Helper()
	ctx := f.t.Context()
	sm, node := f.sm.DeepCopy(), f.node.DeepCopy()
	sm.Name, sm.UID, sm.ResourceVersion, sm.Spec.ClusterName = "ws-2", "", "", cluster
	node.Name, node.UID, node.ResourceVersion = "ws-2", "", ""
	require.NoError(f.t, f.management.Create(ctx, sm))
	require.NoError(f.t, f.management.Create(ctx, capi.Machine(sm)))
	require.NoError(f.t, f.child.Create(ctx, node))
	return client.ObjectKeyFromObject(sm)
}

// slowRecords delays the status writes of ScheduledMachines by their names.
type slowRecords struct {
	client.Client
	delays map[string]time.Duration
}

func (s slowRecords) Status() client.SubResourceWriter {
	return slowStatus{s.Client.Status(), s.delays}
}

type slowStatus struct {
	client.SubResourceWriter
	delays map[string]time.Duration
}

func (s slowStatus) Patch(ctx context.Context, object client.Object, patch client.Patch, opts ...client.SubResourcePatchOption) error {
	<-time.After(s.delays[object.GetName()])
	return s.SubResourceWriter.Patch(ctx, object, patch, opts...)
}

// The second removal begins 10 ms after the first, whose pods are watched.
func TestReclaim_PodDeletesGiveWayToTheNodesOfOtherOwners(t *testing.T) {
	const later, ms = 10 * time.Millisecond, time.Millisecond
	for name, c := range map[string]struct {
		cluster string
		// first and second are the durations of the two records.
		first, second, want time.Duration
	}{
		"until the other Node is deleted":     {"child", 20 * ms, 100 * ms, later + 100*ms},
		"not to a removal that is complete":   {"child", 100 * ms, 20 * ms, 100 * ms},
		"not for longer than the head start":  {"child", 20 * ms, 5 * time.Second, 2 * headStartDelay},
		"the later removal extends that":      {"child", 400 * ms, 400 * ms, later + 400*ms},
		"not to a removal in another cluster": {"other", 20 * ms, 100 * ms, 20 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, began := newFixture(t), time.Now()
				second := f.neighbour(c.cluster)
				child, firstPodDelete := f.child.Writes(f.write), sync.OnceValue(time.Now)
				f.children.Connect(childcluster.ClusterKey{Namespace: second.Namespace, Name: c.cluster}, f.child, child)
				f.intercept = func(n int, run func() error) error {
					if strings.Contains(f.writes[n], "Pod") {
						firstPodDelete()
					}
					return run()
				}
				r := f.reconciler()
				r.Client = slowRecords{r.Client, map[string]time.Duration{f.sm.Name: c.first, second.Name: c.second}}
				var other sync.WaitGroup
				other.Go(func() {
					<-time.After(later)
					_, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: second})
					assert.NoError(t, err)
				})
				f.reconcile(r)
				other.Wait()
				require.Equal(t, 2, strings.Count(strings.Join(f.writes, ","), "delete Node"))
				require.Zero(t, f.pods())
				require.Equal(t, c.want, firstPodDelete().Sub(began))
				require.Empty(t, r.bursts.of)
			})
		})
	}
}

func TestReclaim_InABurstCordonsOnlyANodeThatRemains(t *testing.T) {
	for name, c := range map[string]struct {
		record     time.Duration
		deleteErr  error
		finalizers []string
		cordons    int
	}{
		"the Node is deleted":        {},
		"the Node has a finalizer":   {finalizers: []string{"example.org/node"}, cordons: 1},
		"the status write is slow":   {record: 5 * time.Second, cordons: 1},
		"the Node cannot be deleted": {deleteErr: assert.AnError, cordons: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFixture(t, func(f *fixture) { f.node.Finalizers = c.finalizers })
				f.intercept = func(n int, run func() error) error {
					if c.deleteErr != nil && strings.HasPrefix(f.writes[n], "delete Node") {
						return c.deleteErr
					}
					return run()
				}
				r, key := f.reconciler(), client.ObjectKeyFromObject(f.sm)
				r.Client = slowRecords{r.Client, map[string]time.Duration{f.sm.Name: c.record}}
				r.deleting.Add(1) // another removal
				f.reconcile(r)
				require.Equal(t, c.cordons, strings.Count(strings.Join(f.writes, ","), "patch Node"), f.writes)
				require.NotNil(t, r.memory.of(key).steps.CordonedAt)
			})
		})
	}
}

// A Node that is missing from the informer cache may have just registered.
func TestKillSwitch_InABurstCordonsANodeThatIsNotCachedYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch = true })
		f.children.Connect(childcluster.Key(f.sm), apiserver.With(), f.child.Writes(f.write))
		r := f.reconciler()
		r.Client = slowRecords{r.Client, map[string]time.Duration{f.sm.Name: 5 * time.Second}}
		r.deleting.Add(1) // another removal
		f.reconcile(r)
		require.Contains(t, strings.Join(f.writes, ","), "patch Node")
	})
}

// The guard kills the pods when the Node is gone, so a Job's pod needs its condition before.
func TestReclaim_MarksPodsBeforeTheNodeIsDeletedWhileOtherPodDeletesHoldAllSlots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := newFixture(t, func(f *fixture) { f.podFinalizers = []string{"example.org/job"} }), time.Now()
		child, err := f.children.Get(childcluster.Key(f.sm))
		require.NoError(t, err)
		var others sync.WaitGroup
		for range 110 {
			others.Go(func() {
				_ = child.Do(t.Context(), func(context.Context) error { <-time.After(time.Second); return nil })
			})
		}
		synctest.Wait()
		r := f.reconciler()
		r.Now = time.Now
		f.reconcile(r)
		others.Wait()
		require.Zero(t, r.memory.of(client.ObjectKeyFromObject(f.sm)).steps.NodeDeletedAt.Sub(began))
		before, _, _ := strings.Cut(strings.Join(f.writes, ","), "delete Node")
		require.Equal(t, 3, strings.Count(before, "patch Pod/status"), f.writes)
	})
}

// Otherwise every later removal in that cluster would postpone its pod deletes for nothing.
func TestReclaim_LeavesItsBurstWhileItWaits(t *testing.T) {
	f := newFixture(t, withVolume)
	r := f.reconciler()
	require.Equal(t, pollInterval, f.reconcile(r).RequeueAfter)
	require.Empty(t, r.bursts.of)
}
