package scheduledmachine

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/times"
)

// updateHold keeps a reclaimed machine out of its cluster until its hold is over or a user
// releases it.
func (r *Reconciler) updateHold(ctx context.Context, s *scope) (wait, error) {
	if s.deleted() {
		return wait{}, nil
	}
	s.restoreHold()
	reclaimed := s.sm.Status.Reclaim
	if !reclaimed.Holds() {
		return wait{}, r.copyHold(ctx, s)
	}
	var returnsAt time.Time
	if s.sm.Spec.Returns() {
		if reclaimed.ReturnsAt == nil { // afterReclaim was changed after the reclaim
			reclaimed.ReturnsAt = new(metav1.NewTime(reclaimed.ObservedAt.Add(s.sm.Spec.ReturnDelay())))
		}
		returnsAt = reclaimed.ReturnsAt.Time
	}
	if s.reached(returnsAt) || s.releasedByUser() {
		return wait{}, r.release(ctx, s)
	}
	if s.sm.Spec.AfterReclaim == v1beta1.DisableSchedule {
		if err := r.disableSchedule(ctx, s); err != nil {
			return wait{}, err
		}
	}
	s.set(v1beta1.ConditionReclaimed, yes(v1beta1.ReasonEmergencyReclaim, s.heldMessage()))
	return wait{until: s.next(returnsAt)}, r.copyHold(ctx, s)
}

// release ends the hold, and enables the schedule if a controller disabled it for this reclaim. That
// includes an earlier version, which also did so with afterReclaim: Return.
func (r *Reconciler) release(ctx context.Context, s *scope) error {
	if spec := &s.sm.Spec; s.sm.ScheduleDisabledByReclaim() && !s.sm.Spec.IsEnabled() {
		if err := r.annotate(ctx, s, "setting "+spec.EnabledField()+" to true after a release", map[string]any{}, spec.EnabledPatch(true)); err != nil {
			return err
		}
	}
	reclaimed := s.sm.Status.Reclaim
	reclaimed.ReleasedAt, reclaimed.ReturnsAt = new(times.Micro(s.now)), nil
	s.set(v1beta1.ConditionReclaimed, no(v1beta1.ReasonReleased, "The machine follows its schedule again"))
	return nil
}

// restoreHold restores status.reclaim from HoldAnnotation after a restore or a move. A removal that
// was under way counts as complete, because its UIDs are void. A Machine that was restored with it
// leaves like any other that is not due.
func (s *scope) restoreHold() {
	if s.sm.Status.Reclaim != nil {
		return
	}
	if copied := s.sm.CopiedHold(); copied != nil {
		copied.MachineGoneAt = cmp.Or(copied.MachineGoneAt, new(times.Micro(s.now)))
		s.sm.Status.Reclaim = copied
	}
}

// copyHold updates HoldAnnotation, which package emergency has written, and removes it when the machine
// is no longer held out.
func (r *Reconciler) copyHold(ctx context.Context, s *scope) error {
	_, exists := s.sm.Annotations[v1beta1.HoldAnnotation]
	switch holds := s.sm.Status.Reclaim.Holds(); {
	case holds && !s.sm.HoldIsCopied():
		text, _ := json.Marshal(s.sm.Status.Reclaim) // strings and times always encode
		return r.annotate(ctx, s, "updating annotation 5spot.finos.org/hold", map[string]any{v1beta1.HoldAnnotation: string(text)}, nil)
	case !holds && exists:
		return r.annotate(ctx, s, "removing annotation 5spot.finos.org/hold", map[string]any{v1beta1.HoldAnnotation: nil}, nil)
	}
	return nil
}

// annotate patches annotations and, if not nil, the spec. The patch fails with a conflict if the
// object has changed.
func (r *Reconciler) annotate(ctx context.Context, s *scope, doing string, annotations, spec map[string]any) error {
	change := map[string]any{"metadata": map[string]any{"resourceVersion": s.sm.ResourceVersion, "annotations": annotations}}
	if spec != nil {
		change["spec"] = spec
	}
	patch, err := json.Marshal(change)
	if err != nil {
		return err
	}
	patched := s.sm.DeepCopy()
	if err := r.Client.Patch(ctx, patched, client.RawPatch(types.MergePatchType, patch)); err != nil {
		if refused(err) {
			return &Fault{Reason: v1beta1.ReasonRefused, Message: doing + ": " + err.Error()}
		}
		return fmt.Errorf("%s: %w", doing, err)
	}
	s.sm.ObjectMeta, s.sm.Spec = patched.ObjectMeta, patched.Spec
	return nil
}

