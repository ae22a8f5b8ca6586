package scheduledmachine

import (
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// Backoff after errors of the API servers.
const (
	minBackoff = 20 * time.Millisecond
	// minProbeBackoff is minBackoff for a reconcile that has probed its host. Otherwise a brief error
	// would use up the host's probes.
	minProbeBackoff = time.Second
	maxBackoff      = 30 * time.Second
	// conflictDelay is the delay after an object has changed twice during a reconcile.
	conflictDelay = 100 * time.Millisecond
)

// postponed ends a reconcile that has to wait for a fact. The reconcile is not a failure, and does not
// write the status. So no step ever runs with an old probe or an old reading of the child cluster.
type postponed struct{ delay time.Duration }

func (p *postponed) Error() string { return "postponed by " + p.delay.String() }

// postponeAtLimit turns a probe that is not allowed yet into postponed, and returns other errors as they are.
func postponeAtLimit(err error) error {
	if limit, ok := errors.AsType[*hostprobe.LimitError](err); ok {
		return &postponed{limit.Delay}
	}
	return err
}

// postponement returns the time until the next reconcile if this one is postponed, and otherwise 0.
func (s *scope) postponement() time.Duration {
	p, ok := errors.AsType[*postponed](s.fault)
	if !ok {
		return 0
	}
	return min(p.delay, s.requeueAfter())
}

// probeBackoff delays the next probe after a failed reconcile that has probed, as each attempt to create a
// Machine does. The backoff of the work queue cannot do that: a watch event skips it, and a reconcile that
// waits in the join queue resets it.
type probeBackoff struct {
	attempt attempt
	until   time.Time
}

// attempt tells apart what a probe is for, so that a failed join delays neither a departure, nor the check
// of a host that has just been set up.
type attempt struct{ due, setUp bool }

func (s *scope) attempt() attempt {
	return attempt{due: s.facts().due(), setUp: s.machine != nil && isSetUp(s.machine)}
}

// backOff sets the probeBackoff after an error of a reconcile. It grows with the time since the first
// failure, so the delays are 1, 3, 9, 27 and then 30 seconds.
func (r *Reconciler) backOff(s *scope, err error) {
	if err == nil || apierrors.IsConflict(err) || !s.probed {
		return
	}
	delay := min(minProbeBackoff+2*r.failures.Of(key(s.sm)).Duration(), maxBackoff)
	r.backoffs.Store(key(s.sm), probeBackoff{s.attempt(), s.after(delay)})
}

// awaitBackoff returns postponed until the probeBackoff is over.
func (r *Reconciler) awaitBackoff(s *scope) error {
	stored, _ := r.backoffs.Load(key(s.sm))
	if b, ok := stored.(probeBackoff); ok && b.attempt == s.attempt() && s.now.Before(b.until) {
		return &postponed{b.until.Sub(s.now)}
	}
	return nil
}
