package replica

import (
	"context"
	"sync"

	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// written imitates controller-runtime's read-your-writes consistency for ScheduledMachines.
type written struct {
	client.Reader

	mu       sync.Mutex
	versions map[client.ObjectKey]string
	// changed is closed and replaced when the informer cache has received a change.
	changed chan struct{}
}

// record returns a client whose patches Get waits for.
func (w *written) record(c client.WithWatch) client.WithWatch {
	note := func(object client.Object, err error) error {
		if _, ok := object.(*v1beta1.ScheduledMachine); ok && err == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.versions[client.ObjectKeyFromObject(object)] = object.GetResourceVersion()
		}
		return err
	}
	return interceptor.NewClient(c, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, opts ...client.PatchOption) error {
			return note(object, c.Patch(ctx, object, patch, opts...))
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, _ string, object client.Object, patch client.Patch, opts ...client.SubResourcePatchOption) error {
			return note(object, c.Status().Patch(ctx, object, patch, opts...))
		},
	})
}

func (w *written) received() {
	w.mu.Lock()
	defer w.mu.Unlock()
	close(w.changed)
	w.changed = make(chan struct{})
}

func (w *written) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	for {
		w.mu.Lock()
		version, changed := w.versions[key], w.changed
		w.mu.Unlock()
		err := w.Reader.Get(ctx, key, into, opts...)
		if order, _ := resourceversion.CompareResourceVersion(into.GetResourceVersion(), version); err != nil || order >= 0 {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
