package waking

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	hour = 60
	// end is the length of each story, in minutes.
	end = 30 * hour
)

func at(minute int) time.Time { return time.Date(2026, 4, 20, 19, minute, 0, 0, time.UTC) }

// story has the facts from each minute on, and the minutes at which packets are sent.
type story struct {
	stored Record
	facts  map[int]Facts
	want   []int
	// failedAt is the minute from which Record.Failed is true until the end, or 0.
	failedAt int
}

// rules returns the stories for each situation of a host.
func rules() map[string][]story {
	closed, on, off := Facts{}, Facts{Due: true, Answers: true}, Facts{Due: true, Silent: true}
	edited := Facts{Due: true, Silent: true, SpecChanged: true}
	busy, kept := Facts{Due: true, Answers: true, Refusal: Busy}, Facts{Due: true, Answers: true, Refusal: Keep}
	lent := func(since int) Facts { return Facts{Due: true, Answers: true, Joined: true, ReadySince: at(since)} }
	type facts = map[int]Facts
	return map[string][]story{
		"the host is off or asleep when the schedule opens, or goes off later": {
			{facts: facts{0: closed, 5: off, 16: on}, want: []int{15}},
			{facts: facts{0: lent(0), 9: {Due: true, Silent: true, Joined: true, SilentSince: at(5)}, 16: on}, want: []int{15}},
			{facts: facts{0: off, 9: on}},
			{facts: facts{0: off, 5: closed, hour: off, 71: on}, want: []int{70}},
		},
		"the spec is new or has changed": {
			{facts: facts{0: edited, 1: on}, want: []int{0}},
			{stored: Record{Attempts: 6, NextAt: at(end)}, facts: facts{0: off, 5: edited, 6: off, 8: on}, want: []int{5, 7}},
		},
		"it was woken, and goes off again": {
			{facts: facts{0: off, 11: on, 12: off, 33: on, 34: off, 75: on}, want: []int{10, 32, 74}},
			// Its kubelet has not reported in between, so the delay must not count from SilentSince.
			{facts: facts{0: off, 11: on, 30: {Due: true, Silent: true, Joined: true, SilentSince: at(0)}, 51: on}, want: []int{10, 50}},
			{stored: Record{Woken: 40}, facts: facts{0: off, 4*hour + 1: on}, want: []int{4 * hour}},
			{facts: facts{0: off, 11: lent(11), 72: off, 83: on}, want: []int{10, 82}},
			{facts: facts{0: off, 11: on, 12: closed, 13: off, 24: on}, want: []int{10, 23}},
		},
		"it does not answer": {
			{facts: facts{0: off}, want: []int{10, 12, 16, 24, 40, 72, 72 + 12*hour, 72 + 24*hour}, failedAt: 24},
			{facts: facts{0: off, 2 * hour: closed, 3 * hour: off, 12 * hour: closed, 24 * hour: off}, want: []int{10, 12, 16, 24, 40, 72, 24*hour + 10}, failedAt: 24},
			{facts: facts{0: off, 30: on}, want: []int{10, 12, 16, 24}},
		},
		"many hosts wait to join": {
			{facts: facts{0: {Due: true, Silent: true, QueueFull: true}, 45: off, 46: on}, want: []int{45}},
		},
		"it has refused to join, and was not woken before": {
			{facts: facts{0: busy, hour: off, 71: on}, want: []int{70}},
			{stored: Record{Attempts: 6}, facts: facts{0: busy, hour: off, 71: on}, want: []int{70}},
		},
		"it has refused to join after it was woken": {
			{facts: facts{0: off, 11: busy, 30: off, 12*hour + 22: on}, want: []int{10, 12*hour + 21}},
			{facts: facts{0: off, 11: busy, 30: closed, hour: edited, 61: off, 12*hour + 22: on}, want: []int{10, 12*hour + 21}},
			{facts: facts{0: off, 11: busy, 20: lent(20), 90: off, 101: on}, want: []int{10, 100}},
			{facts: facts{0: off, 11: busy, 30: off, hour: {Due: true, Silent: true, Corrected: true}, 61: off, 71: on}, want: []int{10, 70}},
			// 1.3.0 stored no end of a refusal.
			{stored: Record{Refused: true}, facts: facts{0: off, 12*hour + 11: on}, want: []int{12*hour + 10}},
		},
		"it has refused because of `/etc/5spot/keep`": {
			{facts: facts{0: kept, 5: off, 12 * hour: closed, 24 * hour: edited, 24*hour + 1: off}},
			{facts: facts{0: off, 11: busy, 15: kept, 20: busy, 30: off}, want: []int{10}},
			{facts: facts{0: kept, 5: off, hour: {Due: true, Silent: true, Corrected: true}}},
			{facts: facts{0: kept, 5: lent(5), 20: off, 31: on}, want: []int{30}},
			{facts: facts{0: kept, 5: off, hour: {Due: true, Silent: true, Resumed: true}, 71: lent(71)}, want: []int{70}},
			{facts: facts{0: kept, 5: off, hour: {Resumed: true}, 2 * hour: off, 131: kept, 150: off}, want: []int{130}},
		},
		"another ScheduledMachine with its SSH or MAC address is held out or has WakeSuspended": {
			{facts: facts{0: {Due: true, Silent: true, HeldElsewhere: true}, 20 * hour: off, 20*hour + 1: on}, want: []int{20 * hour}},
		},
		"it is held out, disabled or paused, it could not join, or the schedule is closed": {
			{facts: facts{0: {Silent: true, SpecChanged: true}, 1: {Silent: true}}},
			{facts: facts{0: off, 11: {Silent: true}}, want: []int{10}},
		},
	}
}

// run decides only when the facts change or a requeue is due, like the controller.
func (s story) run() (sent []int, failedAt int) {
	var f Facts
	d := Decision{Record: s.stored}
	for minute := range end {
		next, changes := s.facts[minute]
		if changes {
			f = next
		} else if d.RequeueAt.IsZero() || d.RequeueAt.After(at(minute)) {
			continue
		}
		if d = Decide(f, d.Record, at(minute)); d.Send {
			sent = append(sent, minute)
		}
		if !d.Record.Failed {
			failedAt = 0
		} else if failedAt == 0 {
			failedAt = minute
		}
	}
	return sent, failedAt
}

func TestDecide(t *testing.T) {
	for situation, stories := range rules() {
		t.Run(situation, func(t *testing.T) {
			for i, s := range stories {
				sent, failedAt := s.run()
				require.Equal(t, s.want, sent, "story %d", i)
				require.Equal(t, s.failedAt, failedAt, "story %d", i)
			}
		})
	}
}
