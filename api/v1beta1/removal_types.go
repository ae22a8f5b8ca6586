package v1beta1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ShutdownStatus is the record of a graceful removal. It is stored so that timeouts do not start
// again when the controller restarts. Times have microseconds.
type ShutdownStatus struct {
	// machineUID is the UID of the Machine that is being removed. The record does not apply to a later
	// Machine with the same name.
	MachineUID types.UID `json:"machineUID"`
	// startedAt is when the removal began; gracefulShutdownTimeout is counted from here.
	StartedAt metav1.MicroTime `json:"startedAt"`
	// drainStartedAt is when the drain began; nodeDrainTimeout is counted from here.
	// +optional
	DrainStartedAt *metav1.MicroTime `json:"drainStartedAt,omitempty"`
	// drainedAt is when the drain ended. It is only set if the Node still had pods or used volumes,
	// or if the host did not answer over SSH.
	// +optional
	DrainedAt *metav1.MicroTime `json:"drainedAt,omitempty"`
	// cordonedNodeUID is the UID of the Node that the controller cordoned for this removal. It is
	// empty if the Node was cordoned before: that cordon is kept when the removal is cancelled.
	// +optional
	CordonedNodeUID types.UID `json:"cordonedNodeUID,omitempty"`
}

// ReclaimStatus is the record of one emergency removal that the Node requested. It is stored before
// the Node and the Machine are deleted, so that the removal continues after a restart. After the
// removal it holds the machine out until it is released.
type ReclaimStatus struct {
	// id identifies this removal. To end the hold, set the annotation 5spot.finos.org/release to this
	// value.
	ID string `json:"id"`

	Removal `json:",inline"`

	// reason is the reason in the Node's request, truncated to 256 printable bytes.
	// +optional
	Reason string `json:"reason,omitempty"`
	// requestedAt is when the agent made the request. If the Node gave no valid time, it is when the
	// controller observed the request.
	RequestedAt metav1.MicroTime `json:"requestedAt"`
	// returnsAt is when the hold ends if afterReclaim is Return. The machine then rejoins once the
	// schedule is open and the host does not refuse. The field is cleared when the hold ends.
	// +optional
	ReturnsAt *metav1.Time `json:"returnsAt,omitempty"`
	// scheduleDisabledAt is when the controller disabled the schedule, with afterReclaim:
	// DisableSchedule.
	// +optional
	ScheduleDisabledAt *metav1.MicroTime `json:"scheduleDisabledAt,omitempty"`
	// releasedAt is when the hold ended. While this field is unset, the machine is held out.
	// +optional
	ReleasedAt *metav1.MicroTime `json:"releasedAt,omitempty"`

	// scheduleDisabledGeneration is a deprecated field that is no longer written. Read the annotation
	// 5spot.finos.org/schedule-disabled-for instead.
	// +optional
	ScheduleDisabledGeneration int64 `json:"scheduleDisabledGeneration,omitempty"`
	// eventRecordedAt is a deprecated field that is no longer written. Read machineGoneAt instead.
	// +optional
	EventRecordedAt *metav1.MicroTime `json:"eventRecordedAt,omitempty"`
	// annotationsClearedAt is a deprecated field that is no longer written. Read nodeDeletedAt instead.
	// +optional
	AnnotationsClearedAt *metav1.MicroTime `json:"annotationsClearedAt,omitempty"`
}

// Removal is the record of a removal without drain: the objects to remove, and the time of each
// step. Times have microseconds.
type Removal struct {
	// nodeName is the name of the Machine's Node.
	// +optional
	NodeName string `json:"nodeName,omitempty"`
	// nodeUID is the UID of the Node, which distinguishes it from a later Node with the same name.
	// +optional
	NodeUID types.UID `json:"nodeUID,omitempty"`
	// machineUID is the UID of the Machine to delete. A later Machine with the same name is never
	// deleted.
	// +optional
	MachineUID types.UID `json:"machineUID,omitempty"`
	// podsDeleted is the number of deleted pods.
	// +optional
	PodsDeleted int32 `json:"podsDeleted,omitempty"`
	// observedAt is when the controller observed the request or the kill switch.
	ObservedAt metav1.MicroTime `json:"observedAt"`
	// cordonedAt is when the Node was cordoned.
	// +optional
	CordonedAt *metav1.MicroTime `json:"cordonedAt,omitempty"`
	// podsDeletedAt is when the API server accepted the deletion of the last pod.
	// +optional
	PodsDeletedAt *metav1.MicroTime `json:"podsDeletedAt,omitempty"`
	// nodeDeletedAt is when the Node was deleted.
	// +optional
	NodeDeletedAt *metav1.MicroTime `json:"nodeDeletedAt,omitempty"`
	// podsGoneAt is when the Node's last pod disappeared from the API, or when the controller stopped
	// waiting for the pods.
	// +optional
	PodsGoneAt *metav1.MicroTime `json:"podsGoneAt,omitempty"`
	// machineDeletedAt is when the API server accepted the deletion of the Machine.
	// +optional
	MachineDeletedAt *metav1.MicroTime `json:"machineDeletedAt,omitempty"`
	// machineGoneAt is when the Machine no longer existed. The removal is then complete.
	// +optional
	MachineGoneAt *metav1.MicroTime `json:"machineGoneAt,omitempty"`
}

// RemovalUnderWay returns the removal without drain that is in progress, or nil. A reclaim takes
// precedence over the kill switch. Until the removal is complete, only package emergency writes
// this status.
func (s *ScheduledMachineStatus) RemovalUnderWay() *Removal {
	switch {
	case s.Reclaim.Holds() && !s.Reclaim.Complete():
		return &s.Reclaim.Removal
	case s.Termination.UnderWay():
		return s.Termination
	}
	return nil
}

// Complete reports whether the Machine no longer exists.
func (r *ReclaimStatus) Complete() bool { return r != nil && r.MachineGoneAt != nil }

// UnderWay reports whether a removal has begun and is not complete.
func (r *Removal) UnderWay() bool { return r != nil && r.MachineGoneAt == nil }

// Holds reports whether the machine must stay out of the cluster.
func (r *ReclaimStatus) Holds() bool { return r != nil && r.ReleasedAt == nil }

// ScheduleDisabledByReclaim reports whether the controller has disabled the schedule for the
// last reclaim.
func (sm *ScheduledMachine) ScheduleDisabledByReclaim() bool {
	record := sm.Status.Reclaim
	return record != nil && (record.ScheduleDisabledAt != nil || sm.Annotations[ScheduleDisabledForAnnotation] == record.ID)
}
