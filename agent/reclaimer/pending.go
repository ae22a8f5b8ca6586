package reclaimer

import (
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// pending is a request that is not stored yet. It belongs to one Node object. Otherwise a machine
// that has joined again would leave because of a request from before.
type pending struct {
	request reclaim.Request
	// uid of that Node. It is empty until the Node is known.
	uid string
}

// obsolete returns why the request must not be written any more, or an empty string.
func (p *pending) obsolete(v node.View, optedOut bool) string {
	switch {
	case v.Standing == node.Gone || v.Standing == node.Foreign:
		return v.Detail
	case optedOut:
		return "the Node's label is gone"
	case v.Standing == node.NoCredential && p.uid == "":
		return "there is no Node to write it to"
	case p.uid != "" && v.Node.UID != "" && p.uid != v.Node.UID:
		return "the Node was replaced"
	}
	return ""
}

// reconcilePending drops a request that is already stored or whose Node is gone, and binds a new
// one to the Node once that is known.
func (r *Reclaimer) reconcilePending() {
	if r.pending == nil {
		return
	}
	if why := r.pending.obsolete(r.view, r.optedOut()); why != "" && !r.guarded() {
		r.opts.Log.Warn("request dropped", "reason", r.pending.request.Reason, "why", why)
		r.pending = nil
		return
	}
	if _, there := reclaim.RequestFrom(r.view.Node.Annotations, r.opts.Clock.Now()); there {
		r.pending = nil
		return
	}
	if r.pending.uid == "" {
		r.pending.uid = r.view.Node.UID
	}
}
