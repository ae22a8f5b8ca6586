package apiserver

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"sync"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Call describes a call to a Server.
type Call struct {
	// Verb is that of RBAC: get, list, create, update, patch or delete.
	Verb string
	Kind schema.GroupKind
	Key  types.NamespacedName
	// Subresource is status, eviction or empty.
	Subresource string
	// Patch is the body of a patch.
	Patch []byte
}

// String returns "delete Node" or "patch ScheduledMachine/status", for example.
func (c Call) String() string {
	return strings.TrimSuffix(c.Verb+" "+c.Kind.Kind+"/"+c.Subresource, "/")
}

// Write reports whether the call changes something.
func (c Call) Write() bool { return c.Verb != "get" && c.Verb != "list" }

// Transport brings a call to the Server's goroutine and waits for its answer, or for ctx. It may
// lose the call or its answer.
type Transport func(ctx context.Context, call Call, run func() error) error

// Direct returns a Transport without delays and faults. It serves one call at a time.
func Direct() Transport {
	var mu sync.Mutex
	return func(_ context.Context, _ Call, run func() error) error {
		mu.Lock()
		defer mu.Unlock()
		return run()
	}
}

// Client is a client.Client whose every call goes to the Server.
type Client struct {
	client.Client // nil: the methods that the product does not call are left out
	server        *Server
	transport     Transport
}

// NewClient returns a Client.
func NewClient(server *Server, transport Transport) *Client {
	return &Client{server: server, transport: transport}
}

// do sends a call, and copies its result into object.
func (c *Client) do(ctx context.Context, call Call, object client.Object, run func(Call) (client.Object, error)) error {
	call.Kind, call.Key = kindOf(object, c.server.Scheme), cmp.Or(call.Key, client.ObjectKeyFromObject(object))
	var result client.Object
	err := c.transport(ctx, call, func() (err error) {
		result, err = run(call)
		return err
	})
	if err == nil && result != nil {
		copyInto(object, result)
	}
	return err
}

// onStored is do for an object that has to exist.
func (c *Client) onStored(ctx context.Context, call Call, object client.Object, run func(schema.GroupKind, client.Object) (client.Object, error)) error {
	return c.do(ctx, call, object, func(call Call) (client.Object, error) {
		if stored := c.server.Tables.Get(call.Kind, call.Key); stored != nil {
			return run(call.Kind, stored)
		}
		return nil, notFound(call.Kind, call.Key.Name)
	})
}

// Get implements client.Reader.
func (c *Client) Get(ctx context.Context, key types.NamespacedName, object client.Object, _ ...client.GetOption) error {
	return c.onStored(ctx, Call{Verb: "get", Key: key}, object, func(_ schema.GroupKind, stored client.Object) (client.Object, error) { return stored, nil })
}

// List implements client.Reader.
func (c *Client) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	kind := kindOf(list, c.server.Scheme)
	if err := selectable(kind, (&client.ListOptions{}).ApplyOptions(opts)); err != nil && !c.server.alone {
		return err
	}
	var all []client.Object
	err := c.transport(ctx, Call{Verb: "list", Kind: kind}, func() error {
		all = c.server.Tables.All(kind)
		return nil
	})
	if err != nil {
		return err
	}
	return fill(list, all, opts...)
}

// Create implements client.Writer.
func (c *Client) Create(ctx context.Context, object client.Object, opts ...client.CreateOption) error {
	if len((&client.CreateOptions{}).ApplyOptions(opts).DryRun) > 0 {
		return nil // there are no schemas to validate against
	}
	sent := object.DeepCopyObject().(client.Object)
	return c.do(ctx, Call{Verb: "create"}, object, func(call Call) (client.Object, error) { return c.server.post(call.Kind, sent) })
}

// Update implements client.Writer.
func (c *Client) Update(ctx context.Context, object client.Object, _ ...client.UpdateOption) error {
	return c.update(ctx, object, "")
}

func (c *Client) update(ctx context.Context, object client.Object, subresource string) error {
	sent := must(c.server.normalize(object))
	return c.onStored(ctx, Call{Verb: "update", Subresource: subresource}, object, func(kind schema.GroupKind, stored client.Object) (client.Object, error) {
		return c.server.update(kind, stored, sent, subresource != "")
	})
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
	data := must(patch.Data(object))
	return c.onStored(ctx, Call{Verb: "patch", Subresource: subresource, Patch: data}, object, func(kind schema.GroupKind, stored client.Object) (client.Object, error) {
		return c.server.patch(kind, stored, patch.Type(), data, subresource != "")
	})
}

// Apply implements client.Writer.
func (c *Client) Apply(ctx context.Context, configuration runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	data, wanted := must(json.Marshal(configuration)), &unstructured.Unstructured{}
	utilruntime.Must(wanted.UnmarshalJSON(data))
	return c.do(ctx, Call{Verb: "patch", Patch: data}, wanted, func(Call) (client.Object, error) {
		return nil, c.server.apply(wanted, (&client.ApplyOptions{}).ApplyOptions(opts))
	})
}

// Status implements client.StatusClient.
func (c *Client) Status() client.SubResourceWriter { return c.SubResource("status") }

// SubResource implements client.SubResourceClientConstructor.
func (c *Client) SubResource(name string) client.SubResourceClient { return subresource{nil, c, name} }

// subresource serves status and eviction.
type subresource struct {
	client.SubResourceClient // nil, as in Client
	client                   *Client
	name                     string
}

func (s subresource) Create(ctx context.Context, object, body client.Object, _ ...client.SubResourceCreateOption) error {
	sent := ptr.Deref(body.(*policyv1.Eviction).DeleteOptions, metav1.DeleteOptions{})
	options := &client.DeleteOptions{Preconditions: sent.Preconditions, GracePeriodSeconds: sent.GracePeriodSeconds}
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

// RESTMapper knows the infrastructure kind of the simulated Machines.
func (c *Client) RESTMapper() meta.RESTMapper {
	version := schema.GroupVersion{Group: "infrastructure.cluster.x-k8s.io", Version: "v1beta1"}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{version})
	mapper.Add(version.WithKind("RemoteMachine"), meta.RESTScopeNamespace)
	return mapper
}
