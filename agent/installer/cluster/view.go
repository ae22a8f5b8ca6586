package cluster

import "time"

// Presence records whether an object exists.
type Presence int

const (
	// Unknown means that the API server has not answered yet.
	Unknown Presence = iota
	// Absent means that the API server answered that the object does not exist.
	Absent
	// Present means that the object exists.
	Present
)

// Node is the last known state of the installer's Node.
type Node struct {
	Presence Presence
	// At is when this state was read.
	At time.Time
	// AbsentSince is the time of the first answer that the Node does not exist.
	AbsentSince time.Time
	UID         string
	Labels      map[string]string
	// MachineID is what its kubelet reports as /etc/machine-id.
	MachineID string
}

// DaemonSet is the last known state of the installer's DaemonSet.
type DaemonSet struct {
	Presence Presence
	At       time.Time
	UID      string
	// Generation changes with its spec, and not with its status.
	Generation int64
	// Deleting is true once it has a deletion timestamp.
	Deleting bool
	// NodeSelector of its pods.
	NodeSelector map[string]string
}

// Selects reports whether the DaemonSet's nodeSelector matches a Node with these labels.
func (d DaemonSet) Selects(labels map[string]string) bool {
	for key, value := range d.NodeSelector {
		if got, found := labels[key]; !found || got != value {
			return false
		}
	}
	return true
}

// ConfigMap is the last known state of the Node's ConfigMap.
type ConfigMap struct {
	Presence Presence
	At       time.Time
	// Text is the value of the key reclaim.toml. HasKey is true if there is such a key.
	Text   string
	HasKey bool
}

// View is the last known state of the three objects, each as of its own At.
type View struct {
	Node      Node
	DaemonSet DaemonSet
	ConfigMap ConfigMap
	// Fault is why the last Read was incomplete.
	Fault error
}
