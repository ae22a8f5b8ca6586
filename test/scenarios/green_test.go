package scenarios

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim"
)

const failing = "fivespot_failing_machines"

func webhookDown(text string) error { return apierrors.NewInternalError(errors.New(text)) }

// blocked returns the reason with which the alert counts the machine, or "".
func blocked(h *sim.Host) string { return metrics.MachineOf(&h.SM().Status).Blocked }

// failWith has a request fail, with another text each time.
func failWith(w *sim.World, request string, delay time.Duration, fail func(string) error) (stop func()) {
	attempt := 0
	return w.Intercept(func(r sim.Request) sim.Answer {
		if r.String() != request {
			return sim.Answer{}
		}
		attempt++
		return sim.Answer{Delay: delay, Refuse: fail(fmt.Sprint("failed calling webhook, port ", attempt))}
	})
}

func TestGreen_APIErrorThatPersistsIsReportedOnce(t *testing.T) {
	each(t, map[string]func(string) error{
		"create K0sWorkerConfig": webhookDown,
		"create RemoteMachine":   errors.New,
		"create Machine":         func(text string) error { return apierrors.NewTooManyRequests(text, 1) },
		"get Machine":            func(text string) error { return apierrors.NewServiceUnavailable(text) },
	}, func(t *testing.T, d hostFixture, request string, fail func(string) error) {
		d.add(specClosed).awaitCondition("ChildClusterReachable=True/Connected", "")
		stop := failWith(d.w, request, 0, fail)
		d.spec(specOpen)
		d.awaitCondition("Ready=False/Pending", "failed calling webhook")
		d.awaitCondition("Ready=False/APIError", "failed calling webhook")
		d.w.Pass(time.Second)
		before := d.SM()
		d.w.Pass(time.Hour)
		require.Equal(t, before, d.SM(), "the status is written once")
		require.Equal(t, 1.0, d.w.Metric(failing))
		require.Equal(t, v1beta1.ReasonAPIError, blocked(d.Host))
		d.requireEvents(1, v1beta1.ReasonAPIError)

		stop()
		stop = d.answer(request, sim.Answer{Refuse: fail("another cause")})
		d.w.Pass(2 * time.Minute)
		d.awaitCondition("Ready=False/APIError", "another cause")
		stop()
		d.AwaitLent(2 * time.Minute)
		d.awaitCondition("Ready=True/NodeReady", "")
		require.Zero(t, d.w.Metric(failing))
	})
}

// Most machines wait in the join queue between their attempts, and those reconciles succeed.
func TestGreen_FleetIsNotRewrittenWhileAWebhookFails(t *testing.T) {
	each(t, map[string]func(string) error{
		v1beta1.ReasonAPIError: webhookDown,
		v1beta1.ReasonRefused:  func(text string) error { return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New(text)) },
	}, func(t *testing.T, d hostFixture, reason string, fail func(string) error) {
		stop := failWith(d.w, "create RemoteMachine", 10*time.Second, fail)
		hosts := make([]*sim.Host, 20)
		for i := range hosts {
			hosts[i] = d.w.Add(fmt.Sprint("ws-", i))
		}
		d.w.Pass(15 * time.Minute)
		writes := 0
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.Subresource == "status" {
				writes++
			}
			return sim.Answer{}
		})
		d.w.Pass(20 * time.Minute)
		require.Zero(t, writes)
		for _, h := range hosts {
			require.Equal(t, reason, blocked(h), h.Name)
		}
		stop()
		for _, h := range hosts {
			h.AwaitLent(10 * time.Minute)
		}
	})
}

func TestGreen_ConflictsAndShortErrorsChangeNothing(t *testing.T) {
	type fault struct {
		err   error
		lasts time.Duration
	}
	eachLent(t, "", map[string]fault{
		"conflict":    {apierrors.NewConflict(schema.GroupResource{}, "ws-1", errors.New("modified")), 2 * time.Minute},
		"short error": {webhookDown("etcdserver: leader changed"), 20 * time.Second},
	}, func(t *testing.T, d hostFixture, f fault) {
		stop := d.answer("patch ScheduledMachine", sim.Answer{Refuse: f.err})
		before := d.SM().Status
		d.annotate(d.SM(), v1beta1.HoldAnnotation, `"outdated"`)
		d.w.Pass(f.lasts)
		require.Contains(t, d.SM().Annotations, v1beta1.HoldAnnotation, "its removal fails")
		stop()
		d.w.Pass(time.Minute)
		require.Equal(t, before, d.SM().Status)
		d.requireEvents(0, v1beta1.ReasonAPIError)
	})
}

