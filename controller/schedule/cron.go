package schedule

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
)

// parseCron parses a crontab line of five fields. robfig/cron, with which the tests compare it,
// refuses 7 and ranges that wrap, and differs from crontab in day fields such as */2.
func parseCron(text string) (calendar, error) {
	set, err := parseCronFields(strings.Fields(strings.ToLower(text)))
	if err != nil {
		return calendar{}, fmt.Errorf("spec.schedule.cron: %q: %w; give minute, hour, day of month, month and day of week, "+
			"for example '* 9-17 * * 1-5'", text, err)
	}
	return set, nil
}

func parseCronFields(fields []string) (set calendar, err error) {
	switch {
	case len(fields) > 0 && strings.ContainsAny(fields[0], "@="):
		return set, errors.New("descriptors and time zones are not supported; set the zone in spec.schedule.timezone")
	case len(fields) != 5:
		return set, fmt.Errorf("expected exactly 5 fields, found %d", len(fields))
	}
	for i, field := range []cronField{
		{name: "minute", set: &set.minutes, high: 59, size: 60},
		{name: "hour", set: &set.hours, high: 23, size: 24},
		{name: "day of month", set: &set.dates, low: 1, high: 31, size: 31},
		{name: "month", set: &set.months, low: 1, high: 12, size: 12,
			names: "january february march april may june july august september october november december"},
		{name: "day of week", set: &set.weekdays, high: 7, size: 7, names: "sunday monday tuesday wednesday thursday friday saturday"},
	} {
		for element := range strings.SplitSeq(fields[i], ",") {
			if !field.add(element) {
				return set, fmt.Errorf("the %s %q is not a list of numbers and ranges from %d to %d, with steps from /1",
					field.name, fields[i], field.low, field.high)
			}
		}
	}
	set.eitherDay = !isStar(fields[2][:1]) && !isStar(fields[4][:1])
	return set, nil
}

func isStar(text string) bool { return text == "*" || text == "?" }

// cronField is the grammar of one field. Its numbers repeat after size: the days 0 and 7 are Sunday.
type cronField struct {
	name, names     string
	low, high, size int
	set             *uint64
}

// add adds "5", "1-5", "22-6" or "*", each with an optional step, and reports whether it is valid.
func (f cronField) add(element string) bool {
	span, digits, stepped := strings.Cut(element, "/")
	step, err := strconv.Atoi(digits)
	if !stepped {
		step, err = 1, nil
	}
	first, last, ok := f.bounds(span, stepped)
	if !ok || err != nil || step < 1 {
		return false
	}
	if last < first {
		last += f.size
	}
	for n := first; n <= last; n += min(step, f.size) {
		*f.set |= 1 << (f.low + (n-f.low)%f.size)
	}
	return true
}

func (f cronField) bounds(span string, stepped bool) (first, last int, ok bool) {
	end := f.low + f.size - 1
	from, to, isRange := strings.Cut(span, "-")
	first, ok = f.number(from)
	switch {
	case isStar(span):
		return f.low, end, true
	case isRange && ok:
		last, ok = f.number(to)
		return first, last, ok
	case stepped:
		return first, end, ok
	}
	return first, first, ok
}

func (f cronField) number(text string) (int, bool) {
	named := slices.IndexFunc(strings.Fields(f.names), func(name string) bool { return len(text) >= 3 && strings.HasPrefix(name, text) })
	if named >= 0 {
		return f.low + named, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && f.low <= n && n <= f.high
}

// Warning returns a sentence if the schedule is a cron line that is open for single minutes, or "".
// In crontab such a line is the start of a job. A machine would leave again before it has joined.
func (s Schedule) Warning() string {
	if len(s.windows) != 1 {
		return ""
	}
	line := s.windows[0]
	if line.minutes&(line.minutes>>1) != 0 {
		return ""
	}
	open := "one minute at a time"
	if bits.OnesCount64(line.minutes)*bits.OnesCount64(line.hours) == 1 {
		open = "one minute a day"
	}
	return "spec.schedule.cron is open for only " + open + "; for whole hours, write * as the minute, for example '* 9-17 * * 1-5'"
}
