package metrics

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Causes of removals.
const (
	causeRequest    = "request"
	causeKillSwitch = "kill_switch"
)

// Steps observes the duration of the steps that are in the status after an update and were not in
// it before. Each step is stored once, by any replica, so it is counted once.
func (m *Metrics) Steps(before, after *v1beta1.ScheduledMachineStatus) {
	if reclaim := after.Reclaim; reclaim != nil {
		last := &v1beta1.Removal{}
		if before.Reclaim != nil && before.Reclaim.ID == reclaim.ID {
			last = &before.Reclaim.Removal
		} else {
			m.Request(Accepted)
			m.requested.WithLabelValues().Observe(max(0, reclaim.ObservedAt.Sub(reclaim.RequestedAt.Time)).Seconds())
		}
		if last.NodeDeletedAt == nil && reclaim.NodeDeletedAt != nil {
			m.duration.Observe(since(reclaim.RequestedAt.Time, reclaim.NodeDeletedAt))
		}
		m.newSteps(causeRequest, last, &reclaim.Removal)
	}
	if termination := after.Termination; termination != nil {
		last := &v1beta1.Removal{}
		if before.Termination != nil && before.Termination.MachineUID == termination.MachineUID {
			last = before.Termination
		}
		m.newSteps(causeKillSwitch, last, termination)
	}
}

// Return counts a machine whose hold has ended.
func (m *Metrics) Return(before, after *v1beta1.ReclaimStatus) {
	if before.Holds() && !after.Holds() {
		m.returns.Inc()
	}
}

func (m *Metrics) newSteps(cause string, before, after *v1beta1.Removal) {
	was, is := stepsOf(before), stepsOf(after)
	for step, at := range is {
		if at == nil || was[step] != nil {
			continue
		}
		m.steps.WithLabelValues(cause, step).Observe(since(after.ObservedAt.Time, at))
	}
}

func since(start time.Time, at *metav1.MicroTime) float64 { return max(0, at.Sub(start)).Seconds() }

func stepsOf(r *v1beta1.Removal) map[string]*metav1.MicroTime {
	return map[string]*metav1.MicroTime{
		"pods_deleted":    r.PodsDeletedAt,
		"node_deleted":    r.NodeDeletedAt,
		"pods_gone":       r.PodsGoneAt,
		"machine_deleted": r.MachineDeletedAt,
		"machine_gone":    r.MachineGoneAt,
	}
}
