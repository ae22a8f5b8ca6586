package emergency

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// finding is a Machine, its Node, and the Node's request.
type finding struct {
	machine *unstructured.Unstructured
	node    *corev1.Node
	request reclaim.Request
	// unowned reports whether the Node or its Machine may belong to another ScheduledMachine.
	unowned bool
}

// beginReclaim reports whether the Node has a request that must be handled, and prepares its
// record.
func (r *Reconciler) beginReclaim(ctx context.Context, s *scope) (bool, error) {
	if s.child == nil {
		return false, nil
	}
	found, asked, err := r.cachedRequest(ctx, s)
	switch {
	case err != nil:
		return false, err
	case !asked:
		return false, r.clearRefusal(ctx, s)
	case s.sm.Status.Reclaim.Holds() && (found.unowned || found.machine.GetUID() == s.sm.Status.Reclaim.MachineUID):
		return false, nil // any other Machine of a held machine is from a restore, and is removed
	case found.unowned:
		return false, r.refuse(ctx, s, found, unowned)
	case len(s.sm.Spec.KillIfCommands) == 0:
		return false, r.refuse(ctx, s, found, ignored)
	}
	return r.confirm(ctx, s, found)
}

// confirm reads the request from the API server. With a stale cache, a machine could be removed for
// a request that was cleared.
func (r *Reconciler) confirm(ctx context.Context, s *scope, found finding) (bool, error) {
	node := &corev1.Node{}
	err := s.child.Urgent(ctx, func(ctx context.Context) error {
		return s.child.Client.Get(ctx, client.ObjectKeyFromObject(found.node), node)
	})
	if err != nil {
		return false, missingNode(err, found.node.Name)
	}
	now := r.now()
	request, asked := reclaim.RequestFrom(node.Annotations, now.Time)
	switch {
	case !asked || node.UID != found.node.UID:
		return false, nil // its watch event is on the way
	case answered(s.sm.Status.Reclaim, node.UID, request, now.Time):
		// The Node could not be deleted, and is still cordoned by the removal.
		if err := r.undoCordon(ctx, &scope{child: s.child, steps: &s.sm.Status.Reclaim.Removal}); err != nil {
			return false, err
		}
		return false, clearAnnotations(ctx, s.child, node)
	case refusedFor(s.sm, ignored):
		return false, clearAnnotations(ctx, s.child, node)
	case r.Suspended:
		return false, r.refuse(ctx, s, found, suspended)
	}
	s.reclaim = &v1alpha1.ReclaimStatus{
		ID:          idOf(s.sm, found),
		Removal:     v1alpha1.Removal{NodeName: node.Name, NodeUID: node.UID, MachineUID: found.machine.GetUID(), ObservedAt: *now},
		Reason:      request.Reason,
		RequestedAt: *microtime(request.At),
		ReturnsAt:   returnsAt(s.sm, found.machine.GetCreationTimestamp().Time, node.CreationTimestamp.Time, now.Time),
	}
	s.steps = s.reclaim.Removal.DeepCopy()
	ctrl.LoggerFrom(ctx).Info("Emergency removal begins", "node", node.Name, "reason", request.Reason, "reclaim", s.reclaim.ID)
	return true, nil
}

// cachedRequest reads the request from the cached Node of the ScheduledMachine. It does not depend
// on Machine.status.nodeRef, which lags, and is never set if two Nodes have the same providerID.
func (r *Reconciler) cachedRequest(ctx context.Context, s *scope) (found finding, asked bool, err error) {
	found.machine, err = capi.GetMachine(ctx, r.Client, r.Version, client.ObjectKeyFromObject(s.sm))
	if err != nil || found.machine == nil {
		return found, false, err
	}
	mapped := ""
	if capi.OwnedBy(found.machine, s.sm) {
		if mapped, err = r.nodeName(ctx, s.sm, found.machine); err != nil {
			return found, false, err
		}
	}
	name := cmp.Or(mapped, s.sm.Name)
	found.node = &corev1.Node{}
	if err := s.child.Reader.Get(ctx, types.NamespacedName{Name: name}, found.node); err != nil {
		return found, false, missingNode(err, name)
	}
	found.request, asked = reclaim.RequestFrom(found.node.Annotations, r.Now())
	if !asked || mapped != "" {
		return found, asked, nil
	}
	own, err := r.ownsNode(ctx, s.sm, name)
	found.unowned = !own || capi.KeepsHostname(s.sm, found.machine) // another host may have that name
	return found, !found.unowned || ownershipFault(s.sm) != "", err
}

// ownMachine returns the ScheduledMachine's Machine, or nil.
func (r *Reconciler) ownMachine(ctx context.Context, sm *v1alpha1.ScheduledMachine) (*unstructured.Unstructured, error) {
	machine, err := capi.GetMachine(ctx, r.Client, r.Version, client.ObjectKeyFromObject(sm))
	if err != nil || machine == nil || !capi.OwnedBy(machine, sm) {
		return nil, err
	}
	return machine, nil
}

// nodeName returns the name of the Machine's Node, or "" if the Node may belong to another machine.
// Package scheduledmachine reports that.
func (r *Reconciler) nodeName(ctx context.Context, sm *v1alpha1.ScheduledMachine, machine *unstructured.Unstructured) (string, error) {
	name, err := capi.ReadNodeName(ctx, r.Client, r.Version, sm, machine)
	var mismatch *capi.MismatchError
	if errors.As(err, &mismatch) {
		return "", nil
	}
	return name, err
}

// idOf derives the id of a reclaim from the UIDs of the removed objects, so that a lost record gets
// the same id again.
func idOf(sm *v1alpha1.ScheduledMachine, found finding) string {
	sum := sha256.Sum256([]byte(string(sm.UID) + "/" + string(found.machine.GetUID()) + "/" + string(found.node.UID)))
	return hex.EncodeToString(sum[:])[:10]
}

// requestChanged reports whether a Node event can change the request. Heartbeats do not.
func requestChanged(old, node *corev1.Node) bool {
	if old == nil || node == nil {
		return true
	}
	return old.UID != node.UID || old.Annotations[reclaim.AnnotationRequested] != node.Annotations[reclaim.AnnotationRequested]
}

// missingNode returns nil if the Node does not exist, and otherwise wraps the error.
func missingNode(err error, name string) error {
	if err == nil || apierrors.IsNotFound(err) {
		return nil
	}
	return fmt.Errorf("reading Node %s: %w", name, err)
}
