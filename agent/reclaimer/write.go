package reclaimer

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// stateBackoff is the backoff for the state annotation. An admission policy may never allow it,
// but after an outage it has to be written well within reclaim.RenewTimeout.
func stateBackoff() wait.Backoff {
	return wait.Backoff{Duration: time.Second, Factor: 2, Jitter: 0.25, Steps: math.MaxInt, Cap: 20 * time.Second}
}

// request writes the pending request once the Node is known.
func (r *Reclaimer) request(ctx context.Context) {
	if r.current.State != Requesting || r.view.Node.UID == "" {
		return
	}
	annotations := r.pending.request.Annotations()
	annotations[reclaim.AnnotationAgentState] = r.stateText(Requested)
	read := r.view.Node
	r.requests.start(ctx, func(ctx context.Context) (node.Node, error) {
		return Store(ctx, r.opts.Node, read, annotations)
	})
}

func (r *Reclaimer) onRequested(o outcome) {
	r.requests.ended(o)
	if o.err != nil {
		r.trouble.report(r.opts.Log, r.opts.Clock.Now(), o.err)
		return
	}
	r.trouble = trouble{}
	r.adopt(o.node)
	r.opts.Log.Info("request stored", "node", o.node.Name, "reason", o.node.Annotations[reclaim.AnnotationReason],
		"requested-at", o.node.Annotations[reclaim.AnnotationRequestedAt])
}

// announce updates the state annotation. In state Requesting, the request contains it. After a
// change of the configuration it is written only once the programs of new entries that already run
// are known.
func (r *Reclaimer) announce(ctx context.Context) {
	if r.view.Standing != node.Present || r.current.State == Requesting || !r.started() || r.current.State == Armed && r.changing {
		return
	}
	r.renew()
	text := r.stateText(r.current.State)
	there := r.view.Node.Annotations[reclaim.AnnotationAgentState]
	if there == text || r.current.State == Standby && there == "" { // the annotation was removed when the Node was opted out
		return
	}
	read := r.view.Node
	r.states.start(ctx, func(ctx context.Context) (node.Node, error) {
		return r.opts.Node.Annotate(ctx, read, map[string]string{reclaim.AnnotationAgentState: text})
	})
}

// renew advances the time in the state annotation. The write shows the controller that the agent
// could store a request: its loop runs, and its credential works. The observer's beats trigger it.
// It uses the wall clock, because the monotonic one stops while the host sleeps.
func (r *Reclaimer) renew() {
	interval := reclaim.AgentState{SlowRenewal: !r.config.Own}.Interval()
	if now := r.opts.Clock.Now().Round(0); now.Sub(r.renewedAt).Abs() >= interval {
		r.renewedAt = now
	}
}

// onStated handles the result of writing the state annotation. A conflict is normal: the watch
// event with the Node's change is about to arrive.
func (r *Reclaimer) onStated(o outcome) {
	r.states.ended(o)
	switch {
	case o.err == nil:
		r.adopt(o.node)
	case !errors.Is(o.err, node.ErrConflict):
		r.opts.Log.Debug("state annotation not written", "error", o.err)
	}
}

// stopTimeout is short, so that an unreachable API server does not delay a shutdown.
const stopTimeout = 75 * time.Millisecond

// announceStop writes on the Node that the agent has stopped. Otherwise it would still be shown as
// armed.
func (r *Reclaimer) announceStop(ctx context.Context) {
	if r.view.Standing != node.Present || r.current.State == Standby {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	r.mode = watch.Mode{Name: "none", Why: "stopped"}
	text := map[string]string{reclaim.AnnotationAgentState: r.stateText(Standby)}
	read, err := r.view.Node, error(nil)
	// The view may lack the agent's first write. If that write has been stored, this one fails with a
	// conflict and is repeated. If it is still in flight, it gets the conflict instead.
	mayHaveState := r.ready || read.Annotations[reclaim.AnnotationAgentState] != ""
	for mayHaveState {
		if _, err = r.opts.Node.Annotate(ctx, read, text); !errors.Is(err, node.ErrConflict) {
			break
		}
		// A write that was cancelled when the agent stopped may still have changed the Node.
		if read, err = r.opts.Node.Get(ctx); err != nil {
			break
		}
		mayHaveState = read.UID == r.view.Node.UID && read.Annotations[reclaim.AnnotationAgentState] != ""
	}
	if err != nil {
		r.opts.Log.Debug("state annotation not written", "error", err)
	}
}

func (r *Reclaimer) stateText(s State) string {
	state := reclaim.AgentState{State: string(s), Mode: r.modeText(), Version: r.opts.Version}
	if r.config.Present {
		state.ConfigHash, state.OwnList = r.hash, r.config.Own
	}
	if s == Armed {
		state.AlreadyRunning = reclaim.ShortEntries(r.alreadyRunning())
		state.RenewedAt, state.SlowRenewal = r.renewedAt.UTC().Format(time.RFC3339), !r.config.Own
	}
	text, _ := json.Marshal(state) // marshalling strings cannot fail
	return string(text)
}

func (r *Reclaimer) modeText() string {
	if r.mode.Why == "" {
		return r.mode.Name
	}
	return r.mode.Name + " (" + r.mode.Why + ")"
}
