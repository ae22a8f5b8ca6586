package agentconfig

import (
	"context"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// Tainted reports whether a Node has the taint reclaim.TaintAgentNotArmed.
func Tainted(node *corev1.Node) bool { return slices.ContainsFunc(node.Spec.Taints, isNotArmed) }

// TaintedAt returns when the controller added that taint. It is zero if the Node has none, or has
// registered with it.
func TaintedAt(node *corev1.Node) time.Time {
	if i := slices.IndexFunc(node.Spec.Taints, isNotArmed); i >= 0 && node.Spec.Taints[i].TimeAdded != nil {
		return node.Spec.Taints[i].TimeAdded.Time
	}
	return time.Time{}
}

func isNotArmed(t corev1.Taint) bool {
	return t.Key == reclaim.TaintAgentNotArmed && t.Effect == corev1.TaintEffectNoSchedule
}

// stateOf returns the agent's state, which is empty if the Node has no valid one.
func stateOf(node *corev1.Node) reclaim.AgentState {
	state, _ := reclaim.ParseAgentState(node.Annotations[reclaim.AnnotationAgentState])
	return state
}

// mayTakePods reports whether the agent protects the owner, or an administrator has opted out.
func (d desired) mayTakePods() bool {
	label, labelled := d.node.Labels[reclaim.LabelAgent]
	check, _ := d.sm.AgentCheck()
	if check == v1alpha1.AgentCheckOff || d.noInstaller || labelled && label != reclaim.LabelAgentEnabled {
		return true
	}
	state := stateOf(d.node)
	// An agent of an earlier version neither renews its state nor reports whether its list is its own.
	mayBeOwn := check != v1alpha1.AgentCheckCurrentList && state.RenewedAt == ""
	return !d.silent && (d.acceptsList(state) || mayBeOwn) &&
		slices.Contains([]string{reclaim.StateArmed, reclaim.StateRequesting, reclaim.StateRequested}, state.State)
}

func (d desired) acceptsList(state reclaim.AgentState) bool {
	check, _ := d.sm.AgentCheck()
	return state.ConfigHash == d.list.hash || check == v1alpha1.AgentCheckOwnList || check != v1alpha1.AgentCheckCurrentList && state.OwnList
}

// planTaints returns one sequence for each Node whose taint has to change.
func planTaints(machines []desired) [][]action {
	var all [][]action
	for _, d := range machines {
		if sequence := d.planTaint(); sequence != nil {
			all = append(all, sequence)
		}
	}
	return all
}

// planTaint returns the write that corrects the taint. A Node without a ScheduledMachine keeps it.
func (d desired) planTaint() []action {
	if d.node == nil || beingRemoved(d.sm) || d.yields || d.mayTakePods() != Tainted(d.node) {
		return nil
	}
	a := action{verb: addTaint, node: d.node.Name, uid: d.node.UID, state: stateOf(d.node)}
	if Tainted(d.node) {
		a.verb = removeTaint
	}
	return []action{a}
}

// patchTaint adds or removes the taint. Taints are an atomic list, so server-side apply would take
// over those of other clients. The informer cache keeps only the first taints of a Node: the list is
// read from the API server, and this taint is put first.
func (a action) patchTaint(ctx context.Context, c client.Client) error {
	node := &corev1.Node{}
	if err := c.Get(ctx, client.ObjectKey{Name: a.node}, node); err != nil {
		return err
	}
	if node.UID != a.uid || !reflect.DeepEqual(stateOf(node), a.state) {
		return apierrors.NewConflict(corev1.Resource("nodes"), a.node, errStale)
	}
	changed := node.DeepCopy()
	changed.Spec.Taints = slices.DeleteFunc(changed.Spec.Taints, isNotArmed)
	if a.verb == addTaint {
		changed.Spec.Taints = slices.Insert(changed.Spec.Taints, 0, corev1.Taint{
			Key: reclaim.TaintAgentNotArmed, Effect: corev1.TaintEffectNoSchedule, TimeAdded: new(metav1.Now()),
		})
	}
	return c.Patch(ctx, changed, client.MergeFromWithOptions(node, client.MergeFromWithOptimisticLock{}), FieldManager)
}
