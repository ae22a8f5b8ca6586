// Package reclaimer is the agent's control loop. It derives a state from the configuration, the
// matching processes and this machine's Node, and stores the first match as a request on that Node.
// It signals the host's guard when the controller has deleted the Node, or does not act.
package reclaimer

import (
	"context"
	"log/slog"
	"time"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Observer watches processes.
type Observer interface {
	// Arm starts watching with a sweep over all processes. It never blocks.
	Arm(m *match.Matcher)
	// Tolerate is Arm at a locked desk: processes that already run, and their descendants, do not match.
	Tolerate(m *match.Matcher)
	// Change is Arm after a change of the configuration: processes that already run do not match
	// new entries.
	Change(m *match.Matcher, last watch.Record)
	Disarm()
	Matches() <-chan watch.Match
	Records() <-chan watch.Record
	Modes() <-chan watch.Mode
}

// Config delivers the configuration in force.
type Config interface{ Updates() <-chan config.Snapshot }

// Node is the connection to this machine's Node.
type Node interface {
	API
	Views() <-chan node.View
	// Unmounts reports whether the controller has begun the removal, and waits for volumes.
	Unmounts(ctx context.Context) bool
}

// Notifier is the service manager, systemd.
type Notifier interface {
	// Ready reports that startup is complete. It is called once.
	Ready()
	// Status sets the line that `systemctl status` shows.
	Status(line string)
	// Alive notifies the watchdog.
	Alive()
}

// Options configure a Reclaimer. All fields are required.
type Options struct {
	Observer Observer
	Record   RecordFile
	// Beats delivers at least every two seconds while the observer's loop runs.
	Beats    <-chan struct{}
	Config   Config
	Node     Node
	Guard    Guard
	Desk     Desk
	Notifier Notifier
	Clock    clock.Clock
	Log      *slog.Logger
	Version  string
	// Installed reports whether the installer has installed this agent. Only then does a missing
	// label mean that the agent is not wanted.
	Installed func() bool
}

// Reclaimer is the agent's control loop. Only the goroutine of Run uses its fields.
type Reclaimer struct {
	opts Options

	config  config.Snapshot
	hash    string // of the configuration
	mode    watch.Mode
	view    node.View
	pending *pending
	// watched is the Node of the last view, without the agent's own writes since.
	watched node.Node
	// match is the process for which this agent made its last request.
	match watch.Match

	// known is true once the configuration has been read.
	known   bool
	ready   bool
	current verdict
	// armedWith is the hash of the configuration that the observer matches with, since armedAt.
	armedWith string
	armedAt   time.Time
	// record is the observer's last Record since the agent was armed, also before a restart.
	// changing is true until the observer has delivered one for a changed configuration.
	record   *watch.Record
	changing bool
	status   string
	// renewedAt is the time in the state annotation of an armed agent.
	renewedAt time.Time
	// vetoed is true while the controller wants requests to have no effect. stopEscalation is nil
	// unless a request is open.
	vetoed         bool
	stopEscalation context.CancelFunc
	// deletionReported is true from the report of a deleted Node to the guard until the next Node.
	deletionReported bool

	presence desk.Presence
	// tolerating is true while the observer may tolerate programs. returned is why that has ended,
	// until a sweep has found none of them.
	tolerating bool
	returned   string
	lent       bool

	requests *attempts
	states   *attempts
	trouble  trouble
}

// New returns a Reclaimer. Call Run to start it.
func New(o Options) *Reclaimer {
	record := o.Record.Load()
	return &Reclaimer{
		opts:       o,
		record:     record,
		tolerating: record != nil && len(record.Tolerated) > 0,
		vetoed:     o.Guard.Vetoed(),
		requests:   newAttempts(o.Clock, node.Backoff),
		states:     newAttempts(o.Clock, stateBackoff),
	}
}

// Run runs the loop until ctx ends. The agent continues after a request.
func (r *Reclaimer) Run(ctx context.Context) {
	for r.next(ctx) {
		r.reconcile(ctx)
	}
	r.requests.wait()
	r.states.wait()
	r.announceStop(ctx)
}

// next waits for one event and handles it. It returns false when ctx has ended.
func (r *Reclaimer) next(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case c := <-r.opts.Config.Updates():
		r.config, r.hash, r.known = c, c.Config.Hash(), true
	case v := <-r.opts.Node.Views():
		r.onView(v)
	case m := <-r.opts.Observer.Matches():
		r.onMatch(m)
	case w := <-r.opts.Observer.Records():
		r.onRecord(w)
	case g := <-r.opts.Observer.Modes():
		r.mode = g
	case r.presence = <-r.opts.Desk.Changes():
	case <-r.opts.Beats:
		// The watchdog is notified only here, so that it covers both loops: the observer's, which
		// sends the beats, and this one.
		r.opts.Notifier.Alive()
	case o := <-r.requests.done:
		r.onRequested(o)
	case o := <-r.states.done:
		r.onStated(o)
	case <-r.requests.pause():
		r.requests.resume()
	case <-r.states.pause():
		r.states.resume()
	}
	return true
}

