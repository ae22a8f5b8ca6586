package manager

import (
	"context"
	"net/netip"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/childconfig"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/fleet"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/jointoken"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/orphan"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/controller/setup"
)

// Parts are what the reconcilers get from their process: from Run, or from a simulation.
type Parts struct {
	// Client reads from the informer cache, and Live from the API server. Consistent reads from that
	// cache when it has the ScheduledMachines that Client has written.
	Client           client.Client
	Live, Consistent client.Reader
	// Providers are the informers for schedule providers.
	Providers cache.Informers
	Children  *childcluster.Cache
	// Identity identifies the management cluster.
	Identity types.UID
	// Instance names the process in events.
	Instance string
	Duty     emergency.Duty
	Events   events.EventRecorder
	Metrics  *metrics.Metrics
	// SSH, Listens and ReadKey are the probes of package hostprobe.
	SSH, Listens func(ctx context.Context, address string) bool
	ReadKey      func(ctx context.Context, address, preferredType string) (hostprobe.Key, bool)
	// SendUDP sends the packets of Wake-on-LAN.
	SendUDP func(ctx context.Context, to netip.AddrPort, packet []byte) error
}

// Reconcilers are all reconcilers except the one that connects child clusters.
type Reconcilers struct {
	Emergencies *emergency.Reconciler
	Orphans     *orphan.Reconciler
	Fleets      *fleet.Reconciler
	Machines    *scheduledmachine.Reconciler
	Agents      *agentconfig.Reconciler
	Tokens      *jointoken.Reconciler
}

// Wire builds the reconcilers.
func Wire(p Parts, o Options) Reconcilers {
	latest := &latest{Reader: p.Live, consistent: p.Consistent}
	hosts := hostprobe.Hosts{Live: p.Live, Send: p.SendUDP, AssumeOffAfter: o.AssumeHostOffAfter, Limiter: &hostprobe.Limiter{}}
	if o.ProbeHosts {
		hosts.Probe, hosts.ReadKey, hosts.Kubelet = p.SSH, p.ReadKey, p.Listens
	}
	fleets := &fleet.Reconciler{Client: p.Client, Children: p.Children, Now: time.Now}
	return Reconcilers{
		Fleets: fleets,
		Emergencies: &emergency.Reconciler{
			Client: p.Client, Live: p.Live, Children: p.Children, Events: p.Events, Metrics: p.Metrics, Now: time.Now,
			Hosts: hosts, Duty: p.Duty, Instance: p.Instance, PodKillWait: o.PodKillWait, Suspended: o.SuspendEject,
		},
		Orphans: &orphan.Reconciler{
			Client: p.Client, Live: p.Live, Children: p.Children, Metrics: p.Metrics, Now: time.Now, Suspended: o.SuspendEject,
		},
		Machines: &scheduledmachine.Reconciler{
			Client: p.Client, Live: p.Live, Latest: latest, Children: p.Children, Events: p.Events, Metrics: p.Metrics, Now: time.Now,
			Hosts: hosts, Fleets: fleets, ReadChild: new(childconfig.Cache).Get,
			Joins: scheduledmachine.JoinQueue{Limit: o.MaxJoins}, Providers: scheduledmachine.Providers{Informers: p.Providers},
		},
		Agents: &agentconfig.Reconciler{
			Client: p.Client, Live: p.Live, Latest: latest, Children: p.Children, Events: p.Events,
			Management: p.Identity, Suspended: o.SuspendEject, Wrap: p.Metrics.Reconciler,
		},
		Tokens: &jointoken.Reconciler{Client: p.Client, Children: p.Children, Now: time.Now},
	}
}

// Controllers describes their controllers.
func (r Reconcilers) Controllers() []setup.Controller {
	return []setup.Controller{
		r.Emergencies.Controller(), r.Orphans.Controller(), r.Machines.Controller(), r.Fleets.Controller(), r.Agents.Controller(), r.Tokens.Controller(),
		r.Machines.AloneController(),
	}
}
