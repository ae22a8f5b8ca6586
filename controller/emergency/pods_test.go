package emergency

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

func TestReclaim_PostponesPodDeletesOnlyIfTheHostKillsThePods(t *testing.T) {
	const fast = 10 * time.Millisecond
	for name, c := range map[string]struct {
		change func(*fixture)
		// write is the duration of a write to the management cluster.
		write, want time.Duration
	}{
		"after record, Machine and RemoteMachine": {func(*fixture) {}, fast, 3 * fast},
		"a slow management cluster":               {func(*fixture) {}, 5 * time.Second, headStartDelay},
		"clean-up commands of the user":           {(*fixture).ownCleanUp, fast, 0},
		"pods of a Job":                           {func(f *fixture) { f.podFinalizers = []string{"example.org/job"} }, fast, 0},
		"volumes in use":                          {func(f *fixture) { f.node.Status.VolumesInUse = []corev1.UniqueVolumeName{"disk"} }, fast, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, began := newFixture(t, c.change), time.Now()
				firstPodWrite := sync.OnceValue(time.Now)
				f.intercept = func(n int, run func() error) error {
					if strings.Contains(f.writes[n], "Pod") {
						firstPodWrite()
					}
					return run()
				}
				r := f.reconciler()
				r.Client = f.management.Writes(func(_ string, run func() error) error {
					<-time.After(c.write)
					return run()
				})
				f.reconcile(r)
				require.Contains(t, strings.Join(f.writes, " "), "Pod")
				require.Equal(t, c.want, firstPodWrite().Sub(began))
			})
		})
	}
}

func TestReclaim_PostponesTheCordonOnlyBesideOtherRemovals(t *testing.T) {
	const fast, slow = 10 * time.Millisecond, 5 * time.Second
	for name, c := range map[string]struct {
		others      int32
		write, want time.Duration
	}{
		"alone":                           {0, slow, 0},
		"after the deletes":               {99, fast, 2 * fast},
		"a slow management cluster":       {1, slow, 2 * headStartDelay},
		"a slow one that has many to end": {99, slow, headStartLimit},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, began := newFixture(t), time.Now()
				r := f.reconciler()
				r.Now = time.Now
				r.deleting.Store(c.others)
				r.Client = f.management.Writes(func(_ string, run func() error) error {
					<-time.After(c.write)
					return run()
				})
				f.reconcile(r)
				require.Equal(t, c.want, r.memory.of(client.ObjectKeyFromObject(f.sm)).steps.CordonedAt.Sub(began))
			})
		})
	}
}

func TestKillSwitch_WaitsTwoSecondsForFirstConnection(t *testing.T) {
	f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch = true })
	f.children = childcluster.NewFake()
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	record := f.stored().Status.Termination
	require.Equal(t, 2*time.Second, record.MachineDeletedAt.Sub(record.ObservedAt.Time))
}

// laggingWatchCache is an API server whose watch cache has no objects yet.
type laggingWatchCache struct{ client.Client }

func (c laggingWatchCache) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if raw := (&client.ListOptions{}).ApplyOptions(options).Raw; raw != nil && raw.ResourceVersion == "0" {
		return nil
	}
	return c.Client.List(ctx, list, options...)
}

func TestReclaim_DeletesPodsThatTheWatchCacheLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.children.Connect(childcluster.Key(f.sm), f.child, laggingWatchCache{f.child})
		require.NoError(t, f.reconcileUntilStable(f.reconciler()))
		require.Zero(t, f.pods())
		require.EqualValues(t, 3, f.stored().Status.Reclaim.PodsDeleted)
	})
}
