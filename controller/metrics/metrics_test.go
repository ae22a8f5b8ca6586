package metrics_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

func newMetrics(t *testing.T, now func() time.Time) (*metrics.Metrics, *prometheus.Registry) {
	t.Helper()
	registry := prometheus.NewRegistry()
	m, err := metrics.New(registry, now)
	require.NoError(t, err)
	return m, registry
}

func expect(t *testing.T, registry *prometheus.Registry, metric, samples string) {
	t.Helper()
	var want strings.Builder
	for line := range strings.Lines(samples) {
		want.WriteString(strings.TrimSpace(line) + "\n")
	}
	require.NoError(t, testutil.GatherAndCompare(registry, strings.NewReader(want.String()), metric))
}

func TestSteps_ObservesEachStepOnce(t *testing.T) {
	m, registry := newMetrics(t, time.Now)
	at := func(d time.Duration) *metav1.MicroTime { return new(metav1.NewMicroTime(time.Unix(1000, 0).Add(d))) }
	before := &v1beta1.ScheduledMachineStatus{}
	after := &v1beta1.ScheduledMachineStatus{Reclaim: &v1beta1.ReclaimStatus{
		ID: "r-1", RequestedAt: *at(-2 * time.Second), ObservedAt: *at(0),
	}}
	m.Steps(before, after)
	before = after.DeepCopy()
	after.Reclaim.NodeDeletedAt = at(200 * time.Millisecond)
	m.Steps(before, after)
	m.Steps(after, after)
	steps := sums(t, registry, "fivespot_removal_step_seconds")
	require.InDelta(t, 0.2, steps["request/node_deleted"], 1e-9)
	delete(steps, "request/node_deleted")
	require.Len(t, steps, 9, "the series of every step and cause exist from the start")
	for labels, sum := range steps {
		require.Zero(t, sum, labels)
	}
	require.Equal(t, map[string]float64{"": 2}, sums(t, registry, "fivespot_reclaim_observed_seconds"))
	require.InDelta(t, 2.2, sums(t, registry, "fivespot_reclaim_duration_seconds")[""], 1e-9)
	expect(t, registry, "fivespot_requests_total", `
		# HELP fivespot_requests_total Removal requests of Nodes by outcome: accepted, ignored without spec.killIfCommands, or suspended by --suspend-eject.
		# TYPE fivespot_requests_total counter
		fivespot_requests_total{outcome="accepted"} 1
		fivespot_requests_total{outcome="ignored"} 0
		fivespot_requests_total{outcome="suspended"} 0
	`)
}

// sums returns the values of a counter or the sums of a histogram, by the values of their labels.
func sums(t *testing.T, registry *prometheus.Registry, name string) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)
	sums := map[string]float64{}
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		for _, metric := range family.GetMetric() {
			var labels []string
			for _, label := range metric.GetLabel() {
				labels = append(labels, label.GetValue())
			}
			sums[strings.Join(labels, "/")] += metric.GetHistogram().GetSampleSum() + metric.GetCounter().GetValue()
		}
	}
	return sums
}

func TestReturn_CountsTheEndOfAHoldOnce(t *testing.T) {
	m, registry := newMetrics(t, time.Now)
	held := &v1beta1.ReclaimStatus{ID: "r-1"}
	released := held.DeepCopy()
	released.ReleasedAt = new(metav1.NewMicroTime(time.Unix(1000, 0)))
	m.Return(nil, nil)
	m.Return(nil, held)
	m.Return(held, held)
	m.Return(held, released)
	m.Return(released, released)
	require.Equal(t, map[string]float64{"": 1}, sums(t, registry, "fivespot_returns_total"))
}

