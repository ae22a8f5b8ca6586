package sim

import (
	"fmt"
	"runtime/debug"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Run runs a scenario in a new World whose controller has just started. time.Now is virtual in it.
func Run(t *testing.T, o Options, scenario func(*testing.T, *World)) {
	t.Helper()
	debug.SetGCPercent(800) // a run makes gigabytes of short-lived copies, and keeps little
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, o)
		defer w.end()
		scenario(t, w)
	})
}

func (w *World) end() {
	for _, v := range w.violations {
		if !slices.Contains(w.allowed, v.Rule) {
			w.Allow(v.Rule) // the first case is enough
			w.t.Errorf("seed %d, %s violates the rule %q:\n%s", w.options.Seed, v.Machine, v.Rule, v.Story)
			w.story.printed = true
		}
	}
	if w.t.Failed() && !w.story.printed || w.story.verbose {
		w.t.Logf("what happened until %s:\n%s", clock(time.Now()), w.Story(""))
	}
	w.StopController()
	w.Pass(time.Minute) // whatever the process still does ends
}

// Pass lets time pass.
func (w *World) Pass(d time.Duration) { w.loop.Run(time.Now().Add(d)) }

// Await lets time pass until a condition holds, and returns how long that took. It fails the test
// after limit. The condition is checked after every step of the world.
func (w *World) Await(what string, limit time.Duration, holds func() bool) time.Duration {
	w.t.Helper()
	start := time.Now()
	if !w.loop.RunUntil(start.Add(limit), holds) {
		w.t.Fatalf("not within %s after %s: %s", limit, clock(start), what)
	}
	return time.Since(start)
}

// Always lets time pass, and fails the test at the first step after which a condition is false.
func (w *World) Always(what string, d time.Duration, holds func() bool) {
	w.t.Helper()
	start := time.Now()
	if w.loop.RunUntil(start.Add(d), func() bool { return !holds() }) {
		w.t.Fatalf("no longer true after %s of %s: %s", time.Since(start), d, what)
	}
}

// At plans an event. The event must not let time pass.
func (w *World) At(due time.Time, event func()) { w.loop.At(due, event) }

// Edit changes a ScheduledMachine.
type Edit = func(*v1beta1.ScheduledMachine)

// NewScheduledMachine returns a ScheduledMachine with the CRD's defaults, for the host of that name.
// Its schedule is always open, and Program takes it out.
func NewScheduledMachine(name string, edits ...Edit) *v1beta1.ScheduledMachine {
	sm := &v1beta1.ScheduledMachine{
		Namespace: Namespace, Name: name,
		Spec: v1beta1.ScheduledMachineSpec{
			ClusterName: ClusterName,
			Schedule:    v1beta1.Schedule{DaysOfWeek: []string{"mon-sun"}, HoursOfDay: []string{"0-23"}, Timezone: "UTC", Enabled: new(true)},
			BootstrapSpec: v1beta1.ObjectTemplate{
				APIVersion: "bootstrap.cluster.x-k8s.io/v1beta1", Kind: "K0sWorkerConfig",
				Spec: runtime.RawExtension{Raw: []byte(`{"version":"v1.37.0+k0s.0"}`)},
			},
			InfrastructureSpec:      v1beta1.ObjectTemplate{APIVersion: "infrastructure.cluster.x-k8s.io/v1beta1", Kind: "RemoteMachine"},
			Priority:                new(int32(50)),
			GracefulShutdownTimeout: "5m",
			NodeDrainTimeout:        "5m",
			KillIfCommands:          []string{Program},
			AfterReclaim:            v1beta1.Return,
		},
	}
	Address(name)(sm)
	for _, edit := range edits {
		edit(sm)
	}
	return sm
}

// Address sets the address of the host in a ScheduledMachine.
func Address(address string) Edit {
	return func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.InfrastructureSpec.Spec.Raw = fmt.Appendf(nil, `{"address":%q,"port":22,"user":"root","sshKeyRef":{"name":"ssh"}}`, address)
	}
}

// Add adds a host that is on, and its ScheduledMachine. No time passes.
func (w *World) Add(name string, edits ...Edit) *Host {
	w.t.Helper()
	h := w.Host(name)
	require.NoError(w.t, w.Management.Create(w.t.Context(), NewScheduledMachine(name, edits...)))
	return h
}

// Lent is Add and Host.AwaitLent.
func (w *World) Lent(name string, edits ...Edit) *Host {
	w.t.Helper()
	h := w.Add(name, edits...)
	h.AwaitLent(5 * time.Minute)
	return h
}

// AwaitLent waits until the machine is Active, its pods run, and its agent is armed if it can have
// one. Then it gives the controller five seconds to come to rest.
func (h *Host) AwaitLent(limit time.Duration) {
	h.w.t.Helper()
	h.w.Await(h.Name+" is lent", limit, func() bool {
		return h.Phase() == v1beta1.PhaseActive && h.Schedulable() && h.Containers() >= h.Capacity &&
			(h.Armed() || len(h.scheduled.Spec.KillIfCommands) == 0 || h.has(NoAgentImage) || h.has(AgentDead))
	})
	h.w.Pass(5 * time.Second)
}

// AwaitPhase waits for a phase of the host's ScheduledMachine.
func (h *Host) AwaitPhase(phase v1beta1.Phase, limit time.Duration) {
	h.w.t.Helper()
	h.w.Await(h.Name+" is in phase "+string(phase), limit, func() bool { return h.Phase() == phase })
}

// Edit changes the host's ScheduledMachine, its status too.
func (h *Host) Edit(edit Edit) {
	h.w.t.Helper()
	require.NotNil(h.w.t, h.scheduled, "the ScheduledMachine is gone")
	h.Note("administrator: edits the ScheduledMachine")
	h.w.management.Mutate(scheduledMachineKind(), managed(h.Name), func(o client.Object) { edit(o.(*v1beta1.ScheduledMachine)) })
}

// EditNode changes the host's Node, its status too.
func (h *Host) EditNode(edit func(*corev1.Node)) {
	h.w.t.Helper()
	require.NotNil(h.w.t, h.node, "the Node is gone")
	h.w.editNode(h.node.Name, edit)
}

func (w *World) editNode(name string, edit func(*corev1.Node)) {
	w.child.Mutate(nodeKind(), types.NamespacedName{Name: name}, func(o client.Object) { edit(o.(*corev1.Node)) })
}
