package replica

import (
	"time"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/manager"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// Flags are the controller's options. Zero values are the defaults.
type Flags struct {
	SuspendEject       bool
	AssumeHostOffAfter time.Duration
}

// Plant puts a fault into the reconcilers before they start.
type Plant func(*emergency.Reconciler, *scheduledmachine.Reconciler)

// product returns the product's controllers. The one that connects child clusters is simulated by
// Connect and Disconnect.
func (r *Replica) product() []setup.Controller {
	counted, err := metrics.New(r.Registry, time.Now)
	utilruntime.Must(err)
	live := apiserver.NewClient(r.Management, r.Transport(r, r.Management))
	options := manager.Defaults()
	options.SuspendEject, options.AssumeHostOffAfter = r.Flags.SuspendEject, r.Flags.AssumeHostOffAfter
	r.written = &written{Reader: r.management, versions: map[client.ObjectKey]string{}, changed: make(chan struct{})}
	reconcilers := manager.Wire(manager.Parts{
		Client: cachedClient{r.written.record(live), r.management}, Live: live, Consistent: r.written, Providers: &r.providers,
		Children: r.children.Cache, Identity: "management", Instance: "simulated",
		Events: r.Events, Metrics: counted, SSH: r.Probe, ReadKey: r.ReadKey, Listens: r.Probe, SendUDP: r.Send,
	}, options)
	if r.Plant != nil {
		r.Plant(reconcilers.Emergencies, reconcilers.Machines)
	}
	return reconcilers.Controllers()
}
