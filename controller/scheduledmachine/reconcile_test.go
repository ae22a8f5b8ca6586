package scheduledmachine

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/childconfig"
	"5spot.finos.org/node-reclaim/controller/fleet"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/internal/times"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// fixture is a ScheduledMachine that is lent from 19:00 to 7:00 on weekdays in Zurich, and a fake
// of its API server.
type fixture struct {
	t          *testing.T
	now        time.Time
	management *apiserver.Client
	child      *apiserver.Client
	// up reports whether the host answers over SSH.
	up         bool
	reconciler *Reconciler
	recorder   *events.FakeRecorder
	writes     []string
	name       client.ObjectKey
}

// monday is 20:00 in Zurich, when the schedule is open.
var monday = time.Date(2026, 4, 20, 18, 0, 0, 0, time.UTC)

func newFixture(t *testing.T, changes ...func(*v1beta1.ScheduledMachine)) *fixture {
	t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	sm.Namespace, sm.Name, sm.UID, sm.Finalizers = "team-a", "ws-1", "sm-1", []string{v1beta1.Finalizer}
	sm.Spec.ClusterName, sm.Spec.KillIfCommands = "child", []string{"idea"}
	sm.Spec.HostIsolation = v1beta1.HostIsolationNone // test/scenarios covers what the other levels need
	sm.Spec.Schedule = v1beta1.Schedule{DaysOfWeek: []string{"mon-fri"}, HoursOfDay: []string{"19-6"}, Timezone: "Europe/Zurich"}
	sm.Spec.BootstrapSpec = v1beta1.ObjectTemplate{
		APIVersion: "bootstrap.cluster.x-k8s.io/v1beta1", Kind: "K0sWorkerConfig", Spec: runtime.RawExtension{Raw: []byte(`{"version":"v1"}`)},
	}
	sm.Spec.InfrastructureSpec = v1beta1.ObjectTemplate{
		APIVersion: "infrastructure.cluster.x-k8s.io/v1beta1", Kind: "RemoteMachine", Spec: runtime.RawExtension{Raw: []byte(`{"address":"10.0.0.1"}`)},
	}
	for _, change := range changes {
		change(sm)
	}
	cluster := capi.EmptyCluster()
	cluster.SetNamespace("team-a")
	cluster.SetName("child")
	d := &fixture{t: t, now: monday, management: apiserver.With(sm, cluster), recorder: events.NewFakeRecorder(100), name: client.ObjectKeyFromObject(sm)}
	counted, err := metrics.New(prometheus.NewRegistry(), time.Now)
	require.NoError(t, err)
	children := childcluster.NewFake()
	d.child, d.up = apiserver.With(), true
	children.Connect(childcluster.Key(sm), d.child, d.child)
	d.reconciler = &Reconciler{
		Client: d.management.Writes(func(write string, run func() error) error {
			d.writes = append(d.writes, write)
			return run()
		}),
		Live: d.management, Fleets: &fleet.Reconciler{}, Children: children.Cache, Metrics: counted, Events: d.recorder, Now: func() time.Time { return d.now },
		ReadChild: childconfig.Read, // with a cache, a busy machine would look like a slow child cluster
		Hosts: hostprobe.Hosts{Live: d.management, Probe: func(_ context.Context, address string) bool {
			require.Equal(t, "10.0.0.1:22", address)
			return d.up
		}},
	}
	return d
}

func (d *fixture) reconcile() ctrl.Result {
	d.t.Helper()
	result, err := d.reconciler.Reconcile(d.t.Context(), d.stored())
	require.NoError(d.t, err)
	return result
}

func (d *fixture) stored() *v1beta1.ScheduledMachine {
	d.t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(d.t, d.management.Get(d.t.Context(), d.name, sm))
	return sm
}

func (d *fixture) machine() *unstructured.Unstructured {
	d.t.Helper()
	machine, err := capi.GetMachine(d.t.Context(), d.management, d.name)
	require.NoError(d.t, err)
	return machine
}

func TestReconcile_CreatesMachineInSchedule(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	require.NotNil(t, d.machine())
	require.Equal(t, v1beta1.PhasePending, d.stored().Status.Phase)
	d.reconcile()
	writes := len(d.writes)
	d.reconcile()
	require.Len(t, d.writes, writes, "a second reconcile writes nothing: %v", d.writes)
}

func TestReconcile_CreatesNothingOutsideSchedule(t *testing.T) {
	for name, change := range map[string]func(*v1beta1.ScheduledMachine){
		"at noon":     func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"9-12"} },
		"disabled":    func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Enabled = new(false) },
		"kill switch": func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillSwitch = true },
		"no Cluster":  func(sm *v1beta1.ScheduledMachine) { sm.Spec.ClusterName = "gone" },
		"held":        reclaimed(monday.Add(-time.Hour), new(monday.Add(time.Hour))),
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t, change)
			d.reconcile()
			require.Nil(t, d.machine())
		})
	}
}

// A second writer of the status would cause a conflict in each step of a removal.
func TestReconcile_WritesNothingDuringRemoval(t *testing.T) {
	for name, change := range map[string]func(*v1beta1.ScheduledMachine){
		"reclaim":     func(sm *v1beta1.ScheduledMachine) { sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "x"} },
		"kill switch": func(sm *v1beta1.ScheduledMachine) { sm.Status.Termination = &v1beta1.Removal{MachineUID: "m"} },
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t, change)
			require.Zero(t, d.reconcile())
			require.Empty(t, d.writes)
		})
	}
}

