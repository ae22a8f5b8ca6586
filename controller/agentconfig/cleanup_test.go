package agentconfig

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// The two writes to the Node take four of the five seconds that the clean-up has.
func TestCleanup_CompletesBeforeSlowClusterIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sm := machineNamed("ws-1", "java")
		f := newFixture(t, sm)
		require.NoError(t, f.reconcile())
		text, label := f.placed("ws-1")
		require.NotEmpty(t, text)
		require.NotEmpty(t, label)
		f.refuse = func() error {
			<-time.After(2 * time.Second)
			return nil
		}

		require.NoError(t, f.management.Delete(t.Context(), sm))
		machine, err := capi.GetMachine(t.Context(), f.management, client.ObjectKeyFromObject(sm))
		require.NoError(t, err)
		require.NoError(t, capi.DeleteMachine(t.Context(), f.management, client.ObjectKeyFromObject(sm), machine.GetUID()))
		connections := &childcluster.Reconciler{Client: f.management, Cache: f.Children, BeforeDisconnect: f.Cleanup}
		_, err = connections.Reconcile(t.Context(), ctrl.Request{NamespacedName: types.NamespacedName(childKey("child"))})
		require.NoError(t, err)
		text, label = f.placed("ws-1")
		require.Empty(t, text+label)
		require.NoError(t, f.child.Get(t.Context(), client.ObjectKey{Name: "ws-1"}, &corev1.Node{}), "the Node stays")
	})
}

func TestCleanup_KeepsTheAgentOfAMachineWithoutScheduledMachine(t *testing.T) {
	sm := machineNamed("ws-1", "java")
	f := newFixture(t, sm)
	require.NoError(t, f.reconcile())
	require.NoError(t, f.management.Delete(t.Context(), sm))

	f.Cleanup(t.Context(), childKey("child"))
	require.NoError(t, f.reconcile())
	text, label := f.placed("ws-1")
	require.NotEmpty(t, text)
	require.NotEmpty(t, label)
}