func TestReconciler_CountsErrorsByKind(t *testing.T) {
	resource := schema.GroupResource{Resource: "nodes"}
	for kind, err := range map[string]error{
		"conflict":   apierrors.NewConflict(resource, "ws-1", nil),
		"permission": apierrors.NewForbidden(resource, "ws-1", nil),
		"timeout":    errors.Join(errors.New("deleting pods"), context.DeadlineExceeded),
		"other":      errors.New("unknown error"),
	} {
		t.Run(kind, func(t *testing.T) {
			m, registry := newMetrics(t, time.Now)
			failing := m.Reconciler("emergency", reconcile.Func(func(context.Context, ctrl.Request) (ctrl.Result, error) { return ctrl.Result{}, err }))
			_, got := failing.Reconcile(t.Context(), ctrl.Request{})
			require.Equal(t, err, got)
			for labels, count := range sums(t, registry, "fivespot_errors_total") {
				require.Equal(t, labels == "emergency/"+kind, count > 0, labels)
			}
		})
	}
}

func TestStuck_ReportsLongReconcile(t *testing.T) {
	now := time.Unix(1000, 0)
	m, _ := newMetrics(t, func() time.Time { return now })
	reconciler := m.Reconciler("emergency", reconcile.Func(func(context.Context, ctrl.Request) (ctrl.Result, error) {
		now = now.Add(time.Minute)
		require.NoError(t, m.Stuck(time.Minute))
		now = now.Add(time.Second)
		require.ErrorContains(t, m.Stuck(time.Minute), "1m1s")
		return ctrl.Result{}, nil
	}))
	_, err := reconciler.Reconcile(t.Context(), ctrl.Request{})
	require.NoError(t, err)
	require.NoError(t, m.Stuck(0), "no reconcile is running")
}

func TestRegisterState_CountsAtScrape(t *testing.T) {
	registry := prometheus.NewRegistry()
	machines := []metrics.Machine{{Phase: v1beta1.PhaseActive}, {Phase: v1beta1.PhaseActive, Scheduled: true}, {}}
	require.NoError(t, metrics.RegisterState(registry, metrics.Sources{
		Machines: func() []metrics.Machine { return machines },
		Children: func() (int, int) { return 3, 1 },
		Leader:   func() bool { return true },
	}))
	expect(t, registry, "fivespot_child_clusters", `
		# HELP fivespot_child_clusters Child clusters of ScheduledMachines by state: connected or lost.
		# TYPE fivespot_child_clusters gauge
		fivespot_child_clusters{state="connected"} 3
		fivespot_child_clusters{state="lost"} 1
	`)
	machines[2] = metrics.MachineOf(&v1beta1.ScheduledMachineStatus{Conditions: []metav1.Condition{
		{Type: v1beta1.ConditionHostNotClean, Reason: v1beta1.ReasonKubeletRuns},
		{Type: v1beta1.ConditionSpotScheduleResolved, Status: metav1.ConditionFalse},
		{Type: v1beta1.ConditionSharedOutage, Status: metav1.ConditionTrue},
		{Type: v1beta1.ConditionWakeFailed, Status: metav1.ConditionTrue},
	}})
	expect(t, registry, "fivespot_wake_failed_machines", `
		# HELP fivespot_wake_failed_machines Machines whose host does not answer after Wake-on-LAN packets.
		# TYPE fivespot_wake_failed_machines gauge
		fivespot_wake_failed_machines 1
	`)
	expect(t, registry, "fivespot_shared_outage_machines", `
		# HELP fivespot_shared_outage_machines Machines that are affected by a shared outage.
		# TYPE fivespot_shared_outage_machines gauge
		fivespot_shared_outage_machines 1
	`)
	expect(t, registry, "fivespot_unresolved_schedules", `
		# HELP fivespot_unresolved_schedules ScheduledMachines whose schedule provider cannot be resolved.
		# TYPE fivespot_unresolved_schedules gauge
		fivespot_unresolved_schedules 1
	`)
	expect(t, registry, "fivespot_hosts_not_clean", `
		# HELP fivespot_hosts_not_clean Hosts that may still run the cluster's software after their removal, by reason.
		# TYPE fivespot_hosts_not_clean gauge
		fivespot_hosts_not_clean{reason="HostCleansUp"} 0
		fivespot_hosts_not_clean{reason="HostSilent"} 0
		fivespot_hosts_not_clean{reason="KubeletRuns"} 1
	`)
	machines = machines[1:]
	expect(t, registry, "fivespot_scheduledmachines", `
		# HELP fivespot_scheduledmachines ScheduledMachines by phase, and by whether their schedule is open.
		# TYPE fivespot_scheduledmachines gauge
		fivespot_scheduledmachines{phase="Active",scheduled="false"} 0
		fivespot_scheduledmachines{phase="Active",scheduled="true"} 1
		fivespot_scheduledmachines{phase="Disabled",scheduled="false"} 0
		fivespot_scheduledmachines{phase="Disabled",scheduled="true"} 0
		fivespot_scheduledmachines{phase="EmergencyRemove",scheduled="false"} 0
		fivespot_scheduledmachines{phase="EmergencyRemove",scheduled="true"} 0
		fivespot_scheduledmachines{phase="Error",scheduled="false"} 0
		fivespot_scheduledmachines{phase="Error",scheduled="true"} 0
		fivespot_scheduledmachines{phase="Inactive",scheduled="false"} 0
		fivespot_scheduledmachines{phase="Inactive",scheduled="true"} 0
		fivespot_scheduledmachines{phase="Pending",scheduled="false"} 1
		fivespot_scheduledmachines{phase="Pending",scheduled="true"} 0
		fivespot_scheduledmachines{phase="ShuttingDown",scheduled="false"} 0
		fivespot_scheduledmachines{phase="ShuttingDown",scheduled="true"} 0
		fivespot_scheduledmachines{phase="Terminated",scheduled="false"} 0
		fivespot_scheduledmachines{phase="Terminated",scheduled="true"} 0
	`)
}

