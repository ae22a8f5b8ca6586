package stubk0smotron

import (
	"cmp"
	"time"
)

// Options describe the behaviour of the hosts. With the zero value, hosts join and leave
// immediately and have no pods.
type Options struct {
	// HostStopTime is the time in which a host is stopped and cleaned up, after its kubelet has
	// ended. On a real host it depends on the number of pods whose containers still run.
	HostStopTime time.Duration
	// PodKillTime is the time in which the containers of a deleted pod end. The default is 2 s,
	// which is the minimum for containers that ignore SIGTERM.
	PodKillTime time.Duration
	// Host describes the host at an address. The default is Host{} for every address.
	Host func(address string) Host
}

// Host describes a workstation.
type Host struct {
	// Hostname is the name of the Node if the K0sWorkerConfig has useSystemHostname; otherwise the
	// Node has the name of the Machine. The default is the address.
	Hostname string
	// Pods are created on the Node when it has joined.
	Pods []Pods
	// Kubeconfig makes the host a real one, at the address and port of the RemoteMachine. All
	// commands run there over SSH. It returns the credential of the kubelet with that Node name.
	// All other fields except Hostname are ignored.
	Kubeconfig func(nodeName string) ([]byte, error)
}

// Pods are a number of equal pods on a Node.
type Pods struct {
	// Name is the prefix of the pods' names, and the name of their PodDisruptionBudget.
	Name   string
	Count  int
	Labels map[string]string
	// ForbidEviction creates a PodDisruptionBudget that allows no eviction of pods with these
	// Labels.
	ForbidEviction bool
}

// host returns the host at address, with defaults.
func (o Options) host(address string) Host {
	var h Host
	if o.Host != nil {
		h = o.Host(address)
	}
	h.Hostname = cmp.Or(h.Hostname, address)
	return h
}