func TestGreen_StatusThatCannotBeWrittenHasAnEventAndAnAlert(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		failWith(d.w, "patch ScheduledMachine/status", 0, webhookDown)
		d.spec(`"priority":1`)
		d.w.Pass(5 * time.Minute)
		require.Equal(t, 1.0, d.w.Metric(failing))
		d.requireEvents(1, v1beta1.ReasonAPIError)
	})
}

func TestGreen_ErrorOfTheChildClusterIsShownWithoutItsText(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.spec(specClosed)
		d.await("the Node is cordoned", func() bool { return d.Node().Spec.Unschedulable })
		d.answer("get Node", sim.Answer{Refuse: errors.New("dial tcp 10.0.0.1:22: connection refused")})
		d.spec(specOpen)
		d.awaitCondition("Ready=False/APIError", "the child cluster's API server does not answer")
		require.NotContains(t, d.SM().Status.Message, "refused")
	})
}

func TestGreen_NodeThatTakesNoPodsIsNotReady(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		for _, kind := range []corev1.NodeConditionType{corev1.NodeDiskPressure, corev1.NodeMemoryPressure, corev1.NodePIDPressure, corev1.NodeNetworkUnavailable} {
			d.SetPressure(kind, true)
			d.awaitCondition("Ready=False/"+string(kind), "takes no new pods")
			d.w.Pass(time.Hour)
			require.Equal(t, string(kind), blocked(d.Host))
			d.requireEvents(1, string(kind))
			d.SetPressure(kind, false)
			d.awaitCondition("Ready=True/NodeReady", "")
		}
		require.Equal(t, 1, d.Joins(), "a new Machine would not help")

		d.EditNode(func(n *corev1.Node) { n.Spec.Unschedulable = true })
		d.awaitCondition("Ready=False/NodeCordoned", "uncordon")
		require.Empty(t, blocked(d.Host), "an administrator wants it so")
	})
}

func TestGreen_NodeWithoutAnAgentIsNotReady(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Break(sim.NoAgentImage)
		d.add("").AwaitPhase(v1beta1.PhaseActive, time.Minute)
		d.w.Pass(2 * time.Minute)
		d.awaitCondition("Ready=False/AgentNotArmed", "no armed agent")
	})
}

func TestGreen_OrdinaryDaysRaiseNoAlert(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		healthy, off, late, leaves := w.Add("healthy", openAtNight), w.Add("off", openAtNight), w.Add("late", openAtNight), w.Add("leaves", openAtNight)
		off.PowerOff()
		late.Start(sim.Program)
		w.At(time.Now().Add(time.Hour), leaves.PowerOff)
		w.At(time.Now().Add(4*time.Hour), func() { late.Close(sim.Program) })
		w.At(time.Now().Add(6*time.Hour), func() { late.Start(sim.Program) })
		w.At(time.Now().Add(13*time.Hour), leaves.PowerOn)
		w.Always("no machine is blocked", 14*time.Hour, func() bool {
			return blocked(healthy)+blocked(off)+blocked(late)+blocked(leaves) == ""
		})
		for _, h := range []*sim.Host{healthy, off, late, leaves} {
			require.Empty(t, h.Events()[v1beta1.ReasonAPIError], h.Name)
			require.Equal(t, metav1.ConditionTrue, h.Condition(v1beta1.ConditionReady).Status, h.Name)
		}
		require.Equal(t, 1, late.Reclaims())
	})
}

func TestGreen_DeletedMachineNoLongerCountsAsFailing(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		failWith(d.w, "patch ScheduledMachine", 0, webhookDown) // so it gets no finalizer
		d.add("").w.Pass(2 * time.Minute)
		require.Equal(t, 1.0, d.w.Metric(failing))
		d.delete()
		d.w.Pass(time.Minute)
		require.Zero(t, d.w.Metric(failing))
	})
}
