package check

import (
	"strings"
	"time"
	"unicode"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/status"
)

// The checks "machines" and "agents". Only status.NeedsPerson makes one of them an error.

// Machine returns the result of these two checks for one machine. It needs no cluster.
func Machine(sm *v1beta1.ScheduledMachine, now time.Time) (report Report) {
	c := &Checker{Now: now}
	report.add("machines", c.progress(sm)...)
	report.add("agents", c.agent(sm)...)
	return report
}

func (c *Checker) progress(sm *machine) []Finding {
	if problem := status.NeedsPerson(&sm.Status, c.Now); problem != nil && !problem.OfAgent {
		return needsPerson(problem)
	}
	return state(sm)
}

func (c *Checker) agent(sm *machine) []Finding {
	if problem := status.NeedsPerson(&sm.Status, c.Now); problem != nil && problem.OfAgent {
		return needsPerson(problem)
	}
	return agentState(sm)
}

func needsPerson(problem *status.Problem) []Finding {
	return failure(printable(problem.Summary), explained(problem.Reason))
}

// printable returns the text of a webhook or an API server on one line, without control characters.
func printable(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

func state(sm *machine) []Finding {
	ready := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionReady)
	switch {
	case ready == nil || sm.Status.ObservedGeneration < sm.Generation:
		return warning("the controller has not handled the spec yet", "check again; if this persists, read the controller's log")
	case meta.IsStatusConditionFalse(sm.Status.Conditions, v1beta1.ConditionSpotScheduleResolved):
		return warning("the shared schedule cannot be resolved", explained(v1beta1.ConditionSpotScheduleResolved))
	case ready.Status != metav1.ConditionTrue:
		return warning("not ready: "+ready.Reason, explained(ready.Reason))
	}
	return ok("ready")
}

func agentState(sm *machine) []Finding {
	agent := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady)
	required, _ := sm.AgentCheck()
	switch {
	case !sm.Spec.HasOwner():
		return ok("none needed on a server")
	case len(sm.Spec.KillIfCommands) == 0:
		return warning("no program is configured to reclaim the machine",
			"set spec.killIfCommands if someone works at this host; for a server, see docs/start/scheduledmachine.md#lend-a-server")
	case sm.Status.NodeRef == nil:
		return ok("none needed without a Node")
	case required == v1beta1.AgentCheckOff:
		return ok("exempt by the annotation agent-check")
	case agent == nil:
		return warning("the agent has not reported yet", explained(v1beta1.ConditionAgentReady))
	case agent.Status == metav1.ConditionTrue:
		return ok("armed")
	case agent.Status == metav1.ConditionUnknown:
		return warning("the agent has no current report: "+agent.Reason, explained(agent.Reason))
	}
	return warning("the agent is not watching for programs yet: "+agent.Reason, explained(agent.Reason))
}
