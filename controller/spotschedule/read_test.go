package spotschedule

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/schedule"
)

// The provider's zone is unknown once it is gone, so the end of its answer has to include except.
func TestLastAnswer_EndsAtExceptInTheProvidersZone(t *testing.T) {
	midnight := time.Date(2026, 12, 23, 15, 0, 0, 0, time.UTC)
	own, err := schedule.Parse(v1beta1.Schedule{Name: "a", Except: []string{"2026-12-24"}, OpenUntil: &metav1.Time{Time: midnight.Add(-time.Minute)}})
	require.NoError(t, err)
	always := provider(t, timeBased, "daysOfWeek: [mon-sun], hoursOfDay: ['0-23'], timezone: Asia/Tokyo")
	r := reading{own: own, now: midnight.Add(-time.Hour)}
	r.last = *r.fromSpec(always).Status
	end, _ := r.lastSchedule().NextEnd(r.now)
	require.Equal(t, midnight, end)

	r.now = midnight.Add(time.Hour)
	r.last = *r.fromSpec(always).Status
	require.False(t, r.lastSchedule().Active(r.now))
	r.now = r.now.Add(time.Minute)
	require.Equal(t, r.last, *r.fromSpec(always).Status, "the status does not change with the time")
}
