package sim_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childconfig"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/protection"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/test/sim/replica"
)

// violated returns the stories of the rules that do not hold in a reclaim.
func violated(t *testing.T, plant replica.Plant) map[sim.Rule]string {
	t.Helper()
	found := map[sim.Rule]string{}
	sim.Run(t, sim.Options{Plant: plant}, func(_ *testing.T, w *sim.World) {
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

// lateRecords stores the record of a removal only after it has returned.
func lateRecords(ctx context.Context, c client.Client, _ string, object client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	sm := object.(*v1beta1.ScheduledMachine).DeepCopy()
	if !sm.Status.Reclaim.Holds() || sm.Status.Reclaim.NodeDeletedAt != nil {
		return c.Status().Patch(ctx, object, patch)
	}
	time.AfterFunc(50*time.Millisecond, func() { _ = c.Status().Patch(context.WithoutCancel(ctx), sm, patch) })
	return nil
}

func TestPlantedFault_NodeDeletedBeforeTheRecordIsStored(t *testing.T) {
	found := violated(t, func(r *emergency.Reconciler, _ *scheduledmachine.Reconciler) {
		r.Client = interceptor.NewClient(r.Client.(client.WithWatch), interceptor.Funcs{SubResourcePatch: lateRecords})
	})
	require.Regexp(t, `(?s)owner: starts idea.*agent: requests.*5spot: removes Node.*VIOLATED`, found[sim.RuleRecord])
}

// lagging learns of a hold ten seconds late.
type lagging struct{ client.Client }

func (c lagging) Get(ctx context.Context, key types.NamespacedName, into client.Object, opts ...client.GetOption) error {
	err := c.Client.Get(ctx, key, into, opts...)
	sm, ok := into.(*v1beta1.ScheduledMachine)
	if err == nil && ok && sm.Status.Reclaim.Holds() && time.Since(sm.Status.Reclaim.ObservedAt.Time) < 10*time.Second {
		sm.ResourceVersion, sm.Status.Reclaim, sm.Spec.Schedule.Enabled = "older", nil, new(true)
		delete(sm.Annotations, v1beta1.HoldAnnotation)
	}
	return err
}

func TestPlantedFault_HoldIgnoresStaleCache(t *testing.T) {
	found := violated(t, func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) { r.Latest = lagging{r.Client} })
	require.Empty(t, found, "the API server is asked before a Machine is created")
	found = violated(t, func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) {
		r.Latest, r.Live = lagging{r.Client}, lagging{r.Client}
	})
	require.Regexp(t, `(?s)held=true.*5spot: creates Machine.*VIOLATED`, found[sim.RuleHeldOut])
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
	found := violated(t, func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) { r.Client = forgetful{r.Client} })
	require.Regexp(t, `(?s)5spot: creates Machine.*ws-1-2 is the second one`, found[sim.RuleOneMachine])
}

func TestPlantedFault_RequestIsNotHandled(t *testing.T) {
	found := violated(t, func(r *emergency.Reconciler, _ *scheduledmachine.Reconciler) { r.Suspended = true })
	require.Contains(t, found, sim.RuleNodeGone)
	require.Contains(t, found, sim.RuleOneEvent)
}

func TestPlantedFault_StatusIsNoLongerWritten(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		w.Allow(sim.RuleGreen)
		h := w.Add("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"20-6"} })
		h.AwaitPhase(v1beta1.PhaseInactive, time.Minute)
		w.Intercept(func(sim.Request) sim.Answer { return sim.Answer{Refuse: errors.New("connection refused")} })
		w.Pass(70 * time.Minute)
		require.Len(t, w.Violations(), 1)
		require.Equal(t, sim.RuleGreen, w.Violations()[0].Rule)
	})
}

func TestPlantedFault_ProbesHaveNoLimit(t *testing.T) {
	edit := func(plant replica.Plant) (found []sim.Violation) {
		sim.Run(t, sim.Options{Plant: plant}, func(_ *testing.T, w *sim.World) {
			w.Allow(sim.RuleFewProbes)
			h := w.Add("ws-1")
			h.PowerOff()
			for i := range 20 {
				h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Priority = new(int32(i)) })
				w.Pass(2 * time.Second)
			}
			found = w.Violations()
		})
		return found
	}
	require.Empty(t, edit(nil))
	found := edit(func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) { r.Hosts.Limiter = nil })
	require.NotEmpty(t, found)
	require.Equal(t, sim.RuleFewProbes, found[0].Rule)
}

func TestPlantedFault_MessageHasTheTime(t *testing.T) {
	found := violated(t, func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) {
		r.ReadChild = func(context.Context, childconfig.Query) childconfig.Reading {
			return childconfig.Reading{
				Protection:  protection.Child{Router: k0smotron.RouterRunsNetwork},
				SettingsErr: fmt.Errorf("no answer at %s", time.Now().Format(time.TimeOnly)),
			}
		}
	})
	require.Contains(t, found, sim.RuleSteadyStatus)
}

func TestPlantedFault_PodsOutliveTheDrain(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		w.Allow(sim.RuleHours)
		w.Lent("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"19"} })
		w.Intercept(func(sim.Request) sim.Answer { return sim.Answer{Refuse: errors.New("connection refused")} })
		w.Await("a rule is violated", 2*time.Hour, func() bool { return len(w.Violations()) > 0 })
		require.Equal(t, sim.RuleHours, w.Violations()[0].Rule)
		require.WithinDuration(t, sim.Monday().Add(71*time.Minute), time.Now(), time.Second)
	})
}
