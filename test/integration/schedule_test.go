package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestSchedule_LendsReturnsAfterAReclaimAndCloses(t *testing.T) {
	l, _ := newEnvironment(t)
	closed := []string{time.Now().UTC().AddDate(0, 0, 3).Format("Mon")}
	sm := testenv.ScheduledMachine("scheduled", "127.1.50.1", "java")
	sm.Spec.Schedule.DaysOfWeek, sm.Spec.GracefulShutdownTimeout = closed, "0s"
	create(t, l, sm)
	awaitPhase(t, l, sm, v1beta1.PhaseInactive)
	require.Nil(t, machineOf(t, l, sm.Name))

	t.Log("the schedule opens")
	patchSpec(t, l, sm, `{"schedule":{"daysOfWeek":["mon-sun"]}}`)
	awaitPhase(t, l, sm, v1beta1.PhaseActive)

	t.Log("the owner reclaims the machine, and releases it")
	record := reclaimMachine(t, l, sm, request...)
	patch(t, sm.DeepCopy(), fmt.Sprintf("metadata: {annotations: {%s: %q}}", v1beta1.ReleaseAnnotation, record.ID))
	awaitPhase(t, l, sm, v1beta1.PhaseActive)
	require.NotEqual(t, record.MachineUID, machineOf(t, l, sm.Name).GetUID())
	require.Len(t, podsOf(t, l, sm.Name), podsPerHost)

	t.Log("the schedule closes")
	patchSpec(t, l, sm, fmt.Sprintf(`{"schedule":{"daysOfWeek":%q}}`, closed))
	awaitPhase(t, l, sm, v1beta1.PhaseInactive)
	require.Nil(t, machineOf(t, l, sm.Name))
	require.Empty(t, childNode(t, l, sm.Name).UID)
	require.Equal(t, 1, reclaimEvents(t, l, sm))
}
