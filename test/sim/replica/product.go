package replica

import (
	"time"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"

	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// Flags are the controller's options. Zero values are the defaults.
type Flags struct {
	SuspendEject, LateCordon bool
	AssumeHostOffAfter       time.Duration
}

// The defaults of --pod-kill-wait and --max-joins.
const podKillWait, maxJoins = 10 * time.Second, 4

// Plant puts a fault into the reconcilers before they start.
type Plant func(*emergency.Reconciler, *scheduledmachine.Reconciler)

// product returns the product's controllers, as its manager builds them. The one that connects
// child clusters is simulated by Connect and Disconnect.
func (r *Replica) product() []setup.Controller {
	counted, err := metrics.New(r.Registry, time.Now)
	utilruntime.Must(err)
	live := apiserver.NewClient(r.Management, r.Transport(r, r.Management))
	cached := cachedClient{live, r.management.Reader}
	hosts := hostprobe.Hosts{Live: live, Probe: r.Probe, Kubelet: r.Probe, AssumeOffAfter: r.Flags.AssumeHostOffAfter}
	removal := &emergency.Reconciler{
		Client: cached, Live: live, Children: r.children.Cache, Version: capi.V1Beta2,
		Events: r.Events, Now: time.Now, PodKillWait: podKillWait, Instance: "simulated", Metrics: counted, Hosts: hosts,
		Suspended: r.Flags.SuspendEject,
	}
	ordinary := &scheduledmachine.Reconciler{
		Client: cached, Live: live, Children: r.children.Cache, Version: capi.V1Beta2, Events: r.Events, Now: time.Now, Metrics: counted,
		Hosts: hosts, Joins: scheduledmachine.Joins{Limit: maxJoins}, DrainRules: true, LateCordon: r.Flags.LateCordon,
	}
	agents := &agentconfig.Reconciler{
		Client: cached, Live: live, Children: r.children.Cache, Version: capi.V1Beta2,
		Management: "management", Suspended: r.Flags.SuspendEject, Events: r.Events, Wrap: counted.Reconciler,
	}
	if r.Plant != nil {
		r.Plant(removal, ordinary)
	}
	return []setup.Controller{removal.Controller(), removal.NodesController(), ordinary.Controller(), agents.Controller()}
}
