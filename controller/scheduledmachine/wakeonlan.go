package scheduledmachine

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/controller/waking"
)

// wakeHost applies the decision of package waking.
func (r *Reconciler) wakeHost(ctx context.Context, s *scope) (wait, error) {
	if s.sm.Spec.WakeOnLAN == nil {
		setWakeRecord(s, waking.Record{})
		return wait{}, nil
	}
	decision, err := r.decideWake(ctx, s)
	if err != nil {
		return wait{}, err
	}
	setWakeRecord(s, decision.Record)
	if decision.Send {
		if err := r.store(ctx, s); err != nil { // otherwise each retry of a failing write would send packets
			return wait{}, err
		}
		// The error is only logged, because a tenant could learn about the network from it.
		err := r.Hosts.Wake(ctx, s.sm.Spec.WakeOnLAN)
		ctrl.LoggerFrom(ctx).Info("Waking the host", "attempt", decision.Record.Attempts, "error", err)
	}
	return wait{until: decision.RequeueAt}, nil
}

// decideWake collects the facts about other machines only if an attempt depends on them.
func (r *Reconciler) decideWake(ctx context.Context, s *scope) (_ waking.Decision, err error) {
	// Hundreds may wait in the join queue, and each has just answered.
	queued, counted := r.Joins.state(key(s.sm))
	if s.wantsHost() && !s.kubeletReports() && !queued && !counted {
		if _, err := r.probeHost(ctx, s); err != nil {
			return waking.Decision{}, err
		}
	}
	f, record := wakeFacts(s), wakeRecord(&s.sm.Status)
	decision := waking.Decide(f, record, s.now)
	if !decision.Send {
		return decision, nil
	}
	if f.HeldElsewhere, err = r.isHeldElsewhere(ctx, s.sm); err != nil {
		return waking.Decision{}, err
	}
	// Later attempts take no place, or hosts that never wake would delay the others.
	if !f.HeldElsewhere && !f.Joined && decision.Record.Attempts == 1 {
		f.QueueFull = !r.Joins.expect(key(s.sm), s.now)
	}
	return waking.Decide(f, record, s.now), nil
}

func wakeFacts(s *scope) waking.Facts {
	f := waking.Facts{
		Due:              s.wantsHost() || s.host.Unverified != "", // otherwise each answer would reset the delay of the next wake
		ProtectionUnread: s.joinBan().unread, SpecChanged: s.before.Status.ObservedGeneration != s.sm.Generation, Corrected: s.mismatchEnded,
		Answers: s.host.Answers || s.kubeletReports(), Silent: s.host.Waiting != "" && !s.kubeletReports(),
	}
	if suspension := s.sm.Status.WakeSuspension(); suspension != "" {
		unfounded := status.SuspendedBy(&s.sm.Status) == k0smotron.UnknownCause && k0smotron.FailedPast(s.joinFailure(), k0smotron.KeptByOwner)
		f.Resumed = unfounded || s.sm.Annotations[v1beta1.ReleaseAnnotation] == suspension
	}
	if s.machine != nil {
		provisioned, _ := capi.InfrastructureReady(s.machine)
		f.Joined = provisioned || s.node != nil
	}
	switch reason, refused := k0smotron.JoinRefusal(s.joinFailure()); {
	case s.hasReadyNode():
		f.ReadySince = s.node.Since
	case s.node != nil && s.node.Silent:
		f.SilentSince = s.node.Since
	case reason == k0smotron.KeptByOwner, reason == k0smotron.UnknownCause:
		f.Refusal = waking.Keep
	case refused, s.host.Mismatch():
		f.Refusal = waking.Busy
	}
	return f
}

// isHeldElsewhere reports whether another ScheduledMachine with the same SSH or MAC address keeps the
// host for its owner. That of another tenant counts, too: the owner comes before the yield.
func (r *Reconciler) isHeldElsewhere(ctx context.Context, sm *v1beta1.ScheduledMachine) (bool, error) {
	var all v1beta1.ScheduledMachineList
	if err := r.Client.List(ctx, &all, client.UnsafeDisableDeepCopy); err != nil {
		return false, fmt.Errorf("listing ScheduledMachines: %w", err)
	}
	for i := range all.Items {
		other := &all.Items[i]
		holds := other.Status.Reclaim.Holds() || wakeRecord(&other.Status).Kept
		if holds && key(other) != key(sm) && isSameHost(sm, other) {
			ctrl.LoggerFrom(ctx).V(1).Info("Not waking a host that is kept for its owner", "by", key(other))
			return true, nil
		}
	}
	return false, nil
}

