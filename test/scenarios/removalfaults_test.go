package scenarios

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/test/sim"
)

var (
	webhookFails = sim.Answer{Refuse: apierrors.NewInternalError(errors.New("failed calling webhook"))}
	// policyDenies has the status code of a ValidatingAdmissionPolicy.
	policyDenies = sim.Answer{Refuse: apierrors.NewInvalid(schema.GroupKind{}, "text of the tenant", nil)}
)

func TestRemoval_ReportsRequestsThatKeepFailing(t *testing.T) {
	type fault struct {
		request string
		answer  sim.Answer
		cause   string
	}
	eachLent(t, "", map[string]fault{
		"Machine":       {"delete Machine", webhookFails, "failed calling webhook"},
		"Machine hangs": {"delete Machine", sim.Answer{Delay: time.Hour}, "deadline exceeded"},
		"Event":         {"create Event", webhookFails, "failed calling webhook"},
		"Node":          {"delete Node", policyDenies, "rejected the request: Unprocessable Entity"},
		"Pod":           {"list Pod", policyDenies, "rejected the request: Unprocessable Entity"},
	}, func(t *testing.T, d hostFixture, f fault) {
		d.w.Allow(sim.RuleOneEvent, sim.RuleNodeGone)
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":true}}`) // keeps the removal under way
		repair := d.answer(f.request, f.answer)
		d.Start(sim.Program)
		d.w.Pass(25 * time.Second)
		require.Equal(t, v1beta1.ReasonEmergencyRemove, d.Condition("Ready").Reason)
		d.w.Pass(time.Minute)
		d.awaitCondition("Ready=False/APIError", f.cause)
		require.True(t, d.SM().HoldIsCopied())
		require.EqualValues(t, 1, d.w.Metric("fivespot_failing_machines"))
		d.requireEvents(1, v1beta1.ReasonAPIError)

		repair()
		d.awaitCondition("Ready=False/EmergencyRemove", "its owner needs it")
		d.w.Pass(time.Second)
		require.Zero(t, d.w.Metric("fivespot_failing_machines"))
	})
}

func TestRemoval_CopiesTheHoldAfterAnOutage(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleOneEvent)
		d.answer("delete Machine", webhookFails)
		repair := d.answer("patch ScheduledMachine", webhookFails)
		d.Start(sim.Program)
		d.w.Pass(10 * time.Second)
		require.False(t, d.SM().HoldIsCopied())
		repair()
		d.await("the hold is copied", func() bool { return d.SM().HoldIsCopied() })
	})
}

func TestRemoval_CompletesIfAPolicyDeniesItsEvent(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleOneEvent)
		d.answer("create Event", policyDenies)
		d.reclaim()
	})
}

func TestJobPod_IsMarkedAfterATransientError(t *testing.T) {
	eachLent(t, "", map[string]error{
		"etcd":     apierrors.NewInternalError(errors.New("etcdserver: leader changed")),
		"overload": apierrors.NewTooManyRequests("try again later", 0),
		"network":  errors.New("connection reset by peer"),
	}, func(t *testing.T, d hostFixture, err error) {
		pod := d.runJobPod("writer", claimedDisk)
		repair := d.answer("patch Pod/status", sim.Answer{Refuse: err})
		d.Start(sim.Program)
		d.w.Pass(time.Second)
		repair()
		d.await("the pod has failed", func() bool { return pod().Status.Phase == corev1.PodFailed })
		require.Equal(t, drain.Reclaimed, disruptionOf(pod()))
	})
}

func TestOwnCleanUp_DoesNotWaitForPodsThatCannotBeDeleted(t *testing.T) {
	const commands = `"infrastructureSpec":{"spec":{"customCleanUpCommands":["k0s stop","k0s reset"]}}`
	answers := map[string]sim.Answer{"hangs": {Delay: time.Minute}, "fails": webhookFails}
	for _, version := range []string{"v1.34.1+k0s.0", "v1.37.0+k0s.0"} {
		for _, request := range []string{"list Pod", "delete Pod"} {
			t.Run(version+" "+request, func(t *testing.T) {
				eachLent(t, commands+`,"bootstrapSpec":{"spec":{"version":"`+version+`"}}`, answers, func(_ *testing.T, d hostFixture, answer sim.Answer) {
					d.w.Allow(sim.RuleNodeGone, sim.RuleOneEvent)
					d.answer(request, answer)
					d.request()
					d.w.Await("the clean-up has killed the pods", 10*time.Second, func() bool { return d.machineDeleted() && d.Containers() == 0 })
				})
			})
		}
	}
}

func TestRemoval_RestartsItsDeadlineAfterAPause(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":true}}`)
		d.annotate(d.Machine(), "pre-terminate.delete.hook.machine.cluster.x-k8s.io/backup", `""`)
		d.Start(sim.Program)
		d.w.Pass(5 * time.Minute)
		d.awaitCondition("ShuttingDown=True/Paused", "")
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":false}}`)
		d.awaitCondition("ShuttingDown=True/DeletionHook", "")
		require.WithinDuration(t, time.Now(), d.Condition("ShuttingDown").LastTransitionTime.Time, time.Minute)
	})
}

func TestRemoval_RetriesForcedDeletes(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.pauseCluster(true)
		repair := d.answer("delete Pod", webhookFails)
		d.request()
		d.w.Pass(20 * time.Second)
		d.requireEvents(1, v1beta1.ReasonEmergencyReclaim)
		repair()
		d.w.Await("the pods are gone", 3*time.Second, func() bool { return len(d.Pods()) == 0 })
	})
}