func TestRegisterState_CountsBlockedMachinesByReason(t *testing.T) {
	var machines []metrics.Machine
	for _, reason := range []string{v1beta1.ReasonDiskPressure, v1beta1.ReasonRefused, "OfALaterVersion", v1beta1.ReasonHostRefuses, v1beta1.ReasonPending} {
		machines = append(machines, metrics.MachineOf(&v1beta1.ScheduledMachineStatus{Conditions: []metav1.Condition{
			{Type: v1beta1.ConditionReady, Status: metav1.ConditionFalse, Reason: reason},
		}}))
	}
	registry := prometheus.NewRegistry()
	require.NoError(t, metrics.RegisterState(registry, metrics.Sources{
		Machines: func() []metrics.Machine { return machines }, Children: func() (int, int) { return 1, 0 }, Leader: func() bool { return true },
	}))
	families, err := registry.Gather()
	require.NoError(t, err)
	counts := map[string]float64{}
	for _, family := range families {
		for _, series := range family.GetMetric() {
			if count := series.GetGauge().GetValue(); family.GetName() == "fivespot_blocked_machines" && count > 0 {
				counts[series.GetLabel()[0].GetValue()] = count
			}
		}
	}
	require.Equal(t, map[string]float64{"DiskPressure": 1, "Refused": 1, "Other": 1}, counts)
}

func TestWatchErrorHandler_CountsADeniedWatchFromZero(t *testing.T) {
	m, registry := newMetrics(t, time.Now)
	handle := m.WatchErrorHandler()
	reflector := toolscache.NewReflector(&toolscache.ListWatch{}, &v1beta1.ScheduledMachine{}, nil, 0)
	handle(t.Context(), reflector, fmt.Errorf("failed to list: %w", apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))))
	expect(t, registry, "fivespot_errors_total", `
		# HELP fivespot_errors_total Reconcile errors by controller and kind. Failed watches of the management cluster have the controller informers.
		# TYPE fivespot_errors_total counter
		fivespot_errors_total{controller="informers",kind="conflict"} 0
		fivespot_errors_total{controller="informers",kind="invalid"} 0
		fivespot_errors_total{controller="informers",kind="other"} 0
		fivespot_errors_total{controller="informers",kind="permission"} 1
		fivespot_errors_total{controller="informers",kind="timeout"} 0
		fivespot_errors_total{controller="informers",kind="unreachable"} 0`)
}
