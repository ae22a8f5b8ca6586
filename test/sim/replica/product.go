package replica

import (
	"cmp"
	"time"

	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/controller/setup"
)

// Flags are the controller's options. Zero values are the defaults.
type Flags struct {
	SuspendEject, LateCordon bool
	AssumeHostOffAfter       time.Duration
	// NoProbes is --probe-hosts=false.
	NoProbes    bool
	MaxJoins    int
	PodKillWait time.Duration
}

// podKillWait is the default of --pod-kill-wait.
const podKillWait = 10 * time.Second

// maxJoins is the default of --max-joins.
const maxJoins = 4

// Product returns the product's controllers, as its manager builds them. The one that connects
// child clusters is simulated by Connect and Disconnect.
func Product(e Environment) ([]setup.Controller, error) {
	counted, err := metrics.New(e.Registry, e.Now)
	if err != nil {
		return nil, err
	}
	if e.Flags.NoProbes {
		e.Probe = nil
	}
	hosts := hostprobe.Hosts{Live: e.Live, Probe: e.Probe, Kubelet: e.Probe, AssumeOffAfter: e.Flags.AssumeHostOffAfter}
	removal := &emergency.Reconciler{
		Client: e.Client, Live: e.Live, Children: e.Children, Version: capi.V1Beta2,
		Events: e.Events, Now: e.Now, PodKillWait: cmp.Or(e.Flags.PodKillWait, podKillWait), Instance: "simulated", Metrics: counted, Hosts: hosts,
		Suspended: e.Flags.SuspendEject,
	}
	ordinary := &scheduledmachine.Reconciler{
		Client: e.Client, Live: e.Live, Children: e.Children, Version: capi.V1Beta2, Events: e.Events, Now: e.Now, Metrics: counted,
		Hosts: hosts, Joins: scheduledmachine.Joins{Limit: cmp.Or(e.Flags.MaxJoins, maxJoins)}, DrainRules: true, LateCordon: e.Flags.LateCordon,
	}
	agents := &agentconfig.Reconciler{
		Client: e.Client, Live: e.Live, Children: e.Children, Version: capi.V1Beta2,
		Management: "management", Events: e.Events, Wrap: counted.Reconciler,
	}
	return []setup.Controller{removal.Controller(), removal.NodesController(), ordinary.Controller(), agents.Controller()}, nil
}
