package scheduledmachine

import (
	"context"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/protection"
)

// The child cluster's policies and DaemonSets are not watched.
const (
	// protectionInterval is the requeue interval while they keep a machine out.
	protectionInterval = 10 * time.Second
	// slowReadInterval is the requeue interval while they are being read.
	slowReadInterval = time.Second
)

// readProtection sets unprotected for a machine that wants to join. A machine that is lent or no longer
// due does not depend on it.
func (r *Reconciler) readProtection(ctx context.Context, s *scope) (wait, error) {
	if s.isRunningLoan() || !s.facts().due() {
		return wait{}, nil
	}
	if s.child == nil || !protection.DependsOnChild(s.sm) {
		s.unprotected = protection.Check(s.sm, protection.Unread(s.childErr))
		return wait{}, nil // the connection and the spec are watched
	}
	child, current := r.protections.Get(ctx, childcluster.Key(s.sm), s.child)
	s.unprotected, s.rereading = protection.Check(s.sm, child), !current
	switch {
	case s.rereading:
		return wait{until: s.after(slowReadInterval)}, nil
	case s.unprotected != nil:
		return wait{until: s.after(protectionInterval)}, nil
	}
	return wait{}, nil
}

// isRunningLoan reports whether the host has joined, and not in spite of a removal that had begun.
func (s *scope) isRunningLoan() bool {
	if s.machine == nil || !isSetUp(s.machine) {
		return false
	}
	return !s.isLeaving() || setUpAt(s.machine).Before(s.sm.Status.Shutdown.StartedAt.Time)
}

// protectionBan returns the ban for unprotected. A failed read proves nothing, so it neither begins nor
// ends the removal of a Machine.
func (s *scope) protectionBan() ban {
	gap := s.unprotected
	if gap.Reason == "" {
		return ban{message: "Waiting to verify that the child cluster protects the owner: " + gap.Cause, keepsMachine: !s.isLeaving(), unread: true}
	}
	return ban{fault: gap.Reason, message: "The owner would not be protected: " + gap.Cause + ". To lend the machine, " + gap.Remedy +
		". See docs/on-call.md#" + strings.ToLower(gap.Reason)}
}
