// Package events records the events of ScheduledMachines with an event recorder. Package emergency
// records its own events, because they must be stored exactly once.
package events

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/status"
)

// Phase records a phase transition. The reason of the event is the new phase.
func Phase(to events.EventRecorder, sm *v1beta1.ScheduledMachine, before v1beta1.Phase) {
	phase := sm.Status.Phase
	if phase == before {
		return
	}
	kind := corev1.EventTypeNormal
	if phase == v1beta1.PhaseError || phase == v1beta1.PhaseEmergencyRemove {
		kind = corev1.EventTypeWarning
	}
	note := sm.Status.Message
	if note == "" {
		note = "The phase changed from " + string(before) + " to " + string(phase)
	}
	send(to, sm, kind, string(phase), note)
}

// Faults records the conditions for errors that are new or have a new message.
func Faults(to events.EventRecorder, sm *v1beta1.ScheduledMachine, before []metav1.Condition) {
	for _, kind := range []string{v1beta1.ConditionNodeIdentityMismatch, v1beta1.ConditionTaintOwnershipConflict, v1beta1.ConditionNotBroughtOver,
		v1beta1.ConditionAddressInUse} {
		was, is := meta.FindStatusCondition(before, kind), meta.FindStatusCondition(sm.Status.Conditions, kind)
		if is != nil && !repeats(was, is) {
			send(to, sm, corev1.EventTypeWarning, kind, is.Message)
		}
	}
	const resolved = v1beta1.ConditionSpotScheduleResolved
	was, is := meta.FindStatusCondition(before, resolved), meta.FindStatusCondition(sm.Status.Conditions, resolved)
	sameReason := was != nil && is != nil && was.Reason == is.Reason
	if is != nil && is.Status == metav1.ConditionFalse && !sameReason {
		send(to, sm, corev1.EventTypeWarning, is.Reason, is.Message)
	}
}

// Blocked records a new reason for which an Active machine needs an administrator. In other phases,
// the cause has an event of its own, and so has an API error.
func Blocked(to events.EventRecorder, sm *v1beta1.ScheduledMachine, before []metav1.Condition) {
	is := status.ReadyFault(&sm.Status)
	if is == nil || sm.Status.Phase != v1beta1.PhaseActive || is.Reason == v1beta1.ReasonAPIError {
		return
	}
	if !repeats(meta.FindStatusCondition(before, v1beta1.ConditionReady), is) {
		send(to, sm, corev1.EventTypeWarning, is.Reason, is.Message)
	}
}

// APIError records that the requests for a machine keep failing.
func APIError(to events.EventRecorder, sm *v1beta1.ScheduledMachine, note string) {
	send(to, sm, corev1.EventTypeWarning, v1beta1.ReasonAPIError, note)
}

// repeats reports whether a condition is unchanged. was may be nil.
func repeats(was, is *metav1.Condition) bool {
	return was != nil && was.Reason == is.Reason && was.Message == is.Message
}

// Hold records that a reclaimed machine was released, or that its schedule was disabled.
func Hold(to events.EventRecorder, sm *v1beta1.ScheduledMachine, before *v1beta1.ReclaimStatus) {
	record := sm.Status.Reclaim
	switch {
	case !before.Holds() || record == nil || record.ID != before.ID:
	case !record.Holds():
		send(to, sm, corev1.EventTypeNormal, v1beta1.ReasonReclaimReleased, "The machine follows its schedule again, reclaim "+record.ID+" is over")
	case before.ScheduleDisabledAt == nil && record.ScheduleDisabledAt != nil:
		send(to, sm, corev1.EventTypeWarning, v1beta1.ReasonEmergencyReclaimDisabledSchedule, sm.Spec.EnabledField()+" was set to false, so the machine stays with its owner until it is true")
	}
}

// DrainTimedOut records that the drain of a Node timed out. last is the last message about its
// pods. Of the deleted pods it names the first ten.
func DrainTimedOut(to events.EventRecorder, sm *v1beta1.ScheduledMachine, node, last string, deleted ...string) {
	note := "The drain of Node " + node + " timed out, and its Machine is deleted with the remaining pods"
	if n := len(deleted); n > 0 {
		note = fmt.Sprintf("The drain of Node %s timed out, and its remaining pods are deleted (%d): %s", node, n, strings.Join(deleted[:min(n, 10)], ", "))
	}
	if last != "" {
		note += ". Last seen: " + last
	}
	send(to, sm, corev1.EventTypeWarning, v1beta1.ReasonDrainTimedOut, note)
}

// Replaced records that a broken Machine is removed.
func Replaced(to events.EventRecorder, sm *v1beta1.ScheduledMachine, note string) {
	send(to, sm, corev1.EventTypeWarning, v1beta1.ReasonMachineReplaced, note)
}

// Adopted records that a restored or moved Machine was adopted.
func Adopted(to events.EventRecorder, sm *v1beta1.ScheduledMachine) {
	send(to, sm, corev1.EventTypeNormal, v1beta1.ReasonMachineAdopted,
		"Machine "+sm.Name+" was restored or moved together with this ScheduledMachine, which owns it again")
}

// Alone records what a Machine without a ScheduledMachine waits for.
func Alone(to events.EventRecorder, machine *corev1.ObjectReference, reason, note string) {
	record(to, machine, corev1.EventTypeWarning, reason, note)
}

// AlreadyRunning records that the condition AgentReady has a new list of programs that were already
// running when their entry was added to spec.killIfCommands. Either condition may be nil.
func AlreadyRunning(to events.EventRecorder, sm *v1beta1.ScheduledMachine, was, is *metav1.Condition) {
	if is == nil || is.Reason != v1beta1.ReasonAlreadyRunning || repeats(was, is) {
		return
	}
	send(to, sm, corev1.EventTypeWarning, is.Reason, is.Message)
}

// noteLimit is the maximum length of an event's note in bytes. The API server rejects longer notes,
// and the recorder drops them.
const noteLimit = 1024

// Regarding returns the reference of an event.
func Regarding(sm *v1beta1.ScheduledMachine) *corev1.ObjectReference {
	return &corev1.ObjectReference{
		APIVersion: v1beta1.GroupVersion.String(), Kind: "ScheduledMachine",
		Namespace: sm.Namespace, Name: sm.Name, UID: sm.UID, ResourceVersion: sm.ResourceVersion,
	}
}

func send(to events.EventRecorder, sm *v1beta1.ScheduledMachine, kind, reason, note string) {
	record(to, Regarding(sm), kind, reason, note)
}

func record(to events.EventRecorder, regarding *corev1.ObjectReference, kind, reason, note string) {
	to.Eventf(regarding, nil, kind, reason, "Reconcile", "%s", strings.ToValidUTF8(note[:min(len(note), noteLimit)], ""))
}
