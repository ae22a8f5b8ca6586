package agentconfig

import (
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// verdict is the status, reason and message of a condition.
type verdict struct {
	status          metav1.ConditionStatus
	reason, message string
}

func no(reason, format string, args ...any) *verdict {
	return &verdict{metav1.ConditionFalse, reason, fmt.Sprintf(format, args...)}
}

func unknown(reason, format string, args ...any) *verdict {
	return &verdict{metav1.ConditionUnknown, reason, fmt.Sprintf(format, args...)}
}

// agentReady returns condition AgentReady of one ScheduledMachine, or nil if it should have none.
// unreachable is why o is nil.
func (d desired) agentReady(o *observed, unreachable error, before *metav1.Condition) *metav1.Condition {
	var v *verdict
	if d.list == nil {
		v = d.cleanupProgress(o, unreachable, before)
	} else {
		v = d.withFaults(d.evaluate(o, unreachable))
		v.message = sentences(v.message, unknownCheck(d.sm), d.list.doubt, broad(d.list.config))
	}
	if v == nil {
		return nil
	}
	return &metav1.Condition{
		Type: v1beta1.ConditionAgentReady, Status: v.status, Reason: v.reason, Message: v.message, ObservedGeneration: d.sm.Generation,
	}
}

// NodeGone updates the condition AgentReady, if there is one, after the machine's Node was removed.
// The caller's status update then includes it.
func NodeGone(sm *v1beta1.ScheduledMachine) {
	if len(sm.Spec.KillIfCommands) == 0 || meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady) == nil {
		return
	}
	if list, err := newList(sm); err == nil {
		d := desired{sm: sm, list: &list}
		meta.SetStatusCondition(&sm.Status.Conditions, *d.agentReady(&observed{}, nil, nil))
	}
}

// cleanupProgress returns the condition of a machine without killIfCommands whose agent may still
// be installed.
func (d desired) cleanupProgress(o *observed, unreachable error, before *metav1.Condition) *verdict {
	if unreachable != nil {
		if before == nil {
			return nil
		}
		return unknown(v1beta1.ReasonUnreachable, "The agent is removed when the child cluster answers: %s", reclaim.CleanReason(unreachable.Error()))
	}
	if name, left := o.configOf[d.sm.Name]; left {
		return no(v1beta1.ReasonRemoving, "spec.killIfCommands is empty, but ConfigMap %s/%s is not deleted yet", reclaim.Namespace, name)
	}
	return nil
}

// withFaults reports invalid entries, without hiding why the Node takes no pods.
func (d desired) withFaults(v *verdict) *verdict {
	if len(d.list.faults) == 0 || v.reason == v1beta1.ReasonNotTainted {
		return v
	}
	invalid := no(v1beta1.ReasonInvalidEntry, "%s. %s", strings.Join(d.list.faults, "; "), d.list.validEntries())
	if d.node != nil && d.node.NotArmed {
		invalid.message = sentences(invalid.message, v.message)
	}
	return invalid
}

// evaluate returns the first cause for which the agent cannot run, or the state that the agent
// reports.
func (d desired) evaluate(o *observed, unreachable error) *verdict {
	switch {
	case unreachable != nil:
		return unknown(v1beta1.ReasonUnreachable, "%s", reclaim.CleanReason(unreachable.Error()))
	case d.doubtful != "":
		return no(v1beta1.ReasonNoNode, "Node %s may belong to another machine; see condition %s", d.doubtful, v1beta1.ConditionNodeIdentityMismatch)
	case d.node == nil:
		return no(v1beta1.ReasonNoNode, "The machine is not in its cluster")
	case d.yields:
		return no(v1beta1.ReasonNotOurs, "Another controller has marked Node %s as its own (%s); lend the machine from one management cluster only",
			d.node.Name, reclaim.LabelProjectedBy)
	}
	if v := o.refusal(d.node.Name); v != nil {
		return v
	}
	if v := d.labelled(); v != nil {
		return v
	}
	return d.mirror(o)
}

// refusal returns the condition for a write that failed. During an outage it has the same text as
// the error of Cache.Get, so that the status is written only once.
func (o *observed) refusal(node string) *verdict {
	names := []string{"", node}
	if o.failed[node].action.verb == addTaint {
		names = names[1:] // this reason leads to the removal of the machine
	}
	for _, name := range names {
		f, failed := o.failed[name]
		switch {
		case !failed:
		case errors.Is(childcluster.Explain(f.err), childcluster.ErrNotAnswering):
			return unknown(v1beta1.ReasonUnreachable, "%s", childcluster.ErrNotAnswering)
		case f.action.verb == addTaint:
			return no(v1beta1.ReasonNotTainted, "%s; allow the user of the child cluster's kubeconfig to change taints", reclaim.CleanReason(f.Error()))
		case apierrors.IsInvalid(f.err), apierrors.IsBadRequest(f.err):
			return no(v1beta1.ReasonNotProjected, "%s; check the child cluster's admission policies. The controller's log has the full answer", reclaim.CleanReason(f.Error()))
		default:
			return no(v1beta1.ReasonNotProjected, "%s", reclaim.CleanReason(f.Error()))
		}
	}
	return nil
}

func (d desired) labelled() *verdict {
	if d.optedOut() {
		return no(v1beta1.ReasonLabelRefused, "Label %s of Node %s is %q, which opts out of the agent; remove the label to install the agent",
			reclaim.LabelAgent, d.node.Name, reclaim.CleanReason(d.node.AgentLabel))
	}
	if !d.node.Labelled {
		return no(v1beta1.ReasonInstalling, "The controller is labelling Node %s", d.node.Name)
	}
	return nil
}

