package schedule

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// TestSchedule_AgreesWithBruteForce compares every edge within two years with a list that is
// computed step by step, for random schedules in zones with every kind of clock change. The
// brute force does not parse the schedule. It uses the sets from which the schedule was created.
func TestSchedule_AgreesWithBruteForce(t *testing.T) {
	zones := []string{"UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Asia/Kolkata", "Africa/Casablanca",
		"America/Santiago", "Pacific/Chatham", "Antarctica/Troll", "America/St_Johns"}
	rounds := 4 * len(zones)
	if testing.Short() {
		rounds = 4
	}
	for seed := range rounds {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		draw := []func(*rand.Rand) (v1beta1.Schedule, covers){drawWindow, drawWindows, drawHourlyCron, drawCron}[seed/len(zones)%4]
		spec, covered := drawExcept(random, draw)
		spec.Timezone = zones[seed%len(zones)]
		t.Run(fmt.Sprintf("%d in %s", seed, spec.Timezone), func(t *testing.T) {
			t.Parallel()
			requireSameEdges(t, spec, covered)
		})
	}
}

func requireSameEdges(t *testing.T, spec v1beta1.Schedule, covered covers) {
	t.Helper()
	s := parsed(t, spec)
	step := time.Minute
	if spec.Cron == "" || strings.HasPrefix(spec.Cron, "* ") {
		step = 15 * time.Minute // it covers whole hours, and all offsets are multiples of this
	}
	edges := bruteForce(s.zone, step, covered)
	require.NotEmpty(t, edges, "%+v", spec)
	for i := 0; i+2 < len(edges); i++ {
		after := edges[i+1].Sub(edges[i])
		for _, from := range []time.Time{edges[i], edges[i].Add(after/2 + 7), edges[i+1].Add(-1)} {
			wantStart, wantEnd := edges[i+1], edges[i+2]
			active := covered(from.In(s.zone))
			if active {
				wantStart, wantEnd = wantEnd, wantStart
			}
			start, _ := s.NextStart(from)
			end, _ := s.NextEnd(from)
			if s.Active(from) != active || !start.Equal(wantStart) || !end.Equal(wantEnd) {
				t.Fatalf("%+v from %s: active %t, start %s, end %s; want %t, %s, %s",
					spec, from, s.Active(from), start, end, active, wantStart, wantEnd)
			}
		}
	}
}

// bruteForce lists the instants at which coverage changes within two years.
func bruteForce(zone *time.Location, step time.Duration, covered covers) []time.Time {
	at := time.Date(2025, 12, 31, 22, 0, 0, 0, time.UTC)
	end := at.AddDate(2, 0, 0)
	var edges []time.Time
	for state := covered(at.In(zone)); at.Before(end); at = at.Add(step) {
		if covered(at.In(zone)) != state {
			edges, state = append(edges, at), !state
		}
	}
	return edges
}

// covers reports whether a schedule covers a local time.
type covers func(local time.Time) bool

func drawWindow(random *rand.Rand) (v1beta1.Schedule, covers) {
	days, inDays := drawList(random, 0, 6, true, func(n int) string { return strings.ToLower(time.Weekday(n).String()[:3]) })
	hours, inHours := drawList(random, 0, 23, true, strconv.Itoa)
	return window("", days, hours), func(local time.Time) bool {
		return inDays[local.Weekday()] && inHours[local.Hour()]
	}
}

func drawWindows(random *rand.Rand) (v1beta1.Schedule, covers) {
	first, inFirst := drawWindow(random)
	second, inSecond := drawWindow(random)
	windows := []v1beta1.Window{
		{DaysOfWeek: first.DaysOfWeek, HoursOfDay: first.HoursOfDay},
		{DaysOfWeek: second.DaysOfWeek, HoursOfDay: second.HoursOfDay},
	}
	return v1beta1.Schedule{Windows: windows}, func(local time.Time) bool {
		return inFirst(local) || inSecond(local)
	}
}

// drawExcept adds ten ranges of up to three excepted dates to the schedule of draw.
func drawExcept(random *rand.Rand, draw func(*rand.Rand) (v1beta1.Schedule, covers)) (v1beta1.Schedule, covers) {
	spec, covered := draw(random)
	excepted := map[[2]int]bool{} // year and day of the year
	for range 10 {
		first := time.Date(2026, 1, 1+random.IntN(720), 0, 0, 0, 0, time.UTC)
		last := first.AddDate(0, 0, random.IntN(3))
		for day := first; !day.After(last); day = day.AddDate(0, 0, 1) {
			excepted[[2]int{day.Year(), day.YearDay()}] = true
		}
		spec.Except = append(spec.Except, first.Format(time.DateOnly)+"/"+last.Format(time.DateOnly))
	}
	return spec, func(local time.Time) bool { return covered(local) && !excepted[[2]int{local.Year(), local.YearDay()}] }
}

// drawHourlyCron returns a crontab line that covers whole hours, like windows.
func drawHourlyCron(random *rand.Rand) (v1beta1.Schedule, covers) {
	hours, inHours := drawList(random, 0, 23, false, strconv.Itoa)
	weekdays, inWeekdays := drawList(random, 0, 6, false, strconv.Itoa)
	return crontab("", fmt.Sprintf("* %s * * %s", hours, weekdays)), func(local time.Time) bool {
		return inHours[local.Hour()] && inWeekdays[local.Weekday()]
	}
}

func drawCron(random *rand.Rand) (v1beta1.Schedule, covers) {
	minutes, inMinutes := drawList(random, 0, 59, true, strconv.Itoa)
	hours, inHours := drawList(random, 0, 23, true, strconv.Itoa)
	dates, inDates := drawList(random, 1, 28, false, strconv.Itoa)
	months, inMonths := drawList(random, 1, 12, true, strconv.Itoa)
	weekdays, inWeekdays := drawList(random, 0, 6, true, strconv.Itoa)
	return crontab("", strings.Join([]string{minutes, hours, dates, months, weekdays}, " ")), func(local time.Time) bool {
		return inMinutes[local.Minute()] && inHours[local.Hour()] && inMonths[local.Month()] &&
			(inDates[local.Day()] || inWeekdays[local.Weekday()])
	}
}

// drawList returns one or two numbers or ranges between low and high, as text and as a set.
func drawList(random *rand.Rand, low, high int, wraps bool, name func(int) string) (string, [60]bool) {
	var elements []string
	var set [60]bool
	size := high - low + 1
	for range 1 + random.IntN(2) {
		first, length := low+random.IntN(size), 1+random.IntN(size/2)
		if !wraps {
			length = min(length, high-first+1)
		}
		for n := range length {
			set[low+(first-low+n)%size] = true
		}
		elements = append(elements, name(first)+"-"+name(low+(first-low+length-1)%size))
	}
	return strings.Join(elements, ","), set
}
