package scheduledmachine

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/internal/times"
)

// dusk is the end of the schedule in these tests.
var dusk = time.Date(2026, 4, 20, 18, 0, 0, 0, time.UTC)

// shuttingDown returns a machine in its cluster some time after its schedule ended at dusk. Its
// child cluster is unreachable.
func shuttingDown(t *testing.T, later time.Duration) *scope {
	t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	sm.Namespace, sm.Name, sm.UID = "team-a", "ws-1", "sm-1"
	sm.Spec.ClusterName = "child"
	sm.Spec.GracefulShutdownTimeout, sm.Spec.NodeDrainTimeout = "5m", "10m"
	sm.Spec.BootstrapSpec.Kind, sm.Spec.InfrastructureSpec.Kind = "K0sWorkerConfig", "RemoteMachine"
	s := &scope{sm: sm, before: sm.DeepCopy(), now: dusk.Add(later), childErr: errors.New("it does not answer")}
	s.machine = capi.Machine(sm)
	s.machine.SetUID("m-1")
	require.NoError(t, unstructured.SetNestedField(s.machine.Object, "ws-1", "status", "nodeRef", "name"))
	s.cluster = capi.EmptyCluster()
	sm.Status.Shutdown = &v1beta1.ShutdownStatus{MachineUID: "m-1", StartedAt: times.Micro(dusk)}
	return s
}

func TestBeginShutdown(t *testing.T) {
	later := times.Micro(dusk.Add(time.Minute))
	for name, tt := range map[string]struct {
		change func(*v1beta1.ScheduledMachineStatus)
		want   v1beta1.ShutdownStatus
	}{
		"continues the recorded shutdown": {
			func(status *v1beta1.ScheduledMachineStatus) {
				status.Shutdown.DrainStartedAt = new(times.Micro(dusk.Add(time.Second)))
			},
			v1beta1.ShutdownStatus{MachineUID: "m-1", StartedAt: times.Micro(dusk), DrainStartedAt: new(times.Micro(dusk.Add(time.Second)))},
		},
		"starts a shutdown": {
			func(status *v1beta1.ScheduledMachineStatus) { status.Shutdown = nil },
			v1beta1.ShutdownStatus{MachineUID: "m-1", StartedAt: later},
		},
		"replaces the shutdown of an earlier Machine": {
			func(status *v1beta1.ScheduledMachineStatus) {
				status.Shutdown.MachineUID, status.Shutdown.CordonedNodeUID = "m-0", "n-0"
			},
			v1beta1.ShutdownStatus{MachineUID: "m-1", StartedAt: later},
		},
		"corrects a start time in the future": {
			func(status *v1beta1.ScheduledMachineStatus) {
				status.Shutdown.StartedAt = times.Micro(dusk.Add(time.Hour))
				status.Shutdown.DrainStartedAt = new(times.Micro(dusk.Add(2 * time.Hour)))
				status.Shutdown.DrainedAt = new(times.Micro(dusk.Add(3 * time.Hour)))
			},
			v1beta1.ShutdownStatus{MachineUID: "m-1", StartedAt: later, DrainStartedAt: &later, DrainedAt: &later},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := shuttingDown(t, time.Minute)
			tt.change(&s.sm.Status)
			s.beginShutdown()
			require.Equal(t, tt.want, *s.sm.Status.Shutdown)
		})
	}
}

func TestAwaitGrace(t *testing.T) {
	for name, tt := range map[string]struct {
		later  time.Duration
		change func(*scope)
		over   bool
		wake   time.Duration
	}{
		"runs":                  {2 * time.Minute, func(*scope) {}, false, 3 * time.Minute},
		"after the timeout":     {5 * time.Minute, func(*scope) {}, true, 0},
		"zero":                  {0, func(s *scope) { s.sm.Spec.GracefulShutdownTimeout = "0s" }, true, 0},
		"default":               {time.Minute, func(s *scope) { s.sm.Spec.GracefulShutdownTimeout = "" }, false, 4 * time.Minute},
		"without a Node":        {0, func(s *scope) { delete(s.machine.Object, "status") }, true, 0},
		"Cluster being deleted": {0, func(s *scope) { s.cluster.SetDeletionTimestamp(new(metav1.NewTime(dusk))) }, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := shuttingDown(t, tt.later)
			tt.change(s)
			result, err := (&Reconciler{}).awaitGrace(t.Context(), s)
			require.NoError(t, err)
			require.Equal(t, tt.over, result.message == "")
			require.Equal(t, tt.wake, max(result.until.Sub(s.now), 0))
			if !tt.over {
				require.Equal(t, v1beta1.ReasonGracePeriod, result.reason)
				require.Equal(t, "The drain of Node ws-1 begins at 18:05:00Z, after spec.gracefulShutdownTimeout", result.message)
			}
		})
	}
}

