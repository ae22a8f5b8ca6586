package integration

import (
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// startReplica starts a controller with leader election, and waits until it has the metrics.
func startReplica(t *testing.T, metrics ...string) *process.Process {
	t.Helper()
	address, health := process.FreeAddress(), process.FreeAddress()
	p := startController(t, account, "--leader-elect", "--metrics-address="+address, "--health-address="+health)
	require.NoError(t, p.AwaitReady("http://"+health+"/readyz"))
	require.NoError(t, p.AwaitReady("http://"+health+"/healthz"))
	for _, line := range metrics {
		require.Eventually(t, func() bool { return strings.Contains(process.Get("http://"+address+"/metrics"), "\n"+line+"\n") }, waitTimeout, poll, line)
	}
	return p
}

func TestStandby_RemovesMachineWhileLeaderIsDead(t *testing.T) {
	controlplane.Require(t)
	l := shared
	leader := startReplica(t, "fivespot_leader 1")
	sm := testenv.ScheduledMachine("leader-1", "127.0.6.1", "java")
	active(t, l, sm)
	standby := startReplica(t, `fivespot_child_clusters{state="connected"} 1`, "fivespot_leader 0")
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: controllerNamespace, Name: "5spot-controller"}}

	leader.End(syscall.SIGKILL)
	require.NoError(t, l.Admin.Patch(t.Context(), lease, mergePatch(`{"spec":{"leaseDurationSeconds":3600}}`)))
	require.NoError(t, annotate(t, l, sm.Name, sm.Name, request...))
	require.Eventually(t, func() bool { return childNode(t, l, sm.Name).UID == "" }, waitTimeout, poll, "the standby must not wait for the Lease")

	require.NoError(t, l.Admin.Patch(t.Context(), lease, mergePatch(`{"spec":{"leaseDurationSeconds":1}}`)))
	awaitRemoved(t, l, sm)
	remove(t, l, sm) // requires a leader

	standby.End(syscall.SIGTERM)
	require.NoError(t, standby.ExitError())
	require.NoError(t, l.Admin.Get(t.Context(), client.ObjectKeyFromObject(lease), lease))
	require.Empty(t, *lease.Spec.HolderIdentity, "the next leader would have to wait until the Lease expires")
}
