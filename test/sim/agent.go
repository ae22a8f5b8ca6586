package sim

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// agent is the node agent with its installer.
type agent struct {
	h *Host
	// installed stays true until the product's clean-up runs.
	installed bool
	// armed is true while the start of a program of entries makes a request.
	armed   bool
	entries []string
	// standby is true if the agent was armed, and has lost its Node or its credential since.
	standby bool
	// whileLocked is true if the configuration tolerates programs at a locked desk.
	whileLocked bool
	// text is the reclaim.toml in force.
	text string
	// spared are entries that were added while their program ran. They count from its next start.
	spared []string
	// matched is the entry of a request that is not stored yet.
	matched  string
	state    *reclaim.AgentState
	updating bool
	// suspended is what the agent has last read on its Node.
	suspended bool
	// openSince is when the timer of the open request began; zero without one.
	openSince time.Time
	// requestedNode is the Node that had a request when the agent last read it.
	requestedNode types.UID
	// session is that of the host in which the agent's timers run.
	session int
}

// The agent's timeouts before it signals the guard, as in agent/reclaimer.
const controllerTimeout, volumeCheckTimeout = 5 * time.Second, time.Second

// wake has the agent check its Node, its configuration and the processes.
func (a *agent) wake() {
	h := a.h
	if h.power == asleep {
		return
	}
	defer a.escalate()
	a.reportDeletion()
	a.updateStandby()
	if !a.wanted() && !a.guarded() {
		a.armed, a.text, a.matched, a.spared = false, "", "", nil
		return
	}
	if a.session != h.session { // the host has slept
		a.session, a.openSince = h.session, time.Time{}
		h.during(10*time.Millisecond, func() { a.report(a.state); a.request() })
	}
	a.spared = slices.DeleteFunc(a.spared, func(entry string) bool { return !h.Runs(entry) })
	for _, entry := range a.entries {
		if a.watches() && a.matched == "" && a.matches(entry) {
			a.matched = entry
			h.during(10*time.Millisecond, a.request)
		}
	}
	if !a.standby && !a.updating && !h.cutOff() && a.text != h.AgentConfig().Data[reclaim.ConfigKey] {
		a.install()
	}
}

func (a *agent) matches(entry string) bool {
	return a.h.Runs(entry) && !slices.Contains(a.spared, entry) && (!a.whileLocked || !a.h.leftOpen(entry))
}

// cutOff reports whether the host's requests to the child cluster fail.
func (h *Host) cutOff() bool { return !h.online() || h.w.faults.childAway }

// wanted reports whether the agent can run, and the Node has the label and the configuration. An
// agent that is cut off stays as it is, unless its credential has expired.
func (a *agent) wanted() bool {
	switch h := a.h; {
	case !a.runs() || h.k0s.guard.hasExpired():
		return false
	case h.cutOff():
		return a.armed
	default:
		return h.node != nil && h.node.Labels[reclaim.LabelAgent] == reclaim.LabelAgentEnabled && h.AgentConfig() != nil
	}
}

// runs reports whether the agent's service can run.
func (a *agent) runs() bool {
	h := a.h
	return h.On() && !h.has(AgentDead) && h.k0s != nil && (h.k0s.running || h.k0s.guard.isSignalled())
}

// updateStandby enters or leaves standby. An agent that is cut off does not see its Node change.
func (a *agent) updateStandby() {
	h := a.h
	gone := h.node == nil
	if h.cutOff() {
		gone = a.standby
	}
	cannotStore := a.runs() && (gone || h.k0s.guard.hasExpired())
	switch {
	case a.armed && cannotStore:
		a.armed, a.standby, a.text = false, true, ""
	case a.standby && !cannotStore:
		a.standby, a.matched = false, ""
	}
}

// guarded reports whether an agent in standby still signals the guard after a match, as in
// agent/reclaimer. Unless there is an outage, it leaves a deleted Node to the user's own clean-up
// commands.
func (a *agent) guarded() bool {
	h := a.h
	if !a.standby || a.suspended {
		return false
	}
	g := h.k0s.guard
	lent := g != nil && g.node != "" && !g.begun
	return lent && (g.takesDeletions || h.cutOff())
}

// watches reports whether the start of a program of entries counts as a match.
func (a *agent) watches() bool { return a.armed || a.guarded() }

