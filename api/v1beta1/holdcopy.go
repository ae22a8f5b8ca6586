package v1beta1

import "encoding/json"

// CopiedHold returns the record in HoldAnnotation, or nil if there is no valid one.
func (sm *ScheduledMachine) CopiedHold() *ReclaimStatus {
	copied := &ReclaimStatus{}
	if json.Unmarshal([]byte(sm.Annotations[HoldAnnotation]), copied) != nil || copied.ID == "" {
		return nil
	}
	return copied
}

// HoldIsCopied reports whether HoldAnnotation has the id and the end of the hold in status.reclaim. It
// may lack the times of the removal's later steps.
func (sm *ScheduledMachine) HoldIsCopied() bool {
	copied, held := sm.CopiedHold(), sm.Status.Reclaim
	if copied == nil || held == nil || copied.ID != held.ID {
		return false
	}
	if copied.ReturnsAt == nil || held.ReturnsAt == nil {
		return copied.ReturnsAt == held.ReturnsAt
	}
	return copied.ReturnsAt.Unix() == held.ReturnsAt.Unix() // JSON has whole seconds
}
