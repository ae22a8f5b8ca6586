// Package agentconfig configures the reclaim agents of child clusters from spec.killIfCommands. For
// each machine that is in its cluster, it writes a ConfigMap with reclaim.toml and labels the Node,
// so that the agent is installed there. It removes both when killIfCommands is empty or the machine
// is removed.
//
// One reconcile covers one child cluster: it compares the desired state of all its
// ScheduledMachines with the objects in the cluster. So it also cleans up after a ScheduledMachine
// that was deleted while the controller was down. What counts is the Node, not the phase: the agent
// stays as long as the Node is in the cluster, so that the owner can reclaim the machine during a
// drain. A Machine that has lost its ScheduledMachine keeps its agent, too.
//
// During the removal of a machine, this package changes neither its ScheduledMachine nor its Node.
// The end of the removal enqueues the cluster.
//
// A Node has the taint reclaim.TaintAgentNotArmed unless its agent is armed with the current list
// or its own, and renews its state. Package scheduledmachine removes a machine whose Node keeps that
// taint.
//
// The Node of one of this controller's Machines is taken over from another controller, with its
// ConfigMap: that one was moved or lost, and the owner would otherwise have no agent.
//
// The rest is written by server-side apply with a field manager of its own, and is marked with
// reclaim.LabelProjectedBy. Objects without that mark, or with another controller's, are never
// removed. A label that an administrator has set is kept, and one with another value opts out of
// the agent. The Namespace gets the pod security level that the installer needs, unless it already
// has one. If that level does not admit the installer, the condition AgentReady reports it.
//
// The ConfigMap is written before the label, because an agent without configuration does nothing.
// The label is removed before the ConfigMap, because that uninstalls the agent. The ConfigMap is
// not secret: every pod of a Node may be able to read it.
package agentconfig
