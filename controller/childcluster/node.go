package childcluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Node is what the controller knows of a Node. The informer cache drops all other fields, so it
// never hands out a corev1.Node. A new field here also needs its line in strippedNode.
type Node struct {
	Name    string
	UID     types.UID
	Created time.Time
	// Deleted reports whether the Node is terminating.
	Deleted                               bool
	ProviderID, MachineID, KubeletVersion string
	// Cordoned reports whether the Node has CordonedAnnotation.
	Unschedulable, Cordoned bool

	// Ready and Silent report whether the condition Ready is True or Unknown. A Node is silent when its
	// kubelet has stopped reporting, as after the host was switched off; it ends no pod then. Since and
	// Message are those of that condition.
	Ready, Silent bool
	Since         time.Time
	Message       string

	// OutOfService reports whether the Node has OutOfServiceTaint.
	OutOfService bool
	// NotArmed reports whether the Node has the taint reclaim.TaintAgentNotArmed. NotArmedSince is zero
	// if it has registered with it.
	NotArmed      bool
	NotArmedSince time.Time

	// Requested reports whether the Node requests its removal; see Request.
	Requested bool
	// Suspended reports whether the Node has reclaim.AnnotationSuspended.
	Suspended bool
	// Annotations of the agent and the controller.
	AgentState, LentTo, Unclaimed string
	// ProjectedBy is the mark of the controller that configures the agent, if Marked is true.
	ProjectedBy string
	Marked      bool
	// AgentLabel is the value of reclaim.LabelAgent, if Labelled is true.
	AgentLabel string
	Labelled   bool
	// MachineName is the value of MachineNameLabel.
	MachineName string

	stripped *corev1.Node
}

// OutOfServiceTaint returns the taint of a Node whose pods the controller has released. Kubernetes
// only evaluates its key.
func OutOfServiceTaint() corev1.Taint {
	return corev1.Taint{Key: corev1.TaintNodeOutOfService, Value: "lent-host-off", Effect: corev1.TaintEffectNoExecute}
}

// IsOutOfService reports whether a taint is OutOfServiceTaint.
func IsOutOfService(t corev1.Taint) bool {
	own := OutOfServiceTaint()
	return t.Key == own.Key && t.Value == own.Value
}

// IsNotArmed reports whether a taint is reclaim.TaintAgentNotArmed.
func IsNotArmed(t corev1.Taint) bool {
	return t.Key == reclaim.TaintAgentNotArmed && t.Effect == corev1.TaintEffectNoSchedule
}

// NodeOf converts a Node of the API server. It returns nil for nil.
func NodeOf(node *corev1.Node) *Node {
	if node == nil {
		return nil
	}
	return fromStripped(strippedNode(node))
}

func fromStripped(from *corev1.Node) *Node {
	n := &Node{
		Name: from.Name, UID: from.UID, Created: from.CreationTimestamp.Time, Deleted: from.DeletionTimestamp != nil,
		ProviderID: from.Spec.ProviderID, MachineID: from.Status.NodeInfo.MachineID, KubeletVersion: from.Status.NodeInfo.KubeletVersion,
		Unschedulable: from.Spec.Unschedulable, OutOfService: slices.ContainsFunc(from.Spec.Taints, IsOutOfService),
		Requested: from.Annotations[reclaim.AnnotationRequested] == "true", AgentState: from.Annotations[reclaim.AnnotationAgentState],
		LentTo: from.Annotations[v1beta1.LentToAnnotation], Unclaimed: from.Annotations[v1beta1.UnclaimedAnnotation],
		Suspended: from.Annotations[reclaim.AnnotationSuspended] == "true", MachineName: from.Labels[MachineNameLabel], Cordoned: from.Annotations[v1beta1.CordonedAnnotation] == "true", stripped: from,
	}
	n.ProjectedBy, n.Marked = from.Annotations[reclaim.LabelProjectedBy]
	n.AgentLabel, n.Labelled = from.Labels[reclaim.LabelAgent]
	for _, c := range from.Status.Conditions {
		if c.Type == corev1.NodeReady {
			n.Ready, n.Silent, n.Since, n.Message = c.Status == corev1.ConditionTrue, c.Status == corev1.ConditionUnknown, c.LastTransitionTime.Time, c.Message
		}
	}
	if i := slices.IndexFunc(from.Spec.Taints, IsNotArmed); i >= 0 {
		n.NotArmed, n.NotArmedSince = true, cmp.Or(from.Spec.Taints[i].TimeAdded, &metav1.Time{}).Time
	}
	return n
}

// Request returns the Node's request for its removal, and whether there is one.
func (n *Node) Request(now time.Time) (reclaim.Request, bool) {
	return reclaim.RequestFrom(n.stripped.Annotations, now)
}