// releasedByUser reports whether a user has ended the hold.
func (s *scope) releasedByUser() bool {
	enabledAgain := s.sm.Spec.AfterReclaim == v1beta1.DisableSchedule && s.sm.ScheduleDisabledByReclaim() && s.sm.Spec.IsEnabled()
	return s.sm.Annotations[v1beta1.ReleaseAnnotation] == s.sm.Status.Reclaim.ID || enabledAgain
}

// disableSchedule sets the spec's EnabledField to false, once for each reclaim. The same patch
// records the id of the reclaim and fails if the object has changed. Otherwise a delayed replica
// could overwrite a later change by an administrator.
func (r *Reconciler) disableSchedule(ctx context.Context, s *scope) error {
	reclaimed := s.sm.Status.Reclaim
	if !s.sm.ScheduleDisabledByReclaim() {
		err := r.annotate(ctx, s, "setting "+s.sm.Spec.EnabledField()+" to false after a reclaim",
			map[string]any{v1beta1.ScheduleDisabledForAnnotation: reclaimed.ID}, s.sm.Spec.EnabledPatch(false))
		if err != nil {
			return err
		}
	}
	if reclaimed.ScheduleDisabledAt == nil {
		reclaimed.ScheduleDisabledAt = new(times.Micro(s.now))
	}
	return nil
}

// heldMessage returns the message for the owner: why the machine was removed, and when or how it
// returns.
func (s *scope) heldMessage() string {
	reclaimed := s.sm.Status.Reclaim
	message := reclaimCause(reclaimed.Reason) + ". "
	if !s.sm.Spec.Returns() || reclaimed.ReturnsAt == nil {
		return message + s.releaseCommand()
	}
	if s.faultReason() == v1beta1.ReasonInvalidSchedule {
		return message + "Its schedule is invalid"
	}
	ref := s.sm.Spec.Schedule
	switch at, open := s.schedule.FirstActive(reclaimed.ReturnsAt.Time); {
	case !s.sm.Spec.IsEnabled() && !s.sm.ScheduleDisabledByReclaim(), !open && !ref.IsReference():
		return message + "Its schedule does not open again"
	case !open:
		message += "Rejoins when " + ref.Kind + " " + ref.Name + " is active, at the earliest " + s.clock(reclaimed.ReturnsAt.Time)
	default:
		message += "Rejoins " + s.clock(at)
	}
	if program := reclaim.MatchedProgram(reclaimed.Reason); program != "" {
		message += " if " + program + " is not running"
	}
	return message
}

// reclaimCause returns the sentence that says why a machine was removed, without its full stop.
func reclaimCause(reason string) string {
	switch program := reclaim.MatchedProgram(reason); {
	case program != "":
		return "Reclaimed: " + program + " was started on the host"
	case reclaim.IsForMemory(reason):
		return "Reclaimed because the host was short of memory (" + reason + ")"
	case reason != "":
		return "Reclaimed by its owner (" + reason + ")"
	}
	return "Reclaimed by its owner"
}

// clock formats a time in the zone of the schedule: with the weekday within the next week,
// otherwise with the date.
func (s *scope) clock(t time.Time) string {
	zone := s.schedule.Zone()
	if t.Sub(s.now) < 7*24*time.Hour {
		return t.In(zone).Format("on Monday at 15:04 MST")
	}
	return t.In(zone).Format("on 2006-01-02 at 15:04 MST")
}

// releaseCommand returns the command that releases the machine.
func (s *scope) releaseCommand() string {
	if s.sm.Spec.AfterReclaim == v1beta1.DisableSchedule {
		patch, _ := json.Marshal(s.sm.Spec.EnabledPatch(true)) // maps of booleans always encode
		return fmt.Sprintf(`To return it: kubectl -n %s patch sm %s --type=merge -p '{"spec":%s}' --field-manager=5spot`, s.sm.Namespace, s.sm.Name, patch)
	}
	return fmt.Sprintf("To return it: kubectl -n %s annotate --overwrite sm %s %s=%s --field-manager=5spot",
		s.sm.Namespace, s.sm.Name, v1beta1.ReleaseAnnotation, s.sm.Status.Reclaim.ID)
}
