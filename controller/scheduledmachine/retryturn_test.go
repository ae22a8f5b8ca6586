package scheduledmachine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// A woken host would fall asleep again while it waits.
func TestTakeRetryTurn_DoesNotDelayAWokenHost(t *testing.T) {
	r, s := &Reconciler{}, newScope(&v1beta1.ScheduledMachine{}, monday)
	for range retryBurst {
		require.True(t, r.takeRetryTurn(s))
	}
	require.False(t, r.takeRetryTurn(s))

	s.sm.Status.Wake = &v1beta1.WakeStatus{Attempts: 1}
	require.True(t, r.takeRetryTurn(s))
}
