package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	toolswatch "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// follow watches objects from now on. The returned function waits until an event of each of n objects
// has counted, and returns when these arrived, relative to began. The watch resumes when the API
// server ends it, which happens if this program reads too slowly.
func (b bench) follow(c client.WithWatch, list client.ObjectList, n int, counts func(watch.Event) bool, of ...client.ListOption) func(began time.Time) []time.Duration {
	b.OK(c.List(b.Ctx, list, of...))
	watcher, err := toolswatch.NewRetryWatcherWithContext(b.Ctx, list.GetResourceVersion(), &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, since metav1.ListOptions) (watch.Interface, error) {
			return c.Watch(ctx, list, append(slices.Clone(of), &client.ListOptions{Raw: &since})...)
		},
	})
	b.OK(err)
	arrivals, seen := make(chan time.Time, n), map[types.UID]bool{}
	go func() {
		defer close(arrivals)
		for e := range watcher.ResultChan() {
			if e.Type == watch.Error {
				b.Log("the watch has ended:", apierrors.FromObject(e.Object))
			}
			if object, is := e.Object.(metav1.Object); is && len(seen) < n && !seen[object.GetUID()] && counts(e) {
				seen[object.GetUID()] = true
				arrivals <- time.Now()
			}
		}
	}()
	return func(began time.Time) (all []time.Duration) {
		defer watcher.Stop()
		for i := range n {
			all = append(all, report.Receive(b.Bench, fmt.Sprintf("object %d of %d", i+1, n), arrivals).Sub(began))
		}
		return all
	}
}

func added(e watch.Event) bool { return e.Type == watch.Added }

func gone(e watch.Event) bool { return e.Type == watch.Deleted }

// deleted reports whether a DELETE was accepted. Objects with finalizers still exist then.
func deleted(e watch.Event) bool {
	return gone(e) || e.Object.(metav1.Object).GetDeletionTimestamp() != nil
}

func active(e watch.Event) bool {
	return e.Object.(*v1beta1.ScheduledMachine).Status.Phase == v1beta1.PhaseActive
}

// followNode is follow for the deletion of one Node.
func (b bench) followNode(name string) func(began time.Time) []time.Duration {
	return b.follow(b.env.ChildAdmin, &corev1.NodeList{}, 1, gone, client.MatchingFields{"metadata.name": name})
}

// await polls a condition.
func (b bench) await(what string, holds func() bool) {
	for began := time.Now(); !holds(); b.Wait(100 * time.Millisecond) {
		require.Less(b, time.Since(began), 10*time.Minute, "waiting for %s", what)
	}
}

func (b bench) awaitPhase(l lent, phase v1beta1.Phase) *v1beta1.ScheduledMachine {
	sm := &v1beta1.ScheduledMachine{}
	b.await(fmt.Sprintf("phase %s of %s", phase, l.Name), func() bool {
		b.OK(b.env.Admin.Get(b.Ctx, l, sm))
		return sm.Status.Phase == phase
	})
	return sm
}
