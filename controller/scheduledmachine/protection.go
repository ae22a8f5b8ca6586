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
	hasJoined := s.machine != nil && !s.isWithdrawable()
	if hasJoined || !s.facts().due() {
		return wait{}, nil
	}
	if s.child == nil || !protection.DependsOnChild(s.sm) {
		s.unprotected = protection.Check(s.sm, protection.Unread(s.childErr))
		return wait{}, nil // the connection and the spec are watched
	}
	child, known := r.protections.Get(ctx, childcluster.Key(s.sm), s.child)
	if !known {
		s.unprotected = &protection.Gap{Cause: "the child cluster has not answered yet"}
		return wait{until: s.after(slowReadInterval)}, nil
	}
	if s.unprotected = protection.Check(s.sm, child); s.unprotected == nil {
		return wait{}, nil
	}
	return wait{until: s.after(protectionInterval)}, nil
}

// protectionBan returns the ban for a gap. A failed read proves nothing, so it removes no Machine.
func protectionBan(gap *protection.Gap) ban {
	if gap.Reason == "" {
		return ban{message: "Waiting to verify that the child cluster protects the owner: " + gap.Cause, keepsMachine: true, unverified: true}
	}
	return ban{fault: gap.Reason, message: "The owner would not be protected: " + gap.Cause + ". To lend the machine, " + gap.Remedy +
		". See docs/on-call.md#" + strings.ToLower(gap.Reason)}
}
