package sim

import (
	"cmp"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
	"5spot.finos.org/node-reclaim/test/sim/loop"
	"5spot.finos.org/node-reclaim/test/sim/replica"
)

// The one team and its child cluster. Cluster API and k0smotron ignore the objects of others.
const (
	Namespace   = "team-a"
	ClusterName = "lab"
)

// Options are what a run depends on. The same options give the same run.
type Options struct {
	Seed uint64
	// Start is the time at which the world begins. The default is Monday().
	Start time.Time
	// Flags are those of the controller.
	Flags Flags
	// Faults adds the random faults of a bad month.
	Faults bool
	// NoFailureMessage simulates a k0smotron without that deprecated field of the RemoteMachine.
	NoFailureMessage bool
	// K0smotron210 simulates that release in place of 2.3.5. It renews no join token, and reports no stderr.
	K0smotron210 bool
	// Trace is the machine of which the story has every request and log line.
	Trace string
	// Plant is optional.
	Plant replica.Plant
	// Observer is optional.
	Observer Observer
}

// Observer follows a long run in which all machines have one schedule.
type Observer interface {
	// ClosedFor returns how long ago the schedule ended, or 0 while it is open.
	ClosedFor(at time.Time) time.Duration
	// Changing is called before a host, its Node or its ScheduledMachine changes.
	Changing(h *Host)
	// Still reports whether the controller's polls of a host can be skipped until it changes, or
	// until Host.Resume is called.
	Still(h *Host) bool
}

// Monday returns 2026-04-20 19:00 UTC.
func Monday() time.Time { return time.Date(2026, 4, 20, 19, 0, 0, 0, time.UTC) }

// World is a management cluster with the controller, a child cluster, and hosts.
type World struct {
	// Management and Child are an administrator's clients. Their calls take no time and see no faults.
	Management, Child client.Client

	t                 *testing.T
	options           Options
	loop              *loop.Loop
	management, child *apiserver.Server
	// byNode has the host that was set up last for a Node's name.
	byName, byAddress, byNode map[string]*Host

	capi      *clusterAPI
	k0smotron *k0smotron
	scheduler *scheduler
	faults    *faults
	leader    *replica.Replica
	// replicas has the leader and those that led before; one that was frozen may not know yet.
	replicas []*replica.Replica

	events     map[string][]*eventsv1.Event
	story      story
	allowed    []Rule
	violations []Violation
}

// Kinds of the simulated objects.
func machineKind() schema.GroupKind { return capi.Kind("Machine").GroupKind() }
func clusterKind() schema.GroupKind { return capi.Kind("Cluster").GroupKind() }
func remoteMachineKind() schema.GroupKind {
	return schema.GroupKind{Group: "infrastructure.cluster.x-k8s.io", Kind: "RemoteMachine"}
}
func workerConfigKind() schema.GroupKind {
	return schema.GroupKind{Group: "bootstrap.cluster.x-k8s.io", Kind: "K0sWorkerConfig"}
}
func scheduledMachineKind() schema.GroupKind {
	return schema.GroupKind{Group: v1beta1.GroupVersion.Group, Kind: "ScheduledMachine"}
}
func nodeKind() schema.GroupKind      { return schema.GroupKind{Kind: "Node"} }
func podKind() schema.GroupKind       { return schema.GroupKind{Kind: "Pod"} }
func configMapKind() schema.GroupKind { return schema.GroupKind{Kind: "ConfigMap"} }

func managed(name string) types.NamespacedName {
	return types.NamespacedName{Namespace: Namespace, Name: name}
}

func newWorld(t *testing.T, o Options) *World {
	synctest.Sleep(time.Until(cmp.Or(o.Start, Monday())))
	w := &World{
		t: t, options: o, loop: loop.New(), events: map[string][]*eventsv1.Event{},
		byName: map[string]*Host{}, byAddress: map[string]*Host{}, byNode: map[string]*Host{},
	}
	w.story.verbose = os.Getenv("SIM_TRACE") != ""
	scheme := apiserver.NewScheme()
	w.management = apiserver.New(scheme, w.managementChanged)
	w.child = apiserver.New(scheme, w.childChanged)
	w.Management, w.Child = apiserver.NewClient(w.management, apiserver.Direct()), apiserver.NewClient(w.child, apiserver.Direct())
	w.capi, w.k0smotron, w.scheduler, w.faults = newClusterAPI(w), newK0smotron(w), newScheduler(w), &faults{w: w, lags: map[string]time.Duration{}}
	cluster := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{}}}
	cluster.SetGroupVersionKind(capi.Kind("Cluster"))
	cluster.SetNamespace(Namespace)
	cluster.SetName(ClusterName)
	require.NoError(t, w.Management.Create(t.Context(), cluster))
	require.NoError(t, w.Child.Create(t.Context(), &corev1.Namespace{Name: "kube-system"}))
	for _, object := range append(PodSecurity(), Installer(), KubeRouter()) {
		require.NoError(t, w.Child.Create(t.Context(), object))
	}
	if o.Faults {
		w.faults.plan()
	}
	w.lead()
	return w
}

func (w *World) managementChanged(change apiserver.Change) {
	if event, ok := change.New.(*eventsv1.Event); ok && change.Old == nil {
		w.eventStored(event)
		return
	}
	for _, r := range w.replicas {
		r.ManagementChanged(change)
	}
	name := change.Object().GetName()
	w.record(name, change)
	if change.Object().GetNamespace() != Namespace {
		return
	}
	switch change.Kind {
	case clusterKind():
		w.capi.clusterChanged()
	case machineKind():
		w.byName[name].progressed()
		w.machineChanged(change)
		w.capi.machineChanged(change)
	case workerConfigKind():
		w.capi.wake(name)
	case remoteMachineKind():
		w.capi.wake(name)
		w.k0smotron.changed(change)
	case scheduledMachineKind():
		h := w.byName[name]
		h.update(func() { h.scheduledMachineChanged(change) })
	}
}

func (w *World) childChanged(change apiserver.Change) {
	name := change.Object().GetName()
	if pod, ok := change.Object().(*corev1.Pod); ok {
		w.record(pod.Spec.NodeName, change)
		if pod.Namespace != reclaim.Namespace { // the installer is no workload
			w.scheduler.podChanged(change)
		}
		return
	}
	for _, r := range w.replicas {
		r.ChildChanged(change)
	}
	switch change.Kind {
	case nodeKind():
		w.record(name, change)
		w.capi.nodeChanged(change)
		h := w.byNode[name]
		h.update(func() { h.nodeChanged(change) })
		w.scheduler.wake(name)
	case configMapKind():
		name = strings.TrimPrefix(name, reclaim.ConfigMapName(""))
		w.record(name, change)
		if h := w.byNode[name]; h != nil {
			h.update(h.agent.wake)
		}
	}
}

// read returns a shared object of Cluster API or k0smotron, or nil.
func (w *World) read(kind schema.GroupKind, name string) *unstructured.Unstructured {
	object, _ := w.management.Tables.Get(kind, managed(name)).(*unstructured.Unstructured)
	return object
}
