package scheduledmachine

import (
	"context"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/queueing"
)

// Providers watches each kind of schedule provider from the first reference to it on. The watches
// only trigger reconciles, which read the provider from the API server.
type Providers struct {
	// Informers must not be the manager's cache, or a kind that cannot be listed would make the replica
	// unready.
	Informers cache.Informers

	mu      sync.Mutex
	changed func(kind string, provider any)
	watches map[schema.GroupVersionKind]cache.Informer
}

// watch reports whether changes of a kind trigger reconciles, and starts its informer if necessary.
func (p *Providers) watch(ctx context.Context, kind schema.GroupVersionKind) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if informer := p.watches[kind]; informer != nil {
		return informer.HasSynced()
	}
	object := &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(kind)
	informer, err := p.Informers.GetInformer(ctx, object, cache.BlockUntilSynced(false))
	if err == nil {
		changed := func(provider any) { p.changed(kind.Kind, provider) }
		_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
			AddFunc: changed, UpdateFunc: func(_, provider any) { changed(provider) }, DeleteFunc: changed,
		})
	}
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Watching schedule providers failed", "kind", kind.String())
		return false
	}
	p.watches[kind] = informer
	return false
}

// watchProviders is the source that enqueues the ScheduledMachines whose provider has changed.
func (r *Reconciler) watchProviders(ctx context.Context, queue queueing.Queue) error {
	r.Providers.mu.Lock()
	defer r.Providers.mu.Unlock()
	r.Providers.watches = map[schema.GroupVersionKind]cache.Informer{}
	r.Providers.changed = func(kind string, provider any) {
		var all v1beta1.ScheduledMachineList
		name, err := toolscache.DeletionHandlingObjectToName(provider)
		if err == nil {
			err = r.Client.List(ctx, &all, client.InNamespace(name.Namespace), client.UnsafeDisableDeepCopy)
		}
		if err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Listing the ScheduledMachines of a schedule provider failed", "provider", name.String())
		}
		for i := range all.Items {
			if ref := all.Items[i].Spec.Schedule; ref.Kind == kind && ref.Name == name.Name {
				queueing.Enqueue(queue, &all.Items[i])
			}
		}
	}
	return nil
}