// reclaimed adds a completed reclaim to the status.
func reclaimed(at time.Time, returns *time.Time) func(*v1beta1.ScheduledMachine) {
	return func(sm *v1beta1.ScheduledMachine) {
		gone := times.Micro(at)
		sm.Status.Reclaim = &v1beta1.ReclaimStatus{ID: "r-1", Reason: "process-match: idea", ObservedAt: gone, MachineGoneAt: &gone}
		if returns != nil {
			sm.Status.Reclaim.ReturnsAt = new(metav1.NewTime(*returns))
		}
	}
}

func TestHold_EndsAfterReturnAfter(t *testing.T) {
	d := newFixture(t, reclaimed(monday, new(monday.Add(12*time.Hour))))
	result := d.reconcile()
	require.Positive(t, result.RequeueAfter)
	status := d.stored().Status
	require.Equal(t, v1beta1.PhaseDisabled, status.Phase)
	require.Equal(t, "Reclaimed: idea was started on the host. Rejoins on Tuesday at 19:00 CEST if idea is not running", status.Message)
	require.Nil(t, d.machine())

	d.now = monday.Add(12 * time.Hour)
	d.reconcile()
	status = d.stored().Status
	require.False(t, status.Reclaim.Holds())
	require.Nil(t, status.Reclaim.ReturnsAt)
	require.Nil(t, d.machine(), "the schedule is closed on Tuesday at 8:00")
	d.now = monday.Add(24 * time.Hour)
	d.reconcile()
	require.NotNil(t, d.machine())
	require.Contains(t, recorded(d.recorder), "Normal ReclaimReleased The machine follows its schedule again, reclaim r-1 is over")
}

func recorded(recorder *events.FakeRecorder) []string {
	var all []string
	for {
		select {
		case event := <-recorder.Events:
			all = append(all, event)
		default:
			return all
		}
	}
}

func TestHold_WaitsForRelease(t *testing.T) {
	d := newFixture(t, reclaimed(monday, nil), func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.Hold })
	d.now = monday.Add(28 * 24 * time.Hour)
	d.reconcile()
	require.Contains(t, d.stored().Status.Message, "kubectl -n team-a annotate --overwrite sm ws-1 5spot.finos.org/release=r-1")
	require.Nil(t, d.machine())
	for _, id := range []string{"r-0", "r-1"} {
		sm := d.stored()
		sm.Annotations = map[string]string{v1beta1.ReleaseAnnotation: id}
		require.NoError(t, d.management.Update(t.Context(), sm))
		d.reconcile()
		require.Equal(t, id == "r-1", !d.stored().Status.Reclaim.Holds(), id)
	}
	d.reconcile()
	require.NotNil(t, d.machine())
}

func TestHold_ReturnsAfterChangeOfAfterReclaim(t *testing.T) {
	d := newFixture(t, reclaimed(monday, nil))
	d.reconcile()
	require.Equal(t, monday.Add(12*time.Hour), d.stored().Status.Reclaim.ReturnsAt.UTC())
	d.now = monday.Add(12 * time.Hour)
	d.reconcile()
	require.False(t, d.stored().Status.Reclaim.Holds())
}

func TestHold_DisablesScheduleOnce(t *testing.T) {
	d := newFixture(t, reclaimed(monday, nil), func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.DisableSchedule })
	stale := d.stored()
	d.reconcile()
	require.False(t, *d.stored().Spec.Schedule.Enabled)
	require.NotNil(t, d.stored().Status.Reclaim.ScheduleDisabledAt)
	require.Contains(t, d.stored().Status.Message, `patch sm ws-1 --type=merge -p '{"spec":{"schedule":{"enabled":true}}}'`)

	sm := d.stored()
	sm.Spec.Schedule.Enabled = new(true)
	require.NoError(t, d.management.Update(t.Context(), sm))
	_, err := d.reconciler.Reconcile(t.Context(), stale)
	require.NoError(t, err)
	require.True(t, *d.stored().Spec.Schedule.Enabled)
	d.reconcile()
	require.False(t, d.stored().Status.Reclaim.Holds())
}

func TestReconcile_ChildOutageWritesOneStatus(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.reconcile()
	children := childcluster.Fake{Cache: d.reconciler.Children}
	d.writes = nil
	for range 30 {
		children.Lose(childcluster.Key(d.stored()), errors.New("the API server does not answer"))
		d.now = d.now.Add(2 * time.Second)
		d.reconcile()
	}
	require.Len(t, d.writes, 1)
}

func TestReconcile_StaleCacheDoesNotDelayShutdown(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) { sm.Spec.GracefulShutdownTimeout = "0s" })
	d.reconcile()
	d.join()
	stale, sm := d.stored(), d.stored()
	sm.Status.Conditions = append(sm.Status.Conditions, metav1.Condition{Type: v1beta1.ConditionAgentReady, Status: metav1.ConditionTrue})
	require.NoError(t, d.management.Status().Update(t.Context(), sm))

	d.now = monday.Add(12 * time.Hour)
	_, err := d.reconciler.Reconcile(t.Context(), stale)
	require.NoError(t, err)
	require.NotNil(t, d.stored().Status.Shutdown)
	require.Nil(t, d.machine())
	require.True(t, d.node().Spec.Unschedulable)
}
