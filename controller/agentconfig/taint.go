package agentconfig

import (
	"context"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// stateOf returns the agent's state, which is empty if the Node has no valid one.
func stateOf(node *childcluster.Node) reclaim.AgentState {
	state, _ := reclaim.ParseAgentState(node.AgentState)
	return state
}

// mayTakePods reports whether the agent protects the owner, or an administrator has opted out.
func (d desired) mayTakePods() bool {
	check, _ := d.sm.AgentCheck()
	if check == v1beta1.AgentCheckOff || d.optedOut() {
		return true
	}
	state := stateOf(d.node)
	return !d.expired && d.acceptsList(state) && slices.Contains([]string{reclaim.StateArmed, reclaim.StateRequesting, reclaim.StateRequested}, state.State)
}

func (d desired) acceptsList(state reclaim.AgentState) bool {
	check, _ := d.sm.AgentCheck()
	ownListAllowed := state.OwnList && check != v1beta1.AgentCheckCurrentList
	return state.ConfigHash == d.list.hash || check == v1beta1.AgentCheckOwnList || ownListAllowed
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
	if d.node == nil || beingRemoved(d.sm) || d.yields || d.mayTakePods() != d.node.NotArmed {
		return nil
	}
	a := action{verb: addTaint, node: d.node.Name, uid: d.node.UID, state: stateOf(d.node)}
	if d.node.NotArmed {
		a.verb = removeTaint
	}
	return []action{a}
}

// patchTaint adds or removes the taint. Taints are an atomic list, so server-side apply would take
// over those of other clients.
func (a action) patchTaint(ctx context.Context, c client.Client) error {
	return childcluster.UpdateNode(ctx, c, a.node, a.uid, func(live *corev1.Node) error {
		if !reflect.DeepEqual(stateOf(childcluster.NodeOf(live)), a.state) {
			return apierrors.NewConflict(corev1.Resource("nodes"), a.node, errStale)
		}
		live.Spec.Taints = slices.DeleteFunc(live.Spec.Taints, childcluster.IsNotArmed)
		if a.verb == addTaint {
			live.Spec.Taints = append(live.Spec.Taints, corev1.Taint{
				Key: reclaim.TaintAgentNotArmed, Effect: corev1.TaintEffectNoSchedule, TimeAdded: new(metav1.Now()),
			})
		}
		return nil
	}, FieldManager)
}
