package reclaimer

import (
	"context"
	"time"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Follow escalates the request on a Node in place of the agent's service. It returns when the guard
// has been signalled, or no longer needs to be.
func Follow(ctx context.Context, link Node, guard Guard, stored node.Node, log func(string)) {
	if vetoes(stored) || !guard.Lent() || !staysOpen(ctx, link, guard, stored) {
		return
	}
	request, _ := reclaim.RequestFrom(stored.Annotations, time.Time{})
	if err := guard.Signal(ctx, request.Reason); err != nil {
		log("the controller has not removed this machine, and its pods keep running: " + err.Error())
		return
	}
	log("the controller has not removed this machine, so this host is stopping the pods itself")
}

// staysOpen reports whether the controller's time passes without an end of the request. It reports a
// deletion of the Node to the guard.
func staysOpen(ctx context.Context, link Node, guard Guard, stored node.Node) bool {
	waiting, end := context.WithCancel(ctx)
	defer end()
	go func() { defer end(); awaitController(waiting, link) }()
	for {
		select {
		case <-waiting.Done():
			return ctx.Err() == nil
		case v := <-link.Views():
			if v.Standing == node.Gone {
				_ = guard.NodeDeleted(stored.UID) // otherwise the host's clean-up ends the pods
				return false
			}
			if v.Standing == node.Present && !v.Node.Older(stored) && settles(v.Node, stored) {
				return false
			}
		}
	}
}

// settles reports whether the request was withdrawn or vetoed, or an agent has taken it over. A state
// that the Node had before may be that of an agent that has crashed since.
func settles(n, stored node.Node) bool {
	_, open := reclaim.RequestFrom(n.Annotations, time.Time{})
	text := n.Annotations[reclaim.AnnotationAgentState]
	agent, _ := reclaim.ParseAgentState(text)
	takenOver := agent.State == reclaim.StateRequested && text != stored.Annotations[reclaim.AnnotationAgentState]
	return !open || vetoes(n) || takenOver
}
