package v1alpha1

// AgentSeenAnnotation on a ScheduledMachine records that an agent has reported on one of its Nodes.
// The controller sets it. It ends the exception of AgentCheckAuto for clusters without the installer.
const AgentSeenAnnotation = "5spot.finos.org/agent-seen"

// Values of AgentSeenAnnotation.
const (
	// AgentSeenOnHost is for an agent that was installed by hand. It concerns this machine only.
	AgentSeenOnHost = "host"
	// AgentSeenInCluster is for an agent of the installer. It concerns all machines of the cluster.
	AgentSeenInCluster = "cluster"
)
