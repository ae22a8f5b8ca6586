package apiserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"sync"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// Call describes a call to a Server.
type Call struct {
	// Verb is that of RBAC: get, list, create, update, patch or delete.
	Verb string
	Kind schema.GroupKind
	Key  types.NamespacedName
	// Subresource is status, eviction or empty.
	Subresource string
	// Object is the body of a create or an update, Patch that of a patch.
	Object client.Object
	Patch  []byte
}

// String returns "delete Node" or "patch ScheduledMachine/status", for example.
func (c Call) String() string {
	return strings.TrimSuffix(c.Verb+" "+c.Kind.Kind+"/"+c.Subresource, "/")
}

// Write reports whether the call changes something.
func (c Call) Write() bool { return c.Verb != "get" && c.Verb != "list" }

// Transport brings a call to the Server's goroutine and waits for its answer, or for ctx. It may
// lose the call or its answer.
type Transport interface {
	Do(ctx context.Context, call Call, run func() (any, error)) (any, error)
}

// Direct is a Transport without delays and faults. It serves one call at a time.
type Direct struct{ mu sync.Mutex }

// Do implements Transport.
func (d *Direct) Do(_ context.Context, _ Call, run func() (any, error)) (any, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return run()
}

// Client is a client.Client whose every call goes to the Server.
type Client struct {
	server    *Server
	transport Transport
}

var _ client.Client = &Client{}

// NewClient returns a Client.
func NewClient(server *Server, transport Transport) *Client {
	return &Client{server: server, transport: transport}
}

func (c *Client) do(ctx context.Context, call Call, object client.Object, run func(Call) (client.Object, error)) error {
	kind, err := kindOf(object, c.server.Scheme)
	if err != nil {
		return err
	}
	call.Kind, call.Key = kind, cmp.Or(call.Key, client.ObjectKeyFromObject(object))
	answer, err := c.transport.Do(ctx, call, func() (any, error) { return run(call) })
	if err != nil {
		return err
	}
	if result, ok := answer.(client.Object); ok && result != nil {
		return copyInto(object, result)
	}
	return nil
}

// Get implements client.Reader.
func (c *Client) Get(ctx context.Context, key types.NamespacedName, object client.Object, _ ...client.GetOption) error {
	return c.do(ctx, Call{Verb: "get", Key: key}, object, func(call Call) (client.Object, error) {
		found := c.server.Tables.Get(call.Kind, key)
		if found == nil {
			return nil, notFound(call.Kind, key.Name)
		}
		return found, nil
	})
}

// List implements client.Reader.
func (c *Client) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	kind, err := kindOf(list, c.server.Scheme)
	if err != nil {
		return err
	}
	if err := selectable(kind, (&client.ListOptions{}).ApplyOptions(opts)); err != nil && !c.server.alone {
		return err
	}
	all, err := c.transport.Do(ctx, Call{Verb: "list", Kind: kind}, func() (any, error) { return c.server.Tables.All(kind), nil })
	if err != nil {
		return err
	}
	return fill(list, all.([]client.Object), opts...)
}

// Create implements client.Writer.
func (c *Client) Create(ctx context.Context, object client.Object, opts ...client.CreateOption) error {
	if len((&client.CreateOptions{}).ApplyOptions(opts).DryRun) > 0 {
		return nil // there are no schemas to validate against
	}
	sent := object.DeepCopyObject().(client.Object)
	return c.do(ctx, Call{Verb: "create", Object: sent}, object, func(call Call) (client.Object, error) { return c.server.post(call.Kind, sent) })
}

// Update implements client.Writer.
func (c *Client) Update(ctx context.Context, object client.Object, _ ...client.UpdateOption) error {
	return c.update(ctx, object, "")
}

func (c *Client) update(ctx context.Context, object client.Object, subresource string) error {
	sent := object.DeepCopyObject().(client.Object)
	return c.do(ctx, Call{Verb: "update", Subresource: subresource, Object: sent}, object, func(Call) (client.Object, error) { return c.server.Update(sent, subresource != "") })
}

