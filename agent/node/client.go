package node

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/metadata"

	"5spot.finos.org/node-reclaim/agent/apiclient"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// fieldManager names the agent in managedFields.
const fieldManager = "5spot-reclaim-agent"

// Client reads and annotates one Node with one credential.
type Client struct {
	name  string
	api   *apiclient.Client
	nodes metadata.ResourceInterface
}

// Connect returns a client. It does not send a request.
func Connect(c Credential, version string) (*Client, error) {
	api, err := apiclient.New(c.config, fieldManager+"/"+version)
	if err != nil {
		return nil, fmt.Errorf("kubeconfig %s: %w", c.Path, err)
	}
	nodes := api.Resource(schema.GroupVersionResource{Version: "v1", Resource: "nodes"})
	return &Client{name: c.NodeName, api: api, nodes: nodes}, nil
}

// Close ends every connection.
func (c *Client) Close() { c.api.Close() }

// Get reads the Node.
func (c *Client) Get(ctx context.Context) (Node, error) {
	var n Node
	err := c.read(ctx, func(ctx context.Context) error {
		m, err := c.nodes.Get(ctx, c.name, metav1.GetOptions{})
		if err == nil {
			n = fromMetadata(m)
		}
		return err
	})
	return n, err
}

// Annotate sets annotations, unless the Node has changed since it was read: the patch contains the
// resourceVersion, and an old one is a conflict.
func (c *Client) Annotate(ctx context.Context, read Node, annotations map[string]string) (Node, error) {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"resourceVersion": read.ResourceVersion,
		"annotations":     annotations,
	}})
	if err != nil {
		return Node{}, fmt.Errorf("encoding the patch of Node %s: %w", c.name, err)
	}
	var n Node
	err = c.api.Write(ctx, func(ctx context.Context) error {
		m, err := c.nodes.Patch(ctx, c.name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
		if err == nil {
			n = fromMetadata(m)
		}
		return err
	})
	return n, classify("annotating Node "+c.name, err)
}

// MachineID returns the /etc/machine-id that the Node's kubelet has reported.
func (c *Client) MachineID(ctx context.Context) (string, error) {
	var whole struct {
		Status struct {
			NodeInfo struct {
				MachineID string `json:"machineID"`
			} `json:"nodeInfo"`
		} `json:"status"`
	}
	err := c.api.Get(ctx, "/api/v1/nodes/"+c.name, &whole)
	return whole.Status.NodeInfo.MachineID, classify("reading the machine id of Node "+c.name, err)
}

// Unmounts reports whether the Node has a request, is cordoned and still uses volumes. It is false
// if the Node cannot be read.
func (c *Client) Unmounts(ctx context.Context) bool {
	var whole struct {
		Metadata struct{ Annotations map[string]string }
		Spec     struct{ Unschedulable bool }
		Status   struct{ VolumesInUse []string }
	}
	return c.api.Get(ctx, "/api/v1/nodes/"+c.name, &whole) == nil &&
		whole.Metadata.Annotations[reclaim.AnnotationRequested] == "true" && whole.Spec.Unschedulable && len(whole.Status.VolumesInUse) > 0
}

// list reads the Node through a list, whose resourceVersion a watch can start from. It returns nil
// if the Node does not exist.
func (c *Client) list(ctx context.Context) (*Node, string, error) {
	var found *Node
	var version string
	err := c.read(ctx, func(ctx context.Context) error {
		l, err := c.nodes.List(ctx, metav1.ListOptions{FieldSelector: c.own()})
		if err != nil {
			return err
		}
		version = l.ResourceVersion
		if len(l.Items) > 0 {
			n := fromMetadata(&l.Items[0])
			found = &n
		}
		return nil
	})
	return found, version, err
}

// watch watches the Node. The server ends the watch after five to ten minutes. The time is random,
// so that the agents of many nodes do not reconnect together.
func (c *Client) watch(ctx context.Context, version string) (watch.Interface, error) {
	seconds := 300 + rand.Int64N(300)
	w, err := c.nodes.Watch(ctx, metav1.ListOptions{FieldSelector: c.own(), ResourceVersion: version, TimeoutSeconds: &seconds})
	return w, classify("watching Node "+c.name, err)
}

func (c *Client) own() string {
	return fields.OneTermEqualSelector(metav1.ObjectNameField, c.name).String()
}

// read runs a request for the Node.
func (c *Client) read(ctx context.Context, request func(context.Context) error) error {
	return classify("reading Node "+c.name, c.api.Read(ctx, request))
}
