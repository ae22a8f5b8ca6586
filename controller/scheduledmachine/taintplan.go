package scheduledmachine

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// taintPlan is the result of comparing a Node's taints with the spec and status.
type taintPlan struct {
	// Taints are the desired taints of the Node: first the existing ones, then the new ones.
	Taints []corev1.Taint
	// Change reports whether the Node's taints differ from Taints.
	Change bool
	// Claims are the taints that the controller owns once the Node has Taints.
	Claims []v1beta1.NodeTaint
	// Unclaimed are the Claims that are not in status.appliedNodeTaints yet. The Node must not be
	// patched before they are.
	Unclaimed []v1beta1.NodeTaint
	// Conflicts are taints of the spec that another client has applied with another value.
	Conflicts []taintConflict
}

// taintConflict is a taint that another client has applied with another value than in the spec.
type taintConflict struct {
	Wanted v1beta1.NodeTaint
	// There is the value on the Node.
	There string
}

func (c taintConflict) String() string {
	return fmt.Sprintf("%s:%s is %q on the Node and %q in spec.nodeTaints", c.Wanted.Key, c.Wanted.Effect, c.There, c.Wanted.Value)
}

// describeConflicts returns the conflicts as text.
func describeConflicts(conflicts []taintConflict) string {
	texts := make([]string, len(conflicts))
	for i, c := range conflicts {
		texts[i] = c.String()
	}
	return strings.Join(texts, "; ")
}

// decideTaints compares a Node's taints with those of the spec (wanted) and of
// status.appliedNodeTaints (claimed). It changes none of its arguments.
//
// A taint is identified by its key and effect, as in Kubernetes. A Node does not record who applied
// a taint, so the controller owns only the taints in status.appliedNodeTaints. It adds a taint
// there before it applies it, and only if the Node has none with the same key and effect.
// Taints that the controller has passed to the kubelet are added when the Node appears.
//
//	in the spec     on the Node      not in the status           in the status
//	yes             no               recorded, then applied      applied again: it was removed by hand
//	yes             same value       kept, not owned             nothing to do
//	yes             other value      kept, reported as conflict  corrected: it was changed by hand
//	no              yes              kept                        removed, then dropped from the status
//
// A crash between two of these steps is repaired by the next reconcile. No taint is left behind,
// and a taint of an administrator is never removed.
func decideTaints(current []corev1.Taint, wanted, claimed []v1beta1.NodeTaint) taintPlan {
	p := taintPlan{Taints: slices.Clone(current)}
	for _, own := range claimed {
		if find(wanted, slotOf(own)) < 0 {
			p.remove(slotOf(own))
		}
	}
	for _, want := range wanted {
		p.keep(want, find(claimed, slotOf(want)) >= 0)
	}
	return p
}

// keep adds one taint of the spec to the plan.
func (p *taintPlan) keep(want v1beta1.NodeTaint, ours bool) {
	at := slices.IndexFunc(p.Taints, func(t corev1.Taint) bool { return slot{t.Key, t.Effect} == slotOf(want) })
	switch {
	case at < 0:
		p.Taints = append(p.Taints, corev1.Taint{Key: want.Key, Value: want.Value, Effect: want.Effect})
		p.Change = true
		if !ours {
			p.Unclaimed = append(p.Unclaimed, want)
		}
	case ours && p.Taints[at].Value != want.Value:
		p.Taints[at].Value = want.Value
		p.Change = true
	case !ours && p.Taints[at].Value != want.Value:
		p.Conflicts = append(p.Conflicts, taintConflict{Wanted: want, There: p.Taints[at].Value})
		return
	case !ours:
		return
	}
	p.Claims = append(p.Claims, want)
}

func (p *taintPlan) remove(s slot) {
	before := len(p.Taints)
	p.Taints = slices.DeleteFunc(p.Taints, func(t corev1.Taint) bool { return slot{t.Key, t.Effect} == s })
	p.Change = p.Change || len(p.Taints) != before
}

// slot identifies a taint: a Node has at most one for each key and effect.
type slot struct {
	key    string
	effect corev1.TaintEffect
}

func slotOf(t v1beta1.NodeTaint) slot { return slot{t.Key, t.Effect} }

func find(taints []v1beta1.NodeTaint, s slot) int {
	return slices.IndexFunc(taints, func(t v1beta1.NodeTaint) bool { return slotOf(t) == s })
}
