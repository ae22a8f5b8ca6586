package sim_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/test/sim/replica"
)

// violated returns the stories of the rules that do not hold in a reclaim.
func violated(t *testing.T, o sim.Options) map[sim.Rule]string {
	t.Helper()
	found := map[sim.Rule]string{}
	sim.Run(t, o, func(_ *testing.T, w *sim.World) {
		w.Allow(sim.Rules()...)
		h := w.Add("ws-1")
		w.Pass(2 * time.Minute)
		h.Start(sim.Program)
		w.Pass(5 * time.Minute)
		for _, v := range w.Violations() {
			found[v.Rule] = v.Story
		}
	})
	return found
}

// planted runs the product, and one of its controllers with clients that a test has changed.
func planted(name string, change func(*replica.Environment)) func(replica.Environment) ([]setup.Controller, error) {
	return func(e replica.Environment) ([]setup.Controller, error) {
		controllers, err := replica.Product(e)
		if err != nil {
			return nil, err
		}
		e.Registry = prometheus.NewRegistry()
		change(&e)
		changed, err := replica.Product(e)
		for i := range controllers {
			if controllers[i].Name == name {
				controllers[i] = changed[i]
			}
		}
		return controllers, err
	}
}

// lateRecords stores the record of a removal only after it has returned.
type lateRecords struct{ client.Client }

func (c lateRecords) Status() client.SubResourceWriter { return lateStatus{c.Client.Status()} }

type lateStatus struct{ client.SubResourceWriter }

func (s lateStatus) Patch(ctx context.Context, object client.Object, patch client.Patch, opts ...client.SubResourcePatchOption) error {
	sm := object.(*v1alpha1.ScheduledMachine)
	if !sm.Status.Reclaim.Holds() || sm.Status.Reclaim.NodeDeletedAt != nil {
		return s.SubResourceWriter.Patch(ctx, object, patch, opts...)
	}
	late := sm.DeepCopy()
	go func() {
		<-time.After(50 * time.Millisecond)
		_ = s.SubResourceWriter.Patch(context.WithoutCancel(ctx), late, patch)
	}()
	return nil
}

func TestPlantedFault_NodeDeletedBeforeTheRecordIsStored(t *testing.T) {
	t.Parallel()
	var o sim.Options
	o.Build = planted("emergency", func(e *replica.Environment) { e.Client = lateRecords{e.Client} })
	require.Regexp(t, `(?s)owner: starts idea.*agent: requests.*5spot: removes Node.*VIOLATED`, violated(t, o)[sim.RuleRecord])
}

// lagging learns of a hold ten seconds late.
type lagging struct{ client.Client }

func (c lagging) Get(ctx context.Context, key types.NamespacedName, into client.Object, opts ...client.GetOption) error {
	err := c.Client.Get(ctx, key, into, opts...)
	sm, ok := into.(*v1alpha1.ScheduledMachine)
	if err == nil && ok && sm.Status.Reclaim.Holds() && time.Since(sm.Status.Reclaim.ObservedAt.Time) < 10*time.Second {
		sm.ResourceVersion, sm.Status.Reclaim, sm.Spec.Schedule.Enabled = "older", nil, new(true)
	}
	return err
}

func TestPlantedFault_HoldIgnoresStaleCache(t *testing.T) {
	t.Parallel()
	var o sim.Options
	o.Build = planted("scheduledmachine", func(e *replica.Environment) { e.Client = lagging{e.Client} })
	require.Empty(t, violated(t, o), "the API server is asked before a Machine is created")
	o.Build = planted("scheduledmachine", func(e *replica.Environment) {
		e.Client = lagging{e.Client}
		e.Live = e.Client
	})
	require.Contains(t, violated(t, o), sim.RuleHeldOut)
}

// forgetful loses the answer each time that it creates a Machine, and tries again under another
// name.
type forgetful struct{ client.Client }

func (c forgetful) Create(ctx context.Context, object client.Object, opts ...client.CreateOption) error {
	err := c.Client.Create(ctx, object, opts...)
	machine, ok := object.(*unstructured.Unstructured)
	if err != nil || !ok || machine.GetKind() != "Machine" {
		return err
	}
	again := machine.DeepCopy()
	again.SetResourceVersion("")
	again.SetName(machine.GetName() + "-2")
	return c.Client.Create(ctx, again, opts...)
}

func TestPlantedFault_MachineCreatedTwiceAfterLostResponse(t *testing.T) {
	t.Parallel()
	var o sim.Options
	o.Build = planted("scheduledmachine", func(e *replica.Environment) { e.Client = forgetful{e.Client} })
	require.Contains(t, violated(t, o), sim.RuleOneMachine)
}

func TestPlantedFault_NoEmergencyController(t *testing.T) {
	t.Parallel()
	var o sim.Options
	o.Build = func(e replica.Environment) ([]setup.Controller, error) {
		controllers, err := replica.Product(e)
		return slices.DeleteFunc(controllers, func(c setup.Controller) bool { return c.Name == "emergency" }), err
	}
	found := violated(t, o)
	require.Contains(t, found, sim.RuleNodeGone)
	require.Contains(t, found, sim.RuleOneEvent)
}
