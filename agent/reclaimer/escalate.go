package reclaimer

import (
	"context"
	"log/slog"
	"time"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

const (
	// controllerTimeout is how long a request is left to the controller.
	controllerTimeout = 5 * time.Second
	// volumeCheckTimeout is short, because the owner waits and the API server may be silent.
	volumeCheckTimeout = time.Second
)

// Guard removes the cluster from the host without the controller. See package guard.
type Guard interface {
	Signal(ctx context.Context, reason string) error
	NodeDeleted(uid string) error
	Lent() bool
	TakesDeletions() bool
	Vetoed() bool
	SetVeto(veto bool) error
}

// reportDeletion has the guard end the pods of a Node that was deleted after a request. The
// controller deletes it only when Jobs and volumes are ready for that.
func (r *Reclaimer) reportDeletion(deleted node.Node) {
	_, stored := reclaim.RequestFrom(deleted.Annotations, r.opts.Clock.Now())
	// A watch that was broken has not delivered the agent's own write.
	_, written := reclaim.RequestFrom(r.view.Node.Annotations, r.opts.Clock.Now())
	unwatched := written && deleted.Older(r.view.Node)
	requested := stored || unwatched || r.pending != nil
	if deleted.UID == "" || !requested {
		return
	}
	if err := r.opts.Guard.NodeDeleted(deleted.UID); err != nil {
		r.opts.Log.Info("the Node was deleted, and the host's clean-up will stop its pods", "guard", err)
		return
	}
	r.deletionReported = true
	r.opts.Log.Info("the Node was deleted, so 5spot-guard.service is stopping its pods")
}

// guarded reports whether pods may still run although the Node is gone or the credential does not
// work. The guard notices both by itself, but not during an outage, so it needs the agent's signal.
func (r *Reclaimer) guarded() bool {
	cannotStore := r.view.Standing == node.Gone || r.view.Standing == node.NoCredential
	if !cannotStore || r.vetoed || r.deletionReported || !r.opts.Installed() || !r.opts.Guard.Lent() {
		return false
	}
	// Clean-up commands of the user follow the deletion of the Node, and expect k0s to run.
	deleted := r.view.Node.Name != "" && r.view.Node.UID == ""
	return !deleted || r.view.Stale || r.opts.Guard.TakesDeletions()
}

// escalate runs one timer for as long as a request is open, stored or not. The deletion of the Node
// ends it, because the controller has acted then.
func (r *Reclaimer) escalate(ctx context.Context) {
	r.updateVeto()
	request, open := reclaim.RequestFrom(r.view.Node.Annotations, r.opts.Clock.Now())
	if r.pending != nil {
		request, open = r.pending.request, true
	}
	// An agent that was installed by hand also runs on machines without killIfCommands.
	due := open && !r.vetoed && (r.view.Node.UID != "" || r.opts.Installed())
	switch {
	case due && r.stopEscalation == nil:
		ctx, r.stopEscalation = context.WithCancel(ctx)
		go signalLater(ctx, r.opts.Node, r.opts.Guard, request.Reason, r.opts.Log)
	case !due && r.stopEscalation != nil:
		r.stopEscalation()
		r.stopEscalation = nil
	}
}

// vetoes reports whether the controller wants requests to have no effect. A Node has the label while
// spec.killIfCommands is not empty.
func vetoes(n node.Node) bool {
	return n.Labels[reclaim.LabelAgent] != reclaim.LabelAgentEnabled || n.Annotations[reclaim.AnnotationSuspended] == "true"
}

// updateVeto follows the Node.
func (r *Reclaimer) updateVeto() {
	n := r.view.Node
	vetoed := vetoes(n)
	if n.UID == "" || vetoed == r.vetoed {
		return
	}
	r.vetoed = vetoed
	if err := r.opts.Guard.SetVeto(vetoed); err != nil {
		r.opts.Log.Warn("could not record whether the controller allows this host to stop the pods itself", "error", err)
	}
}

// awaitController returns when the controller's time for a request is over, or ctx has ended. The
// guard would also end the storage driver and the kubelet, so a removal that waits for volumes gets
// that time.
func awaitController(ctx context.Context, api Node) {
	node.Sleep(ctx, controllerTimeout)
	check, cancel := context.WithTimeout(ctx, volumeCheckTimeout)
	defer cancel()
	if ctx.Err() == nil && api.Unmounts(check) {
		node.Sleep(ctx, reclaim.VolumeTimeout)
	}
}

// signalLater signals the guard unless ctx ends first.
func signalLater(ctx context.Context, api Node, guard Guard, reason string, log *slog.Logger) {
	awaitController(ctx, api)
	if ctx.Err() != nil {
		return
	}
	if err := guard.Signal(ctx, reason); err != nil {
		log.Warn("the controller has not removed this machine, and its pods keep running", "reason", reason, "error", err)
		return
	}
	log.Warn("the controller has not removed this machine, so the guard ends its pods", "reason", reason)
}
