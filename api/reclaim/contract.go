// Package reclaim is the contract between the agent and the controller: the keys, the format of a
// request, and the configuration file that the agent and the shell tool read.
package reclaim

import "time"

// Keys on a Node of the child cluster.
const (
	// AnnotationRequested makes a reclaim request if its value is exactly "true".
	AnnotationRequested = "5spot.finos.org/reclaim-requested"
	// AnnotationReason is the cause, for example "process-match: java". The node can write any
	// text, so it must not be trusted.
	AnnotationReason = "5spot.finos.org/reclaim-reason"
	// AnnotationRequestedAt is the time of the match, RFC 3339 in UTC.
	AnnotationRequestedAt = "5spot.finos.org/reclaim-requested-at"
	// AnnotationAgentState is the agent's AgentState as JSON.
	AnnotationAgentState = "5spot.finos.org/reclaim-agent-state"
	// AnnotationSuspended is "true" while the controller runs with --suspend-eject. The host then does
	// not remove the cluster itself after a request.
	AnnotationSuspended = "5spot.finos.org/reclaim-suspended"
	// LabelAgent selects the Nodes on which the agent is installed, if its value is
	// LabelAgentEnabled.
	LabelAgent = "5spot.finos.org/reclaim-agent"
	// LabelAgentEnabled is the value of LabelAgent.
	LabelAgentEnabled = "enabled"
	// LabelProjectedBy identifies the controller that has set LabelAgent on a Node or written a
	// ConfigMap. It is a label of the ConfigMap and an annotation of the Node. Its value stands for
	// one management cluster and one of its child clusters. The controller changes objects with
	// another value only for a Node of one of its own Machines.
	LabelProjectedBy = "5spot.finos.org/projected-by"
	// TaintAgentNotArmed is the key of a NoSchedule taint. The Node of a machine with killIfCommands
	// has it unless its agent is armed with the current list.
	TaintAgentNotArmed = "5spot.finos.org/agent-not-armed"
)

// PodSecurityLabel and PodSecurityLevel are required on Namespace. Otherwise the agent's installer
// is not admitted, because it accesses systemd on the host.
const (
	PodSecurityLabel = "pod-security.kubernetes.io/enforce"
	PodSecurityLevel = "privileged"
)

// Locations of a node's configuration.
const (
	// Namespace of the ConfigMaps, on the child cluster.
	Namespace = "5spot-system"
	// ConfigKey is the key in the ConfigMap.
	ConfigKey = "reclaim.toml"
	// ConfigPath is the file on the host.
	ConfigPath = "/etc/5spot/reclaim.toml"
	// KeepPath is a file that the owner creates on the host. While it exists, the machine does not
	// join a cluster.
	KeepPath = "/etc/5spot/keep"
)

// ConfigMapName returns the name of a node's ConfigMap in Namespace.
func ConfigMapName(nodeName string) string { return "reclaim-agent-" + nodeName }

// States of the agent.
const (
	// StateInert means that there is nothing to match.
	StateInert = "inert"
	// StateArmed means that a match makes a request.
	StateArmed = "armed"
	// StateRequesting means that there was a match, and the request is not stored yet.
	StateRequesting = "requesting"
	// StateRequested means that the Node carries a request.
	StateRequested = "requested"
	// StateStandby means that this machine has no Node, or that other processes are hidden.
	StateStandby = "standby"
)

// An armed agent changes AgentState.RenewedAt every RenewInterval. After RenewTimeout without a
// change, it counts as not armed. With a list from the controller it uses SlowRenewInterval, at
// which the kubelet writes an unchanged Node, because each write reaches every watcher of Nodes.
const (
	RenewInterval     = 50 * time.Second
	RenewTimeout      = 2 * time.Minute
	SlowRenewInterval = 5 * time.Minute
)

// AgentState is the state that the agent writes on its Node.
type AgentState struct {
	// State is one of the constants above.
	State string `json:"state"`
	// Mode is the detection mode and its reason: "proc-connector" or "poll (no ACK within 1s)".
	Mode string `json:"mode,omitempty"`
	// ConfigHash is Config.Hash of the configuration in force.
	ConfigHash string `json:"configHash,omitempty"`
	// Version of the agent.
	Version string `json:"version,omitempty"`
	// AlreadyRunning has entries that were added while the agent was armed, and that a running
	// program matches. They count from the next start of such a program. See ShortEntries.
	AlreadyRunning []string `json:"alreadyRunning,omitempty"`
	// RenewedAt is the time of an armed agent's last report, RFC 3339 in UTC. Only its change
	// counts, because the host's clock may be wrong. A state without it does not expire.
	RenewedAt string `json:"renewedAt,omitempty"`
	// SlowRenewal reports whether RenewedAt changes every SlowRenewInterval.
	SlowRenewal bool `json:"slowRenewal,omitempty"`
	// OwnList reports whether the configuration in force lacks ConfigHeader, so that it is maintained
	// on the host and does not follow spec.killIfCommands.
	OwnList bool `json:"ownList,omitempty"`
}

// ConfigHeader is the beginning of every reclaim.toml that the controller writes.
const ConfigHeader = "# spec.killIfCommands of ScheduledMachine "
