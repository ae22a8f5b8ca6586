package emergency

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

func stepTimes(r *v1beta1.Removal) map[string]*metav1.MicroTime {
	return map[string]*metav1.MicroTime{
		"cordoned": r.CordonedAt, "pods deleted": r.PodsDeletedAt, "Node gone": r.NodeDeletedAt,
		"pods gone": r.PodsGoneAt, "Machine deleted": r.MachineDeletedAt,
	}
}

func TestTakeover_StoresNoTimeForStepsOfThePreviousLeader(t *testing.T) {
	for _, killSwitch := range []bool{false, true} {
		f := newFixture(t, func(f *fixture) { f.sm.Spec.KillSwitch = killSwitch })
		f.reconcile(f.reconciler())
		require.False(t, exists(t, f.child, f.node))
		f.now = f.now.Add(4 * time.Second)
		require.NoError(t, f.reconcileUntilStable(f.reconciler()))
		status := f.removed().Status
		record := status.Termination
		if !killSwitch {
			record = &status.Reclaim.Removal
		}
		require.NotNil(t, record.MachineGoneAt)
		for step, at := range stepTimes(record) {
			require.Nil(t, at, step)
		}
	}
}

func TestTakeover_StoresTheTimesOfItsOwnSteps(t *testing.T) {
	f := newFixture(t)
	f.intercept = func(n int, run func() error) error {
		if f.writes[n] != "patch ScheduledMachine/status" {
			return errKilled
		}
		return run()
	}
	require.ErrorIs(t, f.reconcileUntilStable(f.reconciler()), errKilled)
	f.intercept, f.now = nil, f.now.Add(4*time.Second)
	// Cordon and DELETE are concurrent, and a Node that is gone first gets no time for its cordon.
	cordon, cordoned := context.WithTimeout(t.Context(), time.Minute)
	defer cordoned()
	f.children.Connect(childcluster.Key(f.sm), f.child, f.child.Writes(func(name string, run func() error) error {
		switch name {
		case "patch Node":
			cordoned()
		case "delete Node":
			<-cordon.Done()
		}
		return run()
	}))
	require.NoError(t, f.reconcileUntilStable(f.reconciler()))
	record := f.removed().Status.Reclaim
	for step, at := range stepTimes(&record.Removal) {
		require.NotNil(t, at, step)
		require.GreaterOrEqual(t, at.Sub(record.ObservedAt.Time), 4*time.Second, step)
	}
}