func isSameHost(sm, other *v1beta1.ScheduledMachine) bool {
	card := func(spec *v1beta1.WakeOnLAN) string {
		return strings.ToLower(strings.ReplaceAll(spec.MACAddress, "-", ":"))
	}
	sameCard := other.Spec.WakeOnLAN != nil && card(other.Spec.WakeOnLAN) == card(sm.Spec.WakeOnLAN)
	sameAddress := hostprobe.AddressOf(sm) != "" && hostprobe.AddressOf(other) == hostprobe.AddressOf(sm)
	return sameCard || sameAddress
}

// wakeRecord reads the record from status.wake and two conditions.
func wakeRecord(from *v1beta1.ScheduledMachineStatus) (record waking.Record) {
	if stored := from.Wake; stored != nil {
		record = waking.Record{Attempts: stored.Attempts, Woken: stored.Woken, Refused: stored.Refused}
		if stored.NextAt != nil {
			record.NextAt = stored.NextAt.Time
		}
	}
	record.Failed = meta.IsStatusConditionTrue(from.Conditions, v1beta1.ConditionWakeFailed)
	record.Kept = meta.IsStatusConditionTrue(from.Conditions, v1beta1.ConditionWakeSuspended)
	record.Refused = record.Refused || record.Kept
	return record
}

func setWakeRecord(s *scope, record waking.Record) {
	stored := v1beta1.WakeStatus{Attempts: record.Attempts, Woken: record.Woken, Refused: record.Refused}
	if !record.NextAt.IsZero() {
		stored.NextAt = new(metav1.NewTime(record.NextAt).Rfc3339Copy())
	}
	var failure, suspension string
	if record.Kept {
		stored.SuspendedBy, suspension = wakeSuspension(s)
	}
	if s.sm.Status.Wake = nil; stored != (v1beta1.WakeStatus{}) {
		s.sm.Status.Wake = &stored
	}
	if record.Failed {
		failure = wakeFailedMessage(s.sm.Spec.WakeOnLAN)
	}
	s.setWhileTrue(v1beta1.ConditionWakeFailed, record.Failed, v1beta1.ReasonHostStaysSilent, failure)
	s.setWhileTrue(v1beta1.ConditionWakeSuspended, record.Kept, v1beta1.ReasonKeptByOwner, suspension)
}

// wakeSuspension returns the refusal that suspends the waking, which outlasts the Machine. An unknown
// cause does not replace the owner's opt-out, because a later refusal could then end the suspension.
func wakeSuspension(s *scope) (cause, message string) {
	resume := fmt.Sprintf("kubectl fivespot return %s -n %s", s.sm.Name, s.sm.Namespace)
	if reason, _ := k0smotron.JoinRefusal(s.joinFailure()); reason == k0smotron.KeptByOwner || status.SuspendedBy(&s.sm.Status) == k0smotron.KeptByOwner {
		return string(k0smotron.KeptByOwner), "The host is not woken: it refused to join because /etc/5spot/keep exists. When its owner has deleted that file: " + resume
	}
	return string(k0smotron.UnknownCause), "The host is not woken: its join has failed for an unknown cause, which may be its owner's opt-out. " +
		"On the host, see: sudo journalctl -t 5spot-join. When its owner agrees: " + resume
}

// withWakeSuspension adds to status.message why a host is left asleep, now or when the schedule opens.
func (s *scope) withWakeSuspension(message string) string {
	switch suspension, phase := s.condition(v1beta1.ConditionWakeSuspended).message, s.sm.Status.Phase; {
	case suspension == "":
	case phase == v1beta1.PhaseInactive:
		return message + ". " + suspension
	case phase == v1beta1.PhasePending && s.condition(v1beta1.ConditionHostAway).message != "":
		return suspension
	}
	return message
}

func wakeFailedMessage(spec *v1beta1.WakeOnLAN) string {
	return fmt.Sprintf("The host does not answer over SSH after Wake-on-LAN packets for %s to %s. Check that this is its wired network card, "+
		"that Wake-on-LAN is on in the firmware and for that card, that the router and network policies pass UDP port %d to that address, "+
		"that it is the subnet's broadcast address or a relay, and that the host boots without a passphrase", spec.MACAddress, spec.Address, cmp.Or(spec.Port, 9))
}