// reconcile derives the state and applies it. It runs after every event, and does nothing if
// nothing has changed.
func (r *Reclaimer) reconcile(ctx context.Context) {
	if !r.known || !r.deskKnown() {
		return
	}
	r.reconcilePending()
	r.enter(decide(r.facts()))
	r.request(ctx)
	r.escalate(ctx)
	r.announce(ctx)
	r.reportLent()
	r.notify()
}

func (r *Reclaimer) facts() facts {
	return facts{
		config:   r.config,
		view:     r.view,
		optedOut: r.optedOut(),
		guarded:  r.guarded(),
		pending:  r.pending != nil,
		mode:     r.mode,
		now:      r.opts.Clock.Now(),
	}
}

// optedOut reports whether the Node of an installed agent has lost its label.
func (r *Reclaimer) optedOut() bool {
	return r.view.Node.UID != "" && r.view.Node.Labels[reclaim.LabelAgent] != reclaim.LabelAgentEnabled && r.opts.Installed()
}

// enter applies a state: it arms or disarms the observer.
func (r *Reclaimer) enter(next verdict) {
	if next != r.current {
		r.opts.Log.Info("state", "state", next.State, "why", next.Why, "was", r.current.State)
		if next.State == Requested {
			r.logLeaving(next.Why)
		}
	}
	r.current = next
	if !next.Watch {
		r.disarm()
		return
	}
	r.endTolerance()
	if r.armedWith != r.hash {
		r.arm()
	}
}

// onMatch creates the request. A match from before the observer was last armed belongs to an
// earlier request and is ignored.
func (r *Reclaimer) onMatch(m watch.Match) {
	if !r.current.Watch || m.SeenAt.Before(r.armedAt) {
		return
	}
	r.opts.Log.Info("a process matches", "match", m)
	r.match = m
	r.pending = &pending{request: reclaim.Request{Reason: r.reasonFor(m), At: m.SeenAt}}
	r.requests.reset()
	r.states.cancel() // otherwise the request could fail with a conflict
}

// onView handles a change of the Node, unless a write of the agent has already returned a newer
// one. A restore of etcd keeps the Node's UID and lowers its resourceVersion. So an older Node counts
// after an outage, and if it is also older than the last view, in case the outage was not noticed.
func (r *Reclaimer) onView(v node.View) {
	r.deletionReported = r.deletionReported && v.Node.UID == ""
	r.reportDeletion(v.Deleted)
	if v.Standing != r.view.Standing {
		r.reportStanding(v)
		r.requests.reset()
	}
	reconnected := v.Standing == node.Present && r.view.Standing != node.Present
	mayBeRestored := reconnected || v.Node.Older(r.watched)
	r.watched = v.Node
	if v.Node.Older(r.view.Node) && !mayBeRestored {
		v.Node = r.view.Node
	}
	r.view = v
}

func (r *Reclaimer) reportStanding(v node.View) {
	switch v.Standing {
	case node.Away:
		r.opts.Log.Warn("API server does not answer", "error", v.Detail)
	case node.Present:
		r.opts.Log.Info("Node found", "node", v.Node.Name, "uid", v.Node.UID)
	}
}

// adopt uses the Node that a write has returned, before its watch event arrives.
func (r *Reclaimer) adopt(n node.Node) {
	if r.view.Node.UID == n.UID && !n.Older(r.view.Node) {
		r.view.Node = n
	}
}
