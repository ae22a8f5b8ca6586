package schedule

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Parse parses spec.schedule. The API server refuses most of what is refused here, but it cannot check
// time zones and cron lines. An error is one sentence with the field's path, the fault and an example.
// A reference is closed until WithAnswer or WithSessions adds what its provider has.
func Parse(spec v1beta1.Schedule) (s Schedule, err error) {
	if s.zone, err = ParseZone("spec.schedule.timezone", spec.Timezone); err != nil {
		return Schedule{}, err
	}
	if s.windows, err = parseWindows(spec); err != nil {
		return Schedule{}, err
	}
	if s.except, err = parseExcept(spec.Except); err != nil {
		return Schedule{}, err
	}
	if spec.OpenUntil != nil {
		s.openUntil = spec.OpenUntil.Truncate(time.Second) // as the times in the status
	}
	return s, nil
}

// ParseZone accepts IANA names only. "Local" and similar names depend on the host, so a schedule could
// mean something else in the next pod, and the zones below right/ count leap seconds.
func ParseZone(field, name string) (*time.Location, error) {
	name = strings.TrimSpace(name)
	zone, err := time.LoadLocation(name)
	foreign := name == "Local" || name == "localtime" || name == "posixrules" ||
		strings.HasPrefix(name, "posix/") || strings.HasPrefix(name, "right/")
	if err != nil || foreign {
		return nil, fmt.Errorf("%s: %q is not an IANA time zone; give its name, for example Europe/Berlin or UTC", field, name)
	}
	return zone, nil
}

// parseWindows returns one calendar per window. A cron line or a single pair of days and hours is one.
func parseWindows(spec v1beta1.Schedule) ([]calendar, error) {
	if err := checkForm(spec); err != nil || spec.IsReference() || spec.IsEmpty() {
		return nil, err
	}
	if spec.Cron != "" {
		line, err := parseCron(spec.Cron)
		return []calendar{line}, err
	}
	if len(spec.Windows) == 0 {
		pair, err := parseWindow("spec.schedule", v1beta1.Window{DaysOfWeek: spec.DaysOfWeek, HoursOfDay: spec.HoursOfDay})
		return []calendar{pair}, err
	}
	windows := make([]calendar, len(spec.Windows))
	for i, window := range spec.Windows {
		var err error
		if windows[i], err = parseWindow(fmt.Sprintf("spec.schedule.windows[%d]", i), window); err != nil {
			return nil, err
		}
	}
	return windows, nil
}

// checkForm refuses a schedule in more than one form.
func checkForm(spec v1beta1.Schedule) error {
	pair := len(spec.DaysOfWeek) > 0 || len(spec.HoursOfDay) > 0
	switch {
	case len(spec.Windows) > 0 && pair, len(spec.Windows) > 0 && spec.Cron != "":
		return errors.New("spec.schedule: windows cannot be combined with cron, daysOfWeek or hoursOfDay; " +
			"move the days and hours into a window, for example windows: [{daysOfWeek: [mon-fri], hoursOfDay: ['19-6']}]")
	case spec.Cron != "" && pair:
		return errors.New("spec.schedule: cron cannot be combined with daysOfWeek or hoursOfDay; " +
			"keep one form, for example cron: '* 9-17 * * 1-5'")
	}
	return nil
}

func parseWindow(field string, window v1beta1.Window) (calendar, error) {
	if len(window.DaysOfWeek) == 0 || len(window.HoursOfDay) == 0 {
		return calendar{}, fmt.Errorf("%s: give daysOfWeek and hoursOfDay, "+
			"for example daysOfWeek: [mon-fri], hoursOfDay: ['9-17']", field)
	}
	days := list{field: field + ".daysOfWeek", size: 7, number: weekday,
		want: "a day or a range of days; days are mon, tue, wed, thu, fri, sat and sun, ranges for example mon-fri"}
	hours := list{field: field + ".hoursOfDay", size: 24, number: hour,
		want: "an hour or a range of hours; hours are 0 to 23, ranges for example 9-17 or 22-6"}
	set := calendar{minutes: allMinutes, dates: allDates, months: allMonths}
	var err error
	if set.weekdays, err = days.parse(window.DaysOfWeek); err != nil {
		return calendar{}, err
	}
	set.hours, err = hours.parse(window.HoursOfDay)
	return set, err
}

// list is the grammar of daysOfWeek and hoursOfDay: entries of numbers and ranges, separated by commas.
type list struct {
	field  string
	size   int
	number func(string) (int, bool)
	// want is the end of an error message.
	want string
}

func (l list) parse(entries []string) (uint64, error) {
	var set uint64
	for i, entry := range entries {
		for part := range strings.SplitSeq(entry, ",") {
			bits, ok := l.parseRange(part)
			if !ok {
				return 0, fmt.Errorf("%s[%d]: %q is not %s", l.field, i, strings.TrimSpace(part), l.want)
			}
			set |= bits
		}
	}
	return set, nil
}

// parseRange parses "9", "9-17" or "22-6", which continues from the beginning.
func (l list) parseRange(part string) (uint64, bool) {
	from, to, isRange := strings.Cut(part, "-")
	if !isRange {
		to = from
	}
	first, okFirst := l.number(strings.TrimSpace(from))
	last, okLast := l.number(strings.TrimSpace(to))
	if !okFirst || !okLast {
		return 0, false
	}
	bits := uint64(1) << last
	for n := first; n != last; n = (n + 1) % l.size {
		bits |= 1 << n
	}
	return bits, true
}

func weekday(name string) (int, bool) {
	for day := time.Sunday; day <= time.Saturday; day++ {
		if strings.EqualFold(name, day.String()[:3]) {
			return int(day), true
		}
	}
	return 0, false
}

func hour(digits string) (int, bool) {
	n, err := strconv.ParseUint(digits, 10, 8)
	return int(n), err == nil && len(digits) <= 2 && n < 24
}
