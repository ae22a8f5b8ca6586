package emergency

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/times"
)

func TestReturnsAt(t *testing.T) {
	now := time.Date(2026, 4, 18, 10, 15, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		after string
		// lastHold is the length of the last hold, which ended released ago.
		lastHold, released time.Duration
		// created and joined are the times since the Machine was created and since it has joined. They
		// are equal if created is 0.
		created, joined, want time.Duration
	}{
		"first reclaim":                                       {joined: 5 * time.Minute, want: 12 * time.Hour},
		"first reclaim with returnAfter":                      {after: "30m", joined: 5 * time.Minute, want: 30 * time.Minute},
		"again, minutes after the return":                     {lastHold: 12 * time.Hour, released: 20 * time.Minute, joined: 15 * time.Minute, want: 24 * time.Hour},
		"again, without a hold":                               {after: "0s", released: 2 * time.Minute, joined: time.Minute, want: 10 * time.Minute},
		"again, after the longest hold":                       {lastHold: 6 * 24 * time.Hour, released: 20 * time.Minute, joined: 15 * time.Minute, want: 7 * 24 * time.Hour},
		"after a night in the cluster":                        {lastHold: 12 * time.Hour, released: 12 * time.Hour, joined: 11*time.Hour + 30*time.Minute, want: 12 * time.Hour},
		"again, after the host had refused to join for hours": {after: "0s", released: 3 * time.Hour, created: 179 * time.Minute, joined: time.Minute, want: 10 * time.Minute},
		"minutes after a join, two weeks later":               {lastHold: 12 * time.Hour, released: 14 * 24 * time.Hour, joined: 5 * time.Minute, want: 12 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			sm := &v1beta1.ScheduledMachine{}
			sm.Spec.ReturnAfter = tt.after
			if tt.released != 0 {
				released := now.Add(-tt.released)
				sm.Status.Reclaim = &v1beta1.ReclaimStatus{ReleasedAt: new(times.Micro(released))}
				sm.Status.Reclaim.ObservedAt = times.Micro(released.Add(-tt.lastHold))
			}
			require.Equal(t, now.Add(tt.want), returnsAt(sm, now.Add(-cmp.Or(tt.created, tt.joined)), now.Add(-tt.joined), now).Time)
		})
	}
	held := &v1beta1.ScheduledMachine{}
	held.Spec.AfterReclaim = v1beta1.Hold
	require.Nil(t, returnsAt(held, now, now, now))
}