// reportDeletion signals the guard when a Node with a request is deleted.
func (a *agent) reportDeletion() {
	h := a.h
	if h.cutOff() {
		return
	}
	signals := a.armed && !h.has(AgentDead)
	g := h.k0s.guard
	deleted := h.node == nil && a.requestedNode != ""
	if signals && deleted && g != nil && g.takesDeletions && g.node == a.requestedNode {
		h.k0s.endPods()
	}
	if a.requestedNode = ""; requests(h.node) {
		a.requestedNode = h.node.UID
	}
}

// escalate signals the guard when a request has been open for too long.
func (a *agent) escalate() {
	h := a.h
	if !h.cutOff() && h.node != nil {
		a.suspended = h.node.Annotations[reclaim.AnnotationSuspended] == "true"
	}
	if !a.watches() || a.suspended || a.matched == "" && !requests(h.node) {
		a.openSince = time.Time{}
		return
	}
	if !a.openSince.IsZero() {
		return
	}
	since := time.Now()
	a.openSince = since
	h.during(controllerTimeout, func() {
		h.during(a.furtherDelay(), func() {
			if a.openSince.Equal(since) && h.k0s != nil && h.k0s.guard != nil {
				h.k0s.endPods()
			}
		})
	})
}

func (a *agent) furtherDelay() time.Duration {
	switch node := a.h.node; {
	case a.h.cutOff():
		return volumeCheckTimeout
	case requests(node) && node.Spec.Unschedulable && len(node.Status.VolumesInUse) > 0:
		return reclaim.VolumeTimeout
	}
	return 0
}

func (a *agent) install() {
	h := a.h
	a.updating = true
	shortest, longest := 15*time.Second, 25*time.Second
	if a.installed {
		shortest, longest = 3*time.Second, 6*time.Second
	}
	h.w.loop.After(h.w.between(shortest, longest, h.Name, "agent")+a.pull(), func() {
		a.updating = false
		if a.wanted() && h.k0s.connected() && !h.has(NoAgentImage) {
			h.update(a.arm)
		}
	})
}

func (a *agent) arm() {
	a.text = a.h.AgentConfig().Data[reclaim.ConfigKey]
	config, err := reclaim.Parse(reclaim.ConfigPath, []byte(a.text))
	if err != nil || config.Inert() {
		return
	}
	entries := slices.Concat(config.MatchCommands, config.MatchArgvSubstrings)
	for _, entry := range entries {
		if a.armed && a.h.Runs(entry) && !slices.Contains(a.entries, entry) {
			a.spared = append(a.spared, entry)
		}
	}
	a.installed, a.armed, a.entries, a.session = true, true, entries, a.h.session
	a.whileLocked = strings.Contains(a.text, reclaim.ConfigLendWhileLocked)
	a.h.Note("agent: armed")
	a.state = &reclaim.AgentState{State: reclaim.StateArmed, ConfigHash: config.Hash(), AlreadyRunning: slices.Clone(a.spared)}
	a.report(a.state)
	a.wake()
}

// report writes a state, and renews it as long as it is the agent's.
func (a *agent) report(state *reclaim.AgentState) {
	h := a.h
	if !a.armed || a.state != state {
		return
	}
	if h.Renews {
		state.RenewedAt = time.Now().UTC().Format(time.RFC3339)
		state.SlowRenewal = strings.HasPrefix(a.text, reclaim.ConfigHeader)
		h.during(state.Interval(), func() { a.report(state) })
	}
	a.write(state, state.RenewedAt)
}

// write stores a state, and retries until it is outdated.
func (a *agent) write(state *reclaim.AgentState, renewedAt string) {
	switch {
	case !a.armed || a.state != state || state.RenewedAt != renewedAt:
	case a.h.cutOff():
		a.h.during(20*time.Second, func() { a.write(state, renewedAt) })
	default:
		encoded, _ := json.Marshal(state) // strings alone
		a.annotate(map[string]string{reclaim.AnnotationAgentState: string(encoded)})
	}
}

// request requests the Node's removal until that is stored.
func (a *agent) request() {
	switch h := a.h; {
	case a.matched == "" || requests(h.node):
		a.matched = ""
	case a.standby: // the match stays open for the guard
	case h.cutOff():
		h.during(time.Second, a.request)
	default:
		h.Note("agent: requests the Node's removal")
		a.annotate(reclaim.Request{Reason: reclaim.ProcessMatch(a.matched), At: time.Now()}.Annotations())
		a.matched = ""
		h.requested()
	}
}

func (a *agent) annotate(annotations map[string]string) {
	a.h.w.editNode(a.h.nodeName, func(node *corev1.Node) { node.Annotations = labels.Merge(node.Annotations, annotations) })
}
