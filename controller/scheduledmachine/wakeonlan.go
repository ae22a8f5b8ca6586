package scheduledmachine

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	// switchedOffDelay is how long a host is left off, because its owner may still be in the room. It
	// doubles each time a host that was woken is switched off again.
	switchedOffDelay, maxSwitchedOffDelay = 10 * time.Minute, 4 * time.Hour
	// The pause after an attempt doubles from minWakeBackoff.
	minWakeBackoff, maxWakeBackoff = 2 * time.Minute, time.Hour
	// wakeFailedAttempts is the number of attempts without an answer that sets WakeFailed.
	wakeFailedAttempts = 3
)

// wakeHost wakes a host that is due, if a step of its state has found it silent.
func (r *Reconciler) wakeHost(ctx context.Context, s *scope) (wait, error) {
	s.updateWakeRecord()
	if s.sm.Status.Wake != nil && s.hasReadyNode() {
		return wait{until: s.node.Since.Add(recoveryDelay)}, nil // the record then expires
	}
	if s.sm.Spec.WakeOnLAN == nil || !s.facts().due() || s.host.Waiting == "" {
		return wait{}, nil
	}
	record := cmp.Or(s.sm.Status.Wake, &v1alpha1.WakeStatus{})
	s.sm.Status.Wake = record
	if record.Refused {
		return wait{}, nil
	}
	if next := s.nextWake(record); !s.reached(next) {
		record.NextAt = new(metav1.NewTime(next).Rfc3339Copy())
		return wait{until: next}, nil
	}
	if record.Attempts >= wakeFailedAttempts {
		s.set(v1alpha1.ConditionWakeFailed, yes(v1alpha1.ReasonHostStaysSilent, wakeFailedMessage(s.sm.Spec.WakeOnLAN)))
	}
	record.NextAt = new(metav1.NewTime(s.after(doubled(minWakeBackoff, record.Attempts, maxWakeBackoff))).Rfc3339Copy())
	record.Attempts++
	if err := r.store(ctx, s); err != nil { // otherwise each retry of a failing write would send packets
		return wait{}, err
	}
	// The error is only logged, because a tenant could learn about the network from it.
	err := r.Hosts.Wake(ctx, s.sm.Spec.WakeOnLAN)
	ctrl.LoggerFrom(ctx).Info("Waking the host", "attempt", record.Attempts, "error", err)
	return wait{until: record.NextAt.Time}, nil
}

// nextWake returns the time of the next attempt. A new or changed spec is tried at once.
func (s *scope) nextWake(record *v1alpha1.WakeStatus) time.Time {
	switch {
	case s.before.Status.ObservedGeneration != s.sm.Generation && (record.NextAt == nil || record.Attempts > 0):
		return s.now
	case record.NextAt != nil:
		return record.NextAt.Time
	}
	silentSince := s.now
	if s.node != nil && s.node.Silent && record.Woken == 0 && s.node.Since.Before(s.now) {
		silentSince = s.node.Since
	}
	return silentSince.Add(doubled(switchedOffDelay, record.Woken, maxSwitchedOffDelay))
}

// updateWakeRecord records that the host answers, refuses or has joined. The record ends when the
// schedule closes, or after a Node has been Ready for an hour. WakeFailed stays until the host
// answers, so that it can be read in the morning.
func (s *scope) updateWakeRecord() {
	status, wanted := &s.sm.Status, s.sm.Spec.WakeOnLAN != nil
	answers := s.host.Answers || s.hasReadyNode()
	if !wanted || answers {
		meta.RemoveStatusCondition(&status.Conditions, v1alpha1.ConditionWakeFailed)
	}
	if !wanted || !status.InSchedule || s.wakeRecordExpired() {
		status.Wake = nil
		return
	}
	record := *cmp.Or(status.Wake, &v1alpha1.WakeStatus{})
	if answers {
		woken := record.Woken + min(record.Attempts, 1)
		record = v1alpha1.WakeStatus{Woken: woken, Refused: s.wouldRefuseAgain(woken) || record.Refused && !s.facts().joined}
	}
	if status.Wake = nil; record != (v1alpha1.WakeStatus{}) {
		status.Wake = &record
	}
}

// wouldRefuseAgain reports whether the host refuses, and would also do so after it is woken. With
// lendWhileLocked, a program of an owner who works late does not keep the host out once it is woken.
func (s *scope) wouldRefuseAgain(woken int32) bool {
	refusal, _ := k0smotron.JoinRefusal(s.joinFailure())
	worksLate := s.sm.Spec.LendWhileLocked && refusal == k0smotron.ProgramRuns && woken == 0
	return s.waiting.reason == v1alpha1.ReasonHostRefuses && !worksLate
}

func (s *scope) wakeRecordExpired() bool {
	end := s.before.Status.NextCleanup // it has passed if the controller was down while the schedule was closed
	return end != nil && s.reached(end.Time) || s.hasReadyNode() && s.reached(s.node.Since.Add(recoveryDelay))
}

func doubled(first time.Duration, times int32, limit time.Duration) time.Duration {
	return min(first<<min(max(times, 0), 16), limit)
}

func wakeFailedMessage(spec *v1alpha1.WakeOnLAN) string {
	return fmt.Sprintf("The host does not answer over SSH after Wake-on-LAN packets for %s to %s. Check that this is its wired network card, "+
		"that Wake-on-LAN is on in the firmware and for that card, that the router and network policies pass UDP port %d to that address, "+
		"and that the host boots without a passphrase", spec.MACAddress, spec.Address, cmp.Or(spec.Port, 9))
}