func TestDrain_EndsAtTimeoutWhileChildIsUnreachable(t *testing.T) {
	lost := func(at time.Time) func(*scope) {
		return func(s *scope) {
			s.sm.Spec.NodeDrainTimeout = "0s"
			s.sm.Status.Shutdown.DrainStartedAt = new(times.Micro(dusk))
			meta.SetStatusCondition(&s.sm.Status.Conditions, metav1.Condition{
				Type: v1beta1.ConditionChildClusterReachable, Status: metav1.ConditionFalse, LastTransitionTime: metav1.NewTime(at),
			})
		}
	}
	for name, tt := range map[string]struct {
		later  time.Duration
		change func(*scope)
		over   bool
		wake   time.Duration
	}{
		"the drain begins":  {time.Hour, func(*scope) {}, false, 10 * time.Minute},
		"after the timeout": {time.Hour, func(s *scope) { s.sm.Status.Shutdown.DrainStartedAt = new(times.Micro(dusk)) }, true, 0},
		"without a timeout, unreachable for a short time":          {time.Hour, lost(dusk.Add(55 * time.Minute)), false, 5 * time.Minute},
		"without a timeout, unreachable for longer than the limit": {time.Hour, lost(dusk.Add(50 * time.Minute)), true, 0},
		"without a Node": {0, func(s *scope) { delete(s.machine.Object, "status") }, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := shuttingDown(t, tt.later)
			tt.change(s)
			result, err := (&Reconciler{}).drain(t.Context(), s)
			require.NoError(t, err)
			require.Equal(t, tt.over, result.message == "")
			require.Equal(t, tt.wake, max(result.until.Sub(s.now), 0))
			if !tt.over {
				require.Equal(t, v1beta1.ReasonNotConnected, result.reason)
				require.Equal(t, "Node ws-1 cannot be drained: it does not answer", result.message)
				require.NotNil(t, s.sm.Status.Shutdown.DrainStartedAt)
			}
		})
	}
}

func TestAwaitBootstrapData_HasLimit(t *testing.T) {
	for name, tt := range map[string]struct {
		later time.Duration
		data  string
		over  bool
	}{
		"there":       {0, "ws-1", true},
		"not yet":     {9 * time.Minute, "", false},
		"never comes": {10 * time.Minute, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := shuttingDown(t, tt.later)
			require.NoError(t, unstructured.SetNestedField(s.machine.Object, tt.data, "spec", "bootstrap", "dataSecretName"))
			result, err := awaitBootstrapData(t.Context(), s)
			require.NoError(t, err)
			require.Equal(t, tt.over, result.message == "")
			if !tt.over {
				require.Equal(t, v1beta1.ReasonWaitingForBootstrap, result.reason)
				require.Contains(t, result.message, "Waiting for the bootstrap data of K0sWorkerConfig ws-1")
				require.Contains(t, result.message, "deleted at 18:10:00Z in any case")
				require.Equal(t, s.after(time.Minute), result.until)
			}
		})
	}
}

// sent is a recorder that stores the events.
type sent []string

func (r *sent) Eventf(_, _ runtime.Object, kind, reason, _, format string, args ...any) {
	*r = append(*r, kind+" "+reason+" "+fmt.Sprintf(format, args...))
}

func TestReportDrain_ReportsTimeoutOnce(t *testing.T) {
	const gone = "Warning DrainTimedOut The drain of Node ws-1 timed out, and its Machine is deleted with the remaining pods"
	for name, tt := range map[string]struct {
		drained metrics.Drain
		last    wait
		want    sent
	}{
		"with pods left":            {metrics.DrainTimedOut, wait{reason: v1beta1.ReasonDraining, message: "pods left: 2"}, sent{gone + ". Last seen: pods left: 2"}},
		"child cluster unreachable": {metrics.DrainTimedOut, wait{reason: v1beta1.ReasonNotConnected, message: "no answer"}, sent{gone + ". Last seen: no answer"}},
		"never checked":             {metrics.DrainTimedOut, wait{reason: v1beta1.ReasonGracePeriod, message: "grace"}, sent{gone}},
		"Machine already deleted":   {metrics.DrainTimedOut, wait{reason: v1beta1.ReasonMachineDeleting, message: "deleting"}, nil},
		"drained":                   {metrics.Drained, wait{reason: v1beta1.ReasonDraining, message: "pods left: 2"}, nil},
		"without a drain":           {"", wait{reason: v1beta1.ReasonGracePeriod}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := shuttingDown(t, time.Hour)
			s.set(v1beta1.ConditionShuttingDown, yes(tt.last.reason, tt.last.message))
			counted, err := metrics.New(prometheus.NewRegistry(), time.Now)
			require.NoError(t, err)
			var events sent
			(&Reconciler{Events: &events, Metrics: counted}).reportDrain(s, tt.drained)
			require.Equal(t, tt.want, events)
		})
	}
}

// A text of the child cluster that is too long would make the API server reject every update of the
// status.
func TestStatus_TruncatesMessage(t *testing.T) {
	s := shuttingDown(t, 0)
	s.waiting = wait{reason: v1beta1.ReasonDraining, message: "x" + strings.Repeat("é", 50_000)}
	s.show()
	for _, message := range []string{s.sm.Status.Message, s.condition(v1beta1.ConditionShuttingDown).message} {
		require.Len(t, message, messageLimit-1)
		require.NotContains(t, message, "\uFFFD")
	}
}
