package installer

import (
	"fmt"
	"time"

	"5spot.finos.org/node-reclaim/agent/installer/cluster"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

const (
	// absenceDelay is the time between two answers that the Node does not exist, before the agent
	// is uninstalled. While a control plane is restored from a backup, a Node may be missing
	// briefly.
	absenceDelay = 5 * time.Second
	// guardedAbsenceDelay replaces it on a host with a guard, whose clean-up uninstalls the agent
	// sooner. Until then pods run, and only the agent can have them ended if an outage begins.
	guardedAbsenceDelay = time.Minute
	// maxAge is the age from which the last known state of an object is not used any more.
	maxAge = 60 * time.Second
)

// Answer is what to do with the agent on this host.
type Answer string

const (
	// Keep means that the agent belongs on this host. What is missing is installed.
	Keep Answer = "keep"
	// Uninstall means that the agent has to be removed.
	Uninstall Answer = "uninstall"
	// Wait means that too little is known to change the host.
	Wait Answer = "wait"
	// HandsOff means that the agent on this host belongs to another Node or machine. The host is
	// not changed, and an event is created.
	HandsOff Answer = "hands off"
)

// Verdict is an Answer and its reason.
type Verdict struct {
	Answer Answer
	Why    string
	// Again is the time until the next decision, if that can end the wait.
	Again time.Duration
}

// Facts is everything that the Verdict depends on.
type Facts struct {
	Now       time.Time
	Node      cluster.Node
	DaemonSet cluster.DaemonSet
	// MachineID is the host's.
	MachineID string
	// Record of the installed agent; nil if there is none.
	Record *Record
	// Guarded reports whether the host has a guard.
	Guarded bool
}

// Decide returns what to do with the agent. A Node other than the recorded one cannot cause its
// removal. If it has the label, it takes the agent over, because the machine has joined again after
// it had left its cluster without a clean-up.
func Decide(f Facts) Verdict {
	node := f.Node
	switch {
	case !f.known(node.Presence, node.At):
		return Verdict{Answer: Wait, Why: "the Node's state is unknown"}
	case node.Presence == cluster.Absent && f.Guarded && node.At.Sub(node.AbsentSince) < guardedAbsenceDelay:
		return Verdict{Answer: Wait, Why: "there is no such Node; the host's clean-up uninstalls the agent"}
	case node.Presence == cluster.Absent && node.At.Sub(node.AbsentSince) < absenceDelay:
		return Verdict{Answer: Wait, Why: "there is no such Node; checking again before uninstalling the agent",
			Again: absenceDelay - node.At.Sub(node.AbsentSince)}
	case node.Presence == cluster.Absent:
		return Verdict{Answer: Uninstall, Why: "there is no such Node"}
	}
	if mismatch := f.mismatch(); mismatch != "" {
		return Verdict{Answer: HandsOff, Why: mismatch}
	}
	v := f.wanted()
	if v.Answer == Uninstall && f.replaced() {
		return Verdict{Answer: HandsOff, Why: fmt.Sprintf("the agent was installed for a Node with UID %s, but the current Node has UID %s (%s): "+
			"run `sudo /usr/local/bin/5spot-reclaim-agent uninstall` on this host, or restore spec.killIfCommands and the DaemonSet to keep the agent", f.Record.NodeUID, node.UID, v.Why)}
	}
	return v
}

// wanted returns what the Node's label and the DaemonSet require.
func (f Facts) wanted() Verdict {
	label, set := f.Node.Labels[reclaim.LabelAgent], f.DaemonSet
	switch {
	case label != reclaim.LabelAgentEnabled:
		return Verdict{Answer: Uninstall, Why: fmt.Sprintf("the Node's label %s is %q, not %q", reclaim.LabelAgent, label, reclaim.LabelAgentEnabled)}
	case !f.known(set.Presence, set.At):
		return Verdict{Answer: Wait, Why: "the DaemonSet's state is unknown"}
	case set.Presence == cluster.Absent:
		return Verdict{Answer: Uninstall, Why: "the DaemonSet named by DAEMONSET_NAME does not exist in the pod's namespace"}
	case set.Deleting:
		return Verdict{Answer: Uninstall, Why: "the DaemonSet is being deleted"}
	case !set.Selects(f.Node.Labels):
		return Verdict{Answer: Uninstall, Why: "the DaemonSet does not select this Node any more"}
	}
	return Verdict{Answer: Keep}
}

func (f Facts) known(s cluster.Presence, at time.Time) bool {
	return s != cluster.Unknown && f.Now.Sub(at) < maxAge
}

// uninitialized is the content of /etc/machine-id in an image until its first boot.
const uninitialized = "uninitialized"

// mismatch returns why Node, host and record do not belong to the same machine, or an empty string.
func (f Facts) mismatch() string {
	switch {
	case f.MachineID == "" || f.MachineID == uninitialized:
		return "this host has no unique /etc/machine-id: run `sudo systemd-machine-id-setup` on it and restart the kubelet"
	case f.Node.MachineID != f.MachineID:
		return fmt.Sprintf("the Node has machine id %q and this host has %q: if this persists, restart the kubelet, "+
			"and check that no other host uses this Node name", f.Node.MachineID, f.MachineID)
	case f.Record != nil && f.Record.MachineID != f.MachineID:
		return fmt.Sprintf("%s was written on a host with machine id %q and this one has %q (a copied disk?): "+
			"run `sudo /usr/local/bin/5spot-reclaim-agent uninstall` on this host", RecordPath, f.Record.MachineID, f.MachineID)
	}
	return ""
}

// replaced reports whether the agent was installed for another Node.
func (f Facts) replaced() bool { return f.Record != nil && f.Record.NodeUID != f.Node.UID }
