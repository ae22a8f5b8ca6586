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
			require.Equal(t, now.Add(tt.want), returnsAt(sm, "process-match: idea", now.Add(-cmp.Or(tt.created, tt.joined)), now.Add(-tt.joined), now).Time)
		})
	}
	held := &v1beta1.ScheduledMachine{}
	held.Spec.AfterReclaim = v1beta1.Hold
	require.Nil(t, returnsAt(held, "", now, now, now))
}

func TestReturnsAt_Memory(t *testing.T) {
	const (
		memory  = "memory: 212 MiB were available, and pods held 2268 MiB"
		earlier = "memory: the owner needs more than spec.memoryReserve"
		program = "process-match: memory: tester"

		minute, hour = time.Minute, time.Hour
	)
	now := time.Date(2026, 4, 18, 10, 15, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		after, reason, lastReason string
		// lastHold is the length of the last hold, which ended released ago. The Machine was created then,
		// and joined at once unless joined is set.
		lastHold, released, joined, want time.Duration
	}{
		"first":                        {reason: memory, want: 30 * minute},
		"first, from a guard of 2.0.2": {reason: earlier, want: 30 * minute},
		"shorter returnAfter":          {after: "5m", reason: memory, want: 5 * minute},
		"returnAfter 0s":               {after: "0s", reason: memory, want: 0},
		"the word in another reason":   {reason: program, want: 12 * hour},
		"the word without a colon":     {reason: "memory is what I need", want: 12 * hour},

		"again at once":              {reason: memory, lastReason: earlier, lastHold: 30 * minute, released: minute, want: hour},
		"again after two hours":      {reason: memory, lastReason: memory, lastHold: hour, released: 2 * hour, want: 2 * hour},
		"again just within 12 hours": {reason: memory, lastReason: memory, lastHold: hour, released: 12*hour - time.Second, want: 2 * hour},
		"again after 12 hours":       {reason: memory, lastReason: memory, lastHold: hour, released: 12 * hour, want: 30 * minute},
		"again after a long refusal": {reason: memory, lastReason: memory, lastHold: hour, released: 13 * hour, joined: minute, want: 30 * minute},
		"again after a release":      {reason: memory, lastReason: memory, lastHold: minute, released: minute, want: 30 * minute},
		"again with returnAfter 0s":  {after: "0s", reason: memory, lastReason: memory, released: 2 * hour, want: 10 * minute},
		"limit of 12 hours":          {after: "1h", reason: memory, lastReason: memory, lastHold: 8 * hour, released: minute, want: 12 * hour},
		"limit of returnAfter":       {after: "1d", reason: memory, lastReason: memory, lastHold: 16 * hour, released: minute, want: 24 * hour},

		"repeats a program":     {reason: memory, lastReason: program, lastHold: 12 * hour, released: 20 * minute, want: 24 * hour},
		"hours after a program": {reason: memory, lastReason: program, lastHold: 12 * hour, released: 2 * hour, want: 30 * minute},
		"a program repeats it":  {reason: program, lastReason: memory, lastHold: 8 * hour, released: 20 * minute, want: 16 * hour},
		"a program after 30m":   {reason: program, lastReason: memory, lastHold: 30 * minute, released: 20 * minute, want: 12 * hour},
		"a program hours later": {reason: program, lastReason: memory, lastHold: 8 * hour, released: 2 * hour, want: 12 * hour},
	} {
		t.Run(name, func(t *testing.T) {
			sm := &v1beta1.ScheduledMachine{}
			sm.Spec.ReturnAfter = tt.after
			released := now.Add(-tt.released)
			if tt.lastReason != "" {
				sm.Status.Reclaim = &v1beta1.ReclaimStatus{Reason: tt.lastReason, ReleasedAt: new(times.Micro(released))}
				sm.Status.Reclaim.ObservedAt = times.Micro(released.Add(-tt.lastHold))
			}
			require.Equal(t, now.Add(tt.want), returnsAt(sm, tt.reason, released, now.Add(-cmp.Or(tt.joined, tt.released)), now).Time)
		})
	}
}
