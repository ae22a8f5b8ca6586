package capi

import "k8s.io/apimachinery/pkg/runtime/schema"

// The API group of Machine and Cluster, and the version that Cluster API serves since 1.11.
const (
	Group   = "cluster.x-k8s.io"
	Version = "v1beta2"
)

// Labels and annotations of Cluster API.
const (
	// ClusterNameLabel is on every object that belongs to a Cluster.
	ClusterNameLabel = "cluster.x-k8s.io/cluster-name"
	// ExcludeDrainAnnotation on a Machine disables Cluster API's drain of the Node.
	ExcludeDrainAnnotation = "machine.cluster.x-k8s.io/exclude-node-draining"
	// ExcludeVolumeDetachAnnotation on a Machine disables Cluster API's wait for the Node's volumes.
	ExcludeVolumeDetachAnnotation = "machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach"

	// SkipRemediationAnnotation on a Machine excludes it from MachineHealthChecks, which would delete
	// the Machine of a workstation that is asleep.
	SkipRemediationAnnotation = "cluster.x-k8s.io/skip-remediation"

	// DeleteForMoveAnnotation is on objects that `clusterctl move` deletes. Their Machines and Nodes
	// continue to exist in another management cluster.
	DeleteForMoveAnnotation = "clusterctl.cluster.x-k8s.io/delete-for-move"

	pausedAnnotation       = "cluster.x-k8s.io/paused"
	preDrainHookPrefix     = "pre-drain.delete.hook.machine.cluster.x-k8s.io"
	preTerminateHookPrefix = "pre-terminate.delete.hook.machine.cluster.x-k8s.io"
)

// Kind returns a kind of Cluster API, such as Machine or ClusterList.
func Kind(kind string) schema.GroupVersionKind {
	return schema.GroupVersionKind{Group: Group, Version: Version, Kind: kind}
}
