package main

import (
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Machines are lent on weekday nights and at weekends.
const (
	nightBegins = 19
	nightEnds   = 7
	// grace is what the spec leaves to workloads after the schedule's end, with a minute for the
	// drain.
	grace = 6 * time.Minute
)

// open reports whether machines are lent at a time.
func open(at time.Time) bool {
	at = at.UTC()
	weekend := at.Weekday() == time.Saturday || at.Weekday() == time.Sunday
	return weekend || at.Hour() >= nightBegins || at.Hour() < nightEnds
}

// ClosedFor returns how long ago the schedule ended, or 0 while it is open.
func (*month) ClosedFor(at time.Time) time.Duration {
	if open(at) {
		return 0
	}
	day := at.UTC().Truncate(24 * time.Hour)
	return at.Sub(day.Add(nightEnds * time.Hour))
}

// schedule returns the Schedule that open describes.
func schedule() v1beta1.Schedule {
	return v1beta1.Schedule{
		Windows: []v1beta1.Window{
			{DaysOfWeek: []string{"mon-fri"}, HoursOfDay: []string{"19-6"}},
			{DaysOfWeek: []string{"sat,sun"}, HoursOfDay: []string{"0-23"}},
		},
		Timezone: "UTC", Enabled: new(true),
	}
}