// Delete implements client.Writer.
func (c *Client) Delete(ctx context.Context, object client.Object, opts ...client.DeleteOption) error {
	options := &client.DeleteOptions{}
	options.ApplyOptions(opts)
	return c.do(ctx, Call{Verb: "delete"}, object, func(call Call) (client.Object, error) {
		return nil, c.server.Delete(call.Kind, call.Key, options)
	})
}

// Patch implements client.Writer.
func (c *Client) Patch(ctx context.Context, object client.Object, patch client.Patch, _ ...client.PatchOption) error {
	return c.patch(ctx, object, patch, "")
}

func (c *Client) patch(ctx context.Context, object client.Object, patch client.Patch, subresource string) error {
	data, err := patch.Data(object)
	if err != nil {
		return err
	}
	return c.do(ctx, Call{Verb: "patch", Subresource: subresource, Patch: data}, object, func(call Call) (client.Object, error) {
		return c.server.Patch(call.Kind, call.Key, patch.Type(), data, subresource != "")
	})
}

// Apply implements client.Writer.
func (c *Client) Apply(ctx context.Context, configuration runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	data, err := json.Marshal(configuration)
	wanted := &unstructured.Unstructured{}
	if err := errors.Join(err, wanted.UnmarshalJSON(data)); err != nil {
		return err
	}
	return c.do(ctx, Call{Verb: "patch", Patch: data}, wanted, func(Call) (client.Object, error) {
		return nil, c.server.apply(wanted, (&client.ApplyOptions{}).ApplyOptions(opts))
	})
}

// DeleteAllOf is not served.
func (c *Client) DeleteAllOf(context.Context, client.Object, ...client.DeleteAllOfOption) error {
	return apierrors.NewBadRequest("deletecollection is not served")
}

// Status implements client.StatusClient.
func (c *Client) Status() client.SubResourceWriter { return c.SubResource("status") }

// SubResource implements client.SubResourceClientConstructor.
func (c *Client) SubResource(name string) client.SubResourceClient { return subresource{c, name} }

// Scheme implements client.Client.
func (c *Client) Scheme() *runtime.Scheme { return c.server.Scheme }

// RESTMapper implements client.Client. There is none.
func (c *Client) RESTMapper() meta.RESTMapper { return nil }

// GroupVersionKindFor implements client.Client.
func (c *Client) GroupVersionKindFor(object runtime.Object) (schema.GroupVersionKind, error) {
	return apiutil.GVKForObject(object, c.server.Scheme)
}

// IsObjectNamespaced implements client.Client.
func (c *Client) IsObjectNamespaced(object runtime.Object) (bool, error) {
	kind, err := kindOf(object, c.server.Scheme)
	return kind.Kind != "Node" && kind.Kind != "Namespace", err
}

// subresource serves status and eviction.
type subresource struct {
	client *Client
	name   string
}

func (s subresource) Get(context.Context, client.Object, client.Object, ...client.SubResourceGetOption) error {
	return apierrors.NewBadRequest("reading " + s.name + " is not served")
}

func (s subresource) Create(ctx context.Context, object, body client.Object, _ ...client.SubResourceCreateOption) error {
	eviction, ok := body.(*policyv1.Eviction)
	if !ok {
		return apierrors.NewBadRequest("creating " + s.name + " is not served")
	}
	options := &client.DeleteOptions{}
	if eviction.DeleteOptions != nil {
		options.Preconditions, options.GracePeriodSeconds = eviction.DeleteOptions.Preconditions, eviction.DeleteOptions.GracePeriodSeconds
	}
	return s.client.do(ctx, Call{Verb: "create", Subresource: s.name}, object, func(call Call) (client.Object, error) {
		return nil, s.client.server.evict(call.Kind, call.Key, options)
	})
}

func (s subresource) Update(ctx context.Context, object client.Object, _ ...client.SubResourceUpdateOption) error {
	return s.client.update(ctx, object, s.name)
}

func (s subresource) Patch(ctx context.Context, object client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	return s.client.patch(ctx, object, patch, s.name)
}

func (s subresource) Apply(context.Context, runtime.ApplyConfiguration, ...client.SubResourceApplyOption) error {
	return apierrors.NewBadRequest("applying " + s.name + " is not served")
}
