package emergency

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/internal/times"
)

// finding is a Machine, its Node, and the Node's request.
type finding struct {
	machine *unstructured.Unstructured
	node    *childcluster.Node
	request reclaim.Request
	// unowned reports whether the Node or its Machine may belong to another ScheduledMachine.
	unowned bool
}

// isRestored reports whether a held machine has a Machine of its own other than the removed one. That
// Machine is from a restore, and is removed, too.
func (f finding) isRestored(held *v1beta1.ReclaimStatus) bool {
	return !f.unowned && f.machine.GetUID() != held.MachineUID
}

// beginReclaim reports whether the Node has a request that must be handled, and prepares
// status.reclaim.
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
	case s.sm.Status.Reclaim.Holds() && !found.isRestored(s.sm.Status.Reclaim):
		return false, nil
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
	node, err := s.child.LiveNode(ctx, found.node.Name)
	if node == nil {
		return false, err
	}
	now := r.now()
	request, asked := node.Request(now.Time)
	switch {
	case !asked || node.UID != found.node.UID:
		return false, nil // its watch event is on the way
	case answered(s.sm.Status.Reclaim, node.UID, request, now.Time):
		// The Node could not be deleted, and is still cordoned by the removal.
		last := &scope{child: s.child, steps: &s.sm.Status.Reclaim.Removal}
		if err := ignoreGone(last.undoCordon(ctx)); err != nil {
			return false, err
		}
		return false, clearAnnotations(ctx, s.child, node)
	case refusedFor(s.sm, ignored):
		return false, clearAnnotations(ctx, s.child, node)
	case r.Suspended:
		return false, r.refuse(ctx, s, found, suspended)
	}
	s.reclaim = &v1beta1.ReclaimStatus{
		ID:          idOf(s.sm, found),
		Removal:     v1beta1.Removal{NodeName: node.Name, NodeUID: node.UID, MachineUID: found.machine.GetUID(), ObservedAt: *now},
		Reason:      request.Reason,
		RequestedAt: times.Micro(request.At),
		ReturnsAt:   returnsAt(s.sm, request.Reason, found.machine.GetCreationTimestamp().Time, node.Created, now.Time),
	}
	s.steps = s.reclaim.Removal.DeepCopy()
	ctrl.LoggerFrom(ctx).Info("Emergency removal begins", "node", node.Name, "reason", request.Reason, "reclaim", s.reclaim.ID)
	return true, nil
}

// cachedRequest reads the request from the cached Node of the ScheduledMachine. It does not depend
// on Machine.status.nodeRef, which lags, and is never set if two Nodes have the same providerID.
func (r *Reconciler) cachedRequest(ctx context.Context, s *scope) (found finding, asked bool, err error) {
	found.machine, err = capi.GetMachine(ctx, r.Client, client.ObjectKeyFromObject(s.sm))
	if err != nil || found.machine == nil {
		return found, false, err
	}
	var id capi.Identity
	if capi.OwnedBy(found.machine, s.sm) {
		if id, err = capi.ReadIdentity(ctx, r.Client, s.sm, found.machine); err != nil {
			return found, false, err
		}
	}
	if found.node, err = s.child.Node(ctx, cmp.Or(id.Mapped, s.sm.Name)); found.node == nil {
		return found, false, err
	}
	found.request, asked = found.node.Request(r.Now())
	found.unowned = id.Mapped == "" && id.Expected == ""
	ownershipKnown := !found.unowned || OwnershipFault(s.sm) != ""
	return found, asked && ownershipKnown, nil
}

// ownMachine returns the ScheduledMachine's Machine, or nil.
func (r *Reconciler) ownMachine(ctx context.Context, sm *v1beta1.ScheduledMachine) (*unstructured.Unstructured, error) {
	machine, err := capi.GetMachine(ctx, r.Client, client.ObjectKeyFromObject(sm))
	if err != nil || machine == nil || !capi.OwnedBy(machine, sm) {
		return nil, err
	}
	return machine, nil
}

// idOf derives the id of a reclaim from the UIDs of the removed objects, so that a lost
// status.reclaim gets the same id again.
func idOf(sm *v1beta1.ScheduledMachine, found finding) string {
	sum := sha256.Sum256([]byte(string(sm.UID) + "/" + string(found.machine.GetUID()) + "/" + string(found.node.UID)))
	return hex.EncodeToString(sum[:])[:10]
}

// RequestChanged reports whether a Node event can change the request. Heartbeats do not.
func RequestChanged(old, node *childcluster.Node) bool {
	if old == nil || node == nil {
		return true
	}
	return old.UID != node.UID || old.Requested != node.Requested
}
