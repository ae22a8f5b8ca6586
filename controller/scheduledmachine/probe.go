package scheduledmachine

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

const (
	// attemptsWithProbe is the number of consecutive failed reconciles that each probe the host, so that
	// a brief error delays nothing.
	attemptsWithProbe = 3
	// reprobeInterval is the shortest interval between the probes of further attempts.
	reprobeInterval = 10 * time.Second
)

// probe is the result of one connection to a host.
type probe struct {
	subject probeSubject
	at      time.Time
	verdict hostprobe.Verdict
}

// keptProbe is a probe that later reconciles use instead of a connection. It never creates a Machine.
type keptProbe struct {
	probe
	ageLimit time.Duration
	// err is the error of the reconcile, if the probe is kept because a step keeps failing.
	err error
}

// isCurrent reports whether the probe has not expired. It lasts longer while s.rereading is true,
// because that prevents any attempt to join.
func (p keptProbe) isCurrent(s *scope) bool {
	if s.rereading {
		return s.now.Sub(p.at) < hostprobe.Interval
	}
	return s.now.Sub(p.at) < p.ageLimit
}

// probeSubject has the facts whose change needs a new probe.
type probeSubject struct {
	resourceVersion               string
	machine, node                 types.UID
	identifies, setUp             bool
	silent, usesVolumes, outdated bool
}

func (s *scope) probeSubject(identifies bool) probeSubject {
	subject := probeSubject{resourceVersion: s.sm.ResourceVersion, identifies: identifies, outdated: !s.child.NodesAreCurrent()}
	if s.machine != nil {
		subject.machine, subject.setUp = s.machine.GetUID(), isSetUp(s.machine)
	}
	if s.node != nil {
		subject.node, subject.silent, subject.usesVolumes = s.node.UID, s.node.Silent, s.node.UsesVolumes()
	}
	return subject
}

// askHost sets s.host, with the host's key if identifies is true. It reuses a recent result of keepProbe.
func (r *Reconciler) askHost(ctx context.Context, s *scope, identifies bool) (err error) {
	subject := s.probeSubject(identifies)
	if kept := r.keptProbeOf(s); kept.subject == subject && kept.isCurrent(s) {
		s.host, s.probed = kept.verdict, true
		return nil
	}
	if identifies {
		s.host, err = r.Hosts.Identify(ctx, s.sm, s.machine, s.node, s.now)
	} else {
		s.host, err = r.Hosts.Check(ctx, s.sm, hostprobe.Loan{Machine: s.machine, Node: s.node, Outdated: subject.outdated}, s.now)
	}
	if err != nil {
		return err
	}
	s.probed, s.newProbe = true, &probe{subject: subject, at: s.now, verdict: s.host}
	return nil
}

// keptProbeOf returns the zero value if no probe is kept.
func (r *Reconciler) keptProbeOf(s *scope) keptProbe {
	stored, _ := r.probes.Load(key(s.sm))
	kept, _ := stored.(keptProbe)
	return kept
}

// keepProbe keeps the probe of a reconcile that is soon repeated, because it has failed or waits for a
// slow child cluster. sshguard would block the controller's address if each repetition probed.
func (r *Reconciler) keepProbe(s *scope, err error) {
	var kept keptProbe
	switch attempts := r.failures.Of(key(s.sm)).Attempts; {
	case errors.Is(err, errStoring), s.awaitsChildSettings():
		kept.ageLimit = hostprobe.Interval
	case err != nil && attempts >= attemptsWithProbe:
		kept.ageLimit, kept.err = reprobeInterval, err
	case s.rereading: // see keptProbe.isCurrent
	case attempts > 0:
		return
	default:
		r.probes.Delete(key(s.sm))
		return
	}
	if s.newProbe != nil {
		kept.probe = *s.newProbe
		r.probes.Store(key(s.sm), kept)
	}
}

// awaitNewProbe ends a reconcile that would create a Machine with a kept probe. Another computer may
// have taken the address since, and would get the join token. After a failed request it returns that
// error again, so that the backoff grows until the probe has expired.
func (r *Reconciler) awaitNewProbe(s *scope) (wait, error) {
	if err := r.keptProbeOf(s).err; err != nil {
		return wait{}, err
	}
	r.probes.Delete(key(s.sm))
	return wait{message: creatingMessage, until: s.after(time.Millisecond), inJoinQueue: true}, nil
}
