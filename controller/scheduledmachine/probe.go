package scheduledmachine

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// probe is the result of one connection to a host.
type probe struct {
	subject probeSubject
	at      time.Time
	verdict hostprobe.Verdict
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
	kept, _ := r.probes.Load(key(s.sm))
	if last, found := kept.(probe); found && last.subject == subject && s.now.Sub(last.at) < hostprobe.Interval {
		s.host, s.probed = last.verdict, true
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

// keepProbe keeps the probe of a reconcile that has failed to write the status. The first retries follow
// each other within milliseconds, and sshguard would block the controller's address if each one probed.
func (r *Reconciler) keepProbe(s *scope, err error) {
	switch {
	case !errors.Is(err, errStoring):
		r.probes.Delete(key(s.sm))
	case s.newProbe != nil:
		r.probes.Store(key(s.sm), *s.newProbe)
	}
}
