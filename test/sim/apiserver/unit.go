package apiserver

import (
	"context"
	"time"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// With returns the client of a new Server for a unit test. The Server has the objects as they are,
// with UID and status. Like a manager's client, it can select by the controller's indexes.
// Deleted pods wait for no kubelet, and a creationTimestamp is only what the test has set.
func With(objects ...client.Object) *Client {
	c := NewClient(New(NewScheme(), time.Now, func(Change) {}), &Direct{})
	c.server.alone = true
	c.Put(objects...)
	return c
}

// Put creates or replaces objects as they are, with UID and status, and reads them back. It panics
// on a kind that NewScheme does not have.
func (c *Client) Put(objects ...client.Object) {
	for _, object := range objects {
		utilruntime.Must(c.do(context.Background(), Call{Verb: "update"}, object, func(call Call) (client.Object, error) {
			c.server.Tables.Remove(call.Kind, call.Key)
			return c.server.Create(object)
		}))
	}
}

// Writes returns a client that calls around for every write, with the String of its Call. around
// decides whether to call run, and returns the result.
func (c *Client) Writes(around func(write string, run func() error) error) *Client {
	return &Client{server: c.server, transport: writes{c.transport, around}}
}

type writes struct {
	next   Transport
	around func(string, func() error) error
}

func (w writes) Do(ctx context.Context, call Call, run func() (any, error)) (answer any, err error) {
	if !call.Write() {
		return w.next.Do(ctx, call, run)
	}
	err = w.around(call.String(), func() (err error) {
		answer, err = w.next.Do(ctx, call, run)
		return err
	})
	return answer, err
}

// Watch implements client.WithWatch. It reports the Changes from now on, and buffers 100 of them.
func (c *Client) Watch(ctx context.Context, list client.ObjectList, opts ...client.ListOption) (watch.Interface, error) {
	kind, err := kindOf(list, c.server.Scheme)
	if err != nil {
		return nil, err
	}
	watcher, options := watch.NewRaceFreeFake(), (&client.ListOptions{}).ApplyOptions(opts)
	_, err = c.transport.Do(ctx, Call{Verb: "list", Kind: kind}, func() (any, error) {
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
		return nil, nil
	})
	return watcher, err
}
