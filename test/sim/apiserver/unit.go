package apiserver

import (
	"context"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// With returns the client of a new Server for a unit test. The Server has the objects as they are,
// with UID and status. Like a manager's client, it can select by the controller's indexes.
// Deleted pods wait for no kubelet, and a creationTimestamp is only what the test has set.
func With(objects ...client.Object) *Client {
	c := NewClient(New(NewScheme(), func(Change) {}), Direct())
	c.server.alone = true
	c.Put(objects...)
	return c
}

// Put creates or replaces objects as they are, with UID and status, and reads them back. It panics
// on a kind that NewScheme does not have.
func (c *Client) Put(objects ...client.Object) {
	for _, object := range objects {
		utilruntime.Must(c.do(context.Background(), Call{Verb: "update"}, object, func(call Call) (client.Object, error) {
			c.server.Tables.Set(call.Kind, call.Key, nil)
			return c.server.Create(object)
		}))
	}
}

// Writes returns a client that calls around for every write, with the String of its Call. around
// decides whether to call run, and returns the result.
func (c *Client) Writes(around func(write string, run func() error) error) *Client {
	return NewClient(c.server, func(ctx context.Context, call Call, run func() error) error {
		if !call.Write() {
			return c.transport(ctx, call, run)
		}
		return around(call.String(), func() error { return c.transport(ctx, call, run) })
	})
}

// Watch implements client.WithWatch. It reports the Changes from now on, and buffers 100 of them.
func (c *Client) Watch(ctx context.Context, list client.ObjectList, opts ...client.ListOption) (watch.Interface, error) {
	kind := kindOf(list, c.server.Scheme)
	watcher, options := watch.NewRaceFreeFake(), (&client.ListOptions{}).ApplyOptions(opts)
	return watcher, c.transport(ctx, Call{Verb: "list", Kind: kind}, func() error {
		others := c.server.changed
		c.server.changed = func(change Change) {
			switch {
			case change.Kind != kind || !selector(options)(change.Object()):
			case change.Old == nil:
				watcher.Add(change.New)
			case change.New == nil:
				watcher.Delete(change.Old)
			default:
				watcher.Modify(change.New)
			}
			others(change)
		}
		return nil
	})
}
