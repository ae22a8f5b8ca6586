package scheduledmachine

import (
	"context"
	"errors"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/childconfig"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/protection"
)

// The child cluster's policies, DaemonSets and ConfigMaps are not watched.
const (
	// rereadInterval is the requeue interval while they keep a machine out.
	rereadInterval = 10 * time.Second
	// slowReadInterval is the requeue interval while they are being read.
	slowReadInterval = time.Second
)

// readChildConfig sets reading and unprotected for a machine that wants to join. A machine that is lent or
// no longer due does not depend on them.
func (r *Reconciler) readChildConfig(ctx context.Context, s *scope) (wait, error) {
	if s.isRunningLoan() || !s.facts().due() {
		return wait{}, nil
	}
	s.childConfigRead = true
	if s.child == nil || !k0smotron.GetsJoinCheck(s.sm) {
		s.unprotected = protection.Check(s.sm, protection.Unread(s.childErr))
		return wait{}, nil // the connection and the spec are watched
	}
	s.reading = r.ReadChild(ctx, childconfig.Query{Child: s.child, Protection: protection.DependsOnChild(s.sm)})
	s.unprotected = protection.Check(s.sm, s.reading.Protection)
	isSlow := errors.Is(s.reading.SettingsErr, childcluster.ErrReading)
	switch {
	case isSlow && s.showsJoin():
		return wait{}, &postponed{slowReadInterval} // otherwise each read would change the message twice
	case isSlow:
		return wait{until: s.after(slowReadInterval)}, nil
	case s.unprotected == nil && s.reading.SettingsErr == nil:
		return wait{}, nil
	case s.machine != nil, s.sm.Spec.WakeOnLAN != nil:
		return wait{until: s.after(hostprobe.Interval)}, nil // each of these reconciles probes the host
	}
	return wait{until: s.after(rereadInterval)}, nil
}

// showsJoin reports whether the stored status is that of a machine that joins, or cannot.
func (s *scope) showsJoin() bool {
	phase := s.before.Status.Phase
	return s.machine != nil || phase == v1beta1.PhasePending || phase == v1beta1.PhaseError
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