// UsesVolumes reports whether the kubelet's last report had a mounted attachable volume. n may be nil.
func (n *Node) UsesVolumes() bool { return n != nil && len(n.stripped.Status.VolumesInUse) > 0 }

// Cores returns the allocatable CPU.
func (n *Node) Cores() float64 { return n.stripped.Status.Allocatable.Cpu().AsApproximateFloat64() }

// SameTaints reports whether two versions of a Node are known to have the same taints.
func (n *Node) SameTaints(other *Node) bool {
	return len(n.stripped.Spec.Taints) < maxTaints && equality.Semantic.DeepEqual(n.stripped.Spec.Taints, other.stripped.Spec.Taints)
}

// Taints returns all taints of a Node. It reads them from the API server if the informer cache may
// have dropped some.
func (c *Connection) Taints(ctx context.Context, n *Node) ([]corev1.Taint, error) {
	if len(n.stripped.Spec.Taints) < maxTaints {
		return n.stripped.Spec.Taints, nil
	}
	live := &corev1.Node{}
	err := c.Do(ctx, func(ctx context.Context) error { return c.Client.Get(ctx, client.ObjectKey{Name: n.Name}, live) })
	return live.Spec.Taints, err
}

// Node returns a Node from the informer cache, or nil if it does not exist.
func (c *Connection) Node(ctx context.Context, name string) (*Node, error) {
	return getNode(ctx, c.reader, name)
}

// LiveNode is Node for the API server. It does not wait for a slot.
func (c *Connection) LiveNode(ctx context.Context, name string) (node *Node, err error) {
	err = c.Urgent(ctx, func(ctx context.Context) (err error) {
		node, err = getNode(ctx, c.Client, name)
		return err
	})
	return node, err
}

func getNode(ctx context.Context, from client.Reader, name string) (*Node, error) {
	node := &corev1.Node{}
	if err := from.Get(ctx, client.ObjectKey{Name: name}, node); apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("reading Node %s: %w", name, err)
	}
	return NodeOf(node), nil
}

// Nodes returns all Nodes from the informer cache.
func (c *Connection) Nodes(ctx context.Context) ([]*Node, error) {
	var list corev1.NodeList
	if err := c.reader.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing the cached Nodes: %w", err)
	}
	nodes := make([]*Node, len(list.Items))
	for i := range list.Items {
		nodes[i] = fromStripped(&list.Items[i])
	}
	return nodes, nil
}

// NodePatch is a change that does not depend on what else the Node has.
type NodePatch struct {
	// Annotations are set, or removed if their value is nil.
	Annotations   map[string]any
	Unschedulable *bool
}

// PatchNode changes the Node with that name and UID; see Moved for the error if it no longer exists.
// It does not wait for a slot.
func (c *Connection) PatchNode(ctx context.Context, name string, uid types.UID, change NodePatch) error {
	metadata := map[string]any{"uid": uid}
	fields := map[string]any{"metadata": metadata}
	if change.Annotations != nil {
		metadata["annotations"] = change.Annotations
	}
	if change.Unschedulable != nil {
		fields["spec"] = map[string]any{"unschedulable": change.Unschedulable}
	}
	patch, _ := json.Marshal(fields) // strings and booleans always encode
	return c.Urgent(ctx, func(ctx context.Context) error {
		return c.Client.Patch(ctx, &corev1.Node{Name: name}, client.RawPatch(types.StrategicMergePatchType, patch))
	})
}

// UpdateNode reads a Node from the API server, and writes what change has modified. Taints need
// that, because a patch replaces their whole list. It fails with a conflict if the Node has another
// UID, or changes meanwhile. Use it within Do.
func UpdateNode(ctx context.Context, c client.Client, name string, uid types.UID, change func(*corev1.Node) error, options ...client.PatchOption) error {
	before := &corev1.Node{}
	if err := c.Get(ctx, client.ObjectKey{Name: name}, before); err != nil {
		return err
	}
	if before.UID != uid {
		return apierrors.NewConflict(corev1.Resource("nodes"), name, errors.New("another Node with this name has registered"))
	}
	node := before.DeepCopy()
	if err := change(node); err != nil || equality.Semantic.DeepEqual(before, node) {
		return err
	}
	return c.Patch(ctx, node, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), options...)
}

// DeleteNode deletes the Node with that name and UID. It returns nil if that Node no longer exists,
// and does not wait for a slot.
func (c *Connection) DeleteNode(ctx context.Context, name string, uid types.UID) error {
	err := c.Urgent(ctx, func(ctx context.Context) error {
		return c.Client.Delete(ctx, &corev1.Node{Name: name}, client.Preconditions{UID: &uid})
	})
	if IgnoreMoved(err) != nil {
		return fmt.Errorf("deleting Node %s: %w", name, err)
	}
	return nil
}
