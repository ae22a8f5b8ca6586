package scheduledmachine

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

type oneInformer struct {
	cache.Informers
	cache.Informer
	handlers []toolscache.ResourceEventHandler
}

func (o *oneInformer) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return o, nil
}

func (o *oneInformer) AddEventHandler(h toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	o.handlers = append(o.handlers, h)
	return nil, nil
}

func (o *oneInformer) HasSynced() bool { return true }

func TestProviders_EnqueueReferringMachines(t *testing.T) {
	r := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.Schedule = v1beta1.Schedule{Kind: "Price", Name: "power"}
	}).reconciler
	informer := &oneInformer{}
	r.Providers.Informers = informer
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	defer queue.ShutDown()
	require.NoError(t, r.watchProviders(t.Context(), queue))
	r.Providers.watch(t.Context(), schema.GroupVersionKind{Kind: "Price"})
	require.True(t, r.Providers.watch(t.Context(), schema.GroupVersionKind{Kind: "Price"}))
	require.Len(t, informer.handlers, 1)

	informer.handlers[0].OnAdd(&metav1.ObjectMeta{Namespace: "team-b", Name: "power"}, false)
	informer.handlers[0].OnDelete(toolscache.DeletedFinalStateUnknown{Key: "team-a/gas"})
	require.Zero(t, queue.Len())
	informer.handlers[0].OnUpdate(nil, &metav1.ObjectMeta{Namespace: "team-a", Name: "power"})
	require.Equal(t, 1, queue.Len())
}
