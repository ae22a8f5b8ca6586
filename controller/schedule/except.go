package schedule

import (
	"fmt"
	"strings"
	"time"
)

// dates is a period of whole days. Its bounds are midnights on the wall clock, as UTC times; end is not
// included.
type dates struct{ start, end time.Time }

func (d dates) contain(wall time.Time) bool { return !wall.Before(d.start) && wall.Before(d.end) }

func parseExcept(entries []string) ([]dates, error) {
	except := make([]dates, len(entries))
	for i, entry := range entries {
		var ok bool
		if except[i], ok = parseDates(entry); !ok {
			return nil, fmt.Errorf("spec.schedule.except[%d]: %q is not a valid date or date range; "+
				"for example 2026-12-24 or 2026-12-24/2027-01-02", i, entry)
		}
	}
	return except, nil
}

// parseDates parses "2026-12-24", or the first and the last of several dates, "2026-12-24/2027-01-02".
func parseDates(entry string) (dates, bool) {
	from, to, isRange := strings.Cut(entry, "/")
	if !isRange {
		to = from
	}
	first, errFirst := parseDate(from)
	last, errLast := parseDate(to)
	ok := errFirst == nil && errLast == nil && !last.Before(first)
	return dates{start: first, end: last.AddDate(0, 0, 1)}, ok
}

// parseDate also accepts the timestamp that kustomize makes of a date without quotes.
func parseDate(text string) (time.Time, error) {
	return time.Parse(time.DateOnly, strings.TrimSuffix(strings.TrimSpace(text), "T00:00:00Z"))
}

// Excepted returns the entry of except that keeps the schedule closed at t or postpones its next
// opening, or "".
func (s Schedule) Excepted(t time.Time) string {
	except := s.except
	if len(except) == 0 {
		return ""
	}
	s.except = nil
	at, opens := s.FirstActive(t)
	for _, d := range except {
		if opens && d.contain(wallClock(at, s.zone)) {
			return d.String()
		}
	}
	return ""
}

func (d dates) String() string {
	first, last := d.start.Format(time.DateOnly), d.end.AddDate(0, 0, -1).Format(time.DateOnly)
	if first == last {
		return first
	}
	return first + "/" + last
}