// mirror returns the condition for the state that the agent reports. That is untrusted text of the
// Node.
func (d desired) mirror(o *observed) *verdict {
	text := d.node.AgentState
	if text == "" {
		return d.unreported(o)
	}
	state, err := reclaim.ParseAgentState(text)
	if err != nil {
		return no(v1beta1.ReasonStateUnreadable, "Annotation %s of Node %s: %s", reclaim.AnnotationAgentState, d.node.Name, err)
	}
	switch {
	case !d.node.Ready:
		return unknown(v1beta1.ReasonStale, "Node %s is not Ready; the agent last reported %q", d.node.Name, state.State)
	case d.expired:
		return no(v1beta1.ReasonSilent, "The agent has stopped reporting: it does not run, or cannot reach the API server; `sudo /usr/local/bin/5spot-reclaim-agent status` on the host shows the cause")
	case state.State == reclaim.StateStandby:
		return no(v1beta1.ReasonStandby, "The agent is in standby; `sudo /usr/local/bin/5spot-reclaim-agent status` on the host shows the cause")
	case !d.acceptsList(state):
		return no(v1beta1.ReasonConfigPending, "The agent runs with configuration %q instead of the current %q. %s",
			state.ConfigHash, d.list.hash, d.remedy("an agent with its own list", v1beta1.AgentCheckOwnList))
	case state.State == reclaim.StateInert:
		return no(v1beta1.ReasonInert, "The agent's configuration is empty")
	}
	if state.State == reclaim.StateArmed && len(state.AlreadyRunning) > 0 {
		return &verdict{metav1.ConditionTrue, v1beta1.ReasonAlreadyRunning, fmt.Sprintf(
			"Already running on %s: %q. The machine leaves the next time such a program starts; to prevent that, correct spec.killIfCommands",
			d.node.Name, state.AlreadyRunning)}
	}
	message := fmt.Sprintf("Agent %s, %s", state.Version, state.Mode)
	if state.ConfigHash != d.list.hash {
		message += ", with its own list instead of spec.killIfCommands"
	}
	return &verdict{metav1.ConditionTrue, working(state.State), message}
}

// unreported returns the condition for a Node on which no agent has reported.
func (d desired) unreported(o *observed) *verdict {
	if o.noInstaller && d.awaitsInstaller() {
		return no(v1beta1.ReasonInstalling, "No agent has reported on Node %s, and the child cluster has no DaemonSet %s. "+
			"Run `kubectl apply --server-side -f install-child.yaml --kubeconfig CHILD`, or start the agent or the shell tool on the host", d.node.Name, installerName)
	}
	return no(v1beta1.ReasonInstalling, "%s", sentences(fmt.Sprintf("Node %s is labelled, and no agent has reported yet", d.node.Name),
		o.forbidden(), d.remedy("a program that reports no state", v1beta1.AgentCheckOff)))
}

// remedy returns what to do about an agent that does not get its program or its list. check is the
// value of the annotation for a host that runs tool instead.
func (d desired) remedy(tool, check string) string {
	return fmt.Sprintf("If this lasts, check that the pod of DaemonSet %s/%s on %s can pull its image and is ready. "+
		"For %s instead: `kubectl -n %s annotate --overwrite sm %s %s=%s --field-manager=5spot`",
		reclaim.Namespace, installerName, d.node.Name, tool, d.sm.Namespace, d.sm.Name, v1beta1.AgentCheckAnnotation, check)
}

// unknownCheck returns a warning about a value of the annotation that has no effect.
func unknownCheck(sm *v1beta1.ScheduledMachine) string {
	if _, known := sm.AgentCheck(); known {
		return ""
	}
	return fmt.Sprintf("Annotation %s is ignored, because it is %q; use %s, %s, %s or %s", v1beta1.AgentCheckAnnotation,
		reclaim.CleanReason(sm.Annotations[v1beta1.AgentCheckAnnotation]),
		v1beta1.AgentCheckStrict, v1beta1.AgentCheckCurrentList, v1beta1.AgentCheckOwnList, v1beta1.AgentCheckOff)
}

func working(state string) string {
	switch state {
	case reclaim.StateRequesting:
		return v1beta1.ReasonRequesting
	case reclaim.StateRequested:
		return v1beta1.ReasonRequested
	}
	return v1beta1.ReasonArmed
}

// forbidden returns a message if the pod security level of the Namespace does not admit the
// installer.
func (o *observed) forbidden() string {
	if o.namespace == nil {
		return ""
	}
	if level := o.namespace.Labels[reclaim.PodSecurityLabel]; level != "" && level != reclaim.PodSecurityLevel {
		return fmt.Sprintf("Namespace %s is labelled %s=%s, which does not admit the installer", reclaim.Namespace, reclaim.PodSecurityLabel, level)
	}
	return ""
}

// shown is the maximum number of broad entries in a message.
const shown = 5

// broad returns a warning about entries that also match other programs.
func broad(config reclaim.Config) string {
	entries := config.BroadSubstrings()
	if len(entries) == 0 {
		return ""
	}
	more := ""
	if len(entries) > shown {
		entries, more = entries[:shown], fmt.Sprintf(" and %d more", len(entries)-shown)
	}
	return fmt.Sprintf("%q%s also match any process that has them in its arguments, for example \"man %s\". To match the command name only, write comm:NAME",
		entries, more, entries[0])
}

func sentences(all ...string) string {
	var said []string
	for _, s := range all {
		if s != "" {
			said = append(said, s)
		}
	}
	return strings.Join(said, ". ")
}
