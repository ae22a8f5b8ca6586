package drain

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Grace periods of DeletePods, in seconds. The kubelet treats both alike.
const (
	// ShortGrace keeps a pod in the API until its containers have ended.
	ShortGrace = 1
	// NoGrace removes a pod without waiting for its kubelet.
	NoGrace = 0
)

// markWaitLimit is how long the DELETE of a pod waits for its condition DisruptionTarget. A later
// condition still counts, because a Job reads it when the pod has ended.
const markWaitLimit = 250 * time.Millisecond

// DeletePods deletes pods in parallel. It does not evict them, so PodDisruptionBudgets do not
// apply. An error on one pod does not stop the others.
func DeletePods(ctx context.Context, connection *childcluster.Connection, pods []metav1.PartialObjectMetadata, grace int64, why Disruption) error {
	return PrepareDeletion(ctx, connection, pods, grace, why).Run(ctx)
}

// Deletion is DeletePods in two steps, for a caller that acts between them.
type Deletion struct {
	// Marked is closed when the API server has answered for each pod that needs DisruptionTarget.
	Marked <-chan struct{}

	connection *childcluster.Connection
	pods       []metav1.PartialObjectMetadata
	grace      int64
	deadline   time.Time
}

// PrepareDeletion begins to set the condition DisruptionTarget. The caller has to call Run.
func PrepareDeletion(ctx context.Context, connection *childcluster.Connection, pods []metav1.PartialObjectMetadata, grace int64, why Disruption) Deletion {
	marked := make(chan struct{})
	go func() {
		defer close(marked)
		why.markAll(ctx, connection, pods, grace == NoGrace)
	}()
	return Deletion{Marked: marked, connection: connection, pods: pods, grace: grace, deadline: time.Now().Add(markWaitLimit)}
}

// Run deletes the pods, and returns when all requests have ended.
func (d Deletion) Run(ctx context.Context) error {
	waiting, cancel := context.WithDeadline(ctx, d.deadline)
	defer cancel()
	errs := make([]error, len(d.pods))
	var group sync.WaitGroup
	for i := range d.pods {
		group.Go(func() {
			if readsDisruption(&d.pods[i]) {
				select {
				case <-d.Marked:
				case <-waiting.Done():
				}
			}
			errs[i] = deletePod(ctx, d.connection, &d.pods[i], d.grace)
		})
	}
	group.Wait()
	<-d.Marked
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("deleting pods: %w", firstFew(err))
	}
	return nil
}

func deletePod(ctx context.Context, connection *childcluster.Connection, pod *metav1.PartialObjectMetadata, grace int64) error {
	target := &metav1.PartialObjectMetadata{Namespace: pod.Namespace, Name: pod.Name}
	target.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Pod"))
	err := connection.Do(ctx, func(ctx context.Context) error {
		return connection.Client.Delete(ctx, target, client.GracePeriodSeconds(grace), client.Preconditions{UID: &pod.UID})
	})
	if childcluster.Moved(err) {
		return nil
	}
	return err
}

// IsEnding reports whether a pod was deleted with at most ShortGrace. A pod that was evicted has
// its own grace period, which may be hours.
func IsEnding(pod *metav1.PartialObjectMetadata) bool {
	grace := pod.DeletionGracePeriodSeconds
	short := grace == nil || *grace <= ShortGrace
	return pod.DeletionTimestamp != nil && short
}

// firstFew shortens a joined error, so that a log line does not repeat the same error a hundred
// times.
func firstFew(err error) error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok || len(joined.Unwrap()) <= 3 {
		return err
	}
	all := joined.Unwrap()
	return errors.Join(all[0], all[1], fmt.Errorf("and %d more", len(all)-2))
}
