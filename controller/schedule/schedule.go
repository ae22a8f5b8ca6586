package schedule

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"5spot.finos.org/node-reclaim/internal/times"
)

// horizon limits every search. The rarest date that recurs is 29 February, up to eight years apart.
const horizon = 9 * 366 * 24 * time.Hour

// Schedule is a parsed spec.schedule. Parse returns it; the zero value cannot be used. It is safe for
// concurrent use.
type Schedule struct {
	windows []calendar
	except  []dates
	zone    *time.Location
	// closes has the time on the wall clock at which the windows end on a holiday or a short day, by
	// the Unix time of that day's midnight.
	closes map[int64]time.Time
	// Before openUntil only except counts. Before closedUntil the windows do not count.
	openUntil, closedUntil time.Time
}

// Zone returns the time zone of the schedule.
func (s Schedule) Zone() *time.Location { return cmp.Or(s.zone, time.UTC) }

// Active reports whether t is covered.
func (s Schedule) Active(t time.Time) bool {
	active, _ := s.at(t, wallClock(t, s.zone))
	return active
}

// FirstActive returns t if it is covered, otherwise the next instant, in UTC, that is. ok is false when
// there is none within nine years.
func (s Schedule) FirstActive(t time.Time) (at time.Time, ok bool) { return s.first(t, true) }

// NextStart returns the first instant after t, in UTC, at which Active becomes true. ok is false when
// there is none within nine years, because the schedule covers nothing, such as 30 February, or
// everything.
func (s Schedule) NextStart(t time.Time) (at time.Time, ok bool) { return s.nextTurn(t, true) }

// NextEnd returns the first instant after t, in UTC, at which Active becomes false. ok is false when
// there is none within nine years.
func (s Schedule) NextEnd(t time.Time) (at time.Time, ok bool) { return s.nextTurn(t, false) }

// nextTurn returns the first instant after t at which Active becomes want, having been otherwise.
func (s Schedule) nextTurn(t time.Time, want bool) (time.Time, bool) {
	if s.Active(t) == want {
		other, ok := s.first(t, !want)
		if !ok {
			return time.Time{}, false
		}
		t = other
	}
	return s.first(t, want)
}

// first returns the first instant from t on at which Active is want. A wall clock runs evenly only
// between two changes of the zone's offset, so each of these periods is searched separately.
func (s Schedule) first(t time.Time, want bool) (time.Time, bool) {
	limit := s.searchEnd(t)
	for t.Before(limit) {
		end := s.sameOffsetUntil(t, limit)
		if at, ok := s.firstBefore(end, t, want); ok {
			return at.UTC(), true
		}
		t = end
	}
	return time.Time{}, false
}

// sameOffsetUntil returns an instant after t, at most limit, until which the zone keeps its offset.
func (s Schedule) sameOffsetUntil(t, limit time.Time) time.Time {
	_, change := t.In(s.zone).ZoneBounds()
	switch {
	case change.IsZero():
		return limit
	case !change.After(t): // ZoneBounds takes a leap year for 365 days if a rule describes the zone
		change = endOf(t, time.Hour)
	}
	return times.Earlier(change, limit)
}

// searchEnd returns where a search from t can stop. A schedule without days of the month repeats
// every week after its last dated entry. Three weeks include one without a change of the offset.
func (s Schedule) searchEnd(t time.Time) time.Time {
	for _, window := range s.windows {
		if window.dates|1 != allDates || window.months|1 != allMonths { // there is no date or month 0
			return t.Add(horizon)
		}
	}
	dated := slices.AppendSeq([]time.Time{t, s.openUntil, s.closedUntil}, maps.Values(s.closes))
	for _, excepted := range s.except {
		dated = append(dated, excepted.end)
	}
	return times.Earlier(t.Add(horizon), slices.MaxFunc(dated, time.Time.Compare).Add(23*24*time.Hour))
}

// firstBefore is first up to end, within one offset.
func (s Schedule) firstBefore(end, t time.Time, want bool) (time.Time, bool) {
	wall := wallClock(t, s.zone)
	for t.Before(end) {
		active, until := s.at(t, wall)
		if active == want {
			return t, true
		}
		t, wall = t.Add(until.Sub(wall)), until
	}
	return time.Time{}, false
}

// at reports whether t, which the wall clock shows as wall, is covered, and until when on the wall
// clock that answer holds at least.
func (s Schedule) at(t, wall time.Time) (active bool, until time.Time) {
	for _, excepted := range s.except {
		if excepted.contain(wall) {
			return false, excepted.end
		}
	}
	midnight := endOf(wall, 24*time.Hour)
	closes, short := s.closes[midnight.Add(-24*time.Hour).Unix()]
	switch {
	case t.Before(s.openUntil):
		return true, times.Earlier(midnight, wall.Add(s.openUntil.Sub(t)))
	case t.Before(s.closedUntil):
		return false, times.Earlier(midnight, wall.Add(s.closedUntil.Sub(t)))
	case !short:
		return s.inWindow(wall, midnight)
	case wall.Before(closes):
		return s.inWindow(wall, closes)
	}
	return false, midnight
}

// inWindow is at for the windows alone, up to limit.
func (s Schedule) inWindow(wall, limit time.Time) (active bool, until time.Time) {
	until = limit
	for _, window := range s.windows {
		covered, end := window.at(wall)
		if covered {
			return true, times.Earlier(end, limit)
		}
		until = times.Earlier(end, until)
	}
	return false, until
}

// wallClock returns what a clock in zone shows at t, as a UTC time, in which all days have 24 hours.
func wallClock(t time.Time, zone *time.Location) time.Time {
	_, offset := t.In(zone).Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}
