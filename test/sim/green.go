package sim

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/schedule"
)

// greenLimit is more than a new Node has for arming its agent.
const greenLimit = 3 * time.Minute

// green watches RuleGreen. It evaluates the schedule itself, because the status may be outdated.
type green struct {
	alarm
	// open is that of the spec with this generation, until the time turns.
	generation int64
	open       bool
	turns      time.Time
}

func (h *Host) checkGreen() {
	sm := h.scheduled
	idle := sm != nil && h.isDue() && meta.IsStatusConditionTrue(sm.Status.Conditions, v1beta1.ConditionReady) && !h.takesPods()
	h.green.set(idle, func(check func()) { h.awaitBy(time.Now(), greenLimit, check) }, func() {
		h.violated(RuleGreen, "Ready is True with the reason %s", h.Condition(v1beta1.ConditionReady).Reason)
	})
}

// takesPods also looks at the Node of the status, which may be that of another host or of none.
func (h *Host) takesPods() bool {
	ref := h.scheduled.Status.NodeRef
	return h.Schedulable() || ref != nil && schedulable(h.w.Node(ref.Name))
}

func (h *Host) isDue() bool {
	sm := h.scheduled
	if !h.outSince.IsZero() || sm.DeletionTimestamp != nil {
		return false
	}
	if sm.Spec.Schedule.IsReference() {
		return sm.Status.InSchedule
	}
	g, now := &h.green, time.Now()
	if turned := !g.turns.IsZero() && !now.Before(g.turns); turned || g.generation != sm.Generation {
		h.evaluateSchedule(now)
	}
	return g.open
}

// evaluateSchedule also plans a check for the next turn, at which no object may change.
func (h *Host) evaluateSchedule(now time.Time) {
	g := &h.green
	g.generation, g.open, g.turns = h.scheduled.Generation, false, time.Time{}
	parsed, err := schedule.Parse(h.scheduled.Spec.Schedule)
	if err != nil {
		return
	}
	next := parsed.NextStart
	if g.open = parsed.Active(now); g.open {
		next = parsed.NextEnd
	}
	if at, ok := next(now); ok {
		g.turns = at
		h.w.loop.At(at, func() { h.checkGreen(); h.checkHours() })
	}
}

// SetPressure has the kubelet report a shortage, such as corev1.NodeDiskPressure, or its end.
func (h *Host) SetPressure(kind corev1.NodeConditionType, short bool) {
	h.Note("host: %s is %t", kind, short)
	h.EditNode(func(node *corev1.Node) {
		node.Status.Conditions = slices.DeleteFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool { return c.Type == kind })
		if short {
			node.Status.Conditions = append(node.Status.Conditions, corev1.NodeCondition{Type: kind, Status: corev1.ConditionTrue})
		}
	})
}

func underPressure(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type != corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}
