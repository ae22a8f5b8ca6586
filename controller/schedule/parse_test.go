package schedule

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestParse_AcceptsExistingSchedules(t *testing.T) {
	for name, spec := range map[string]v1beta1.Schedule{
		"no zone is UTC":            {DaysOfWeek: []string{"mon-fri"}, HoursOfDay: []string{"9-17"}},
		"lists within an entry":     {DaysOfWeek: []string{"mon-wed,fri-sun"}, HoursOfDay: []string{"0-8,18-23"}, Timezone: "UTC"},
		"entries of a list":         {DaysOfWeek: []string{"mon", "wed", "fri"}, HoursOfDay: []string{"9", "09-17"}},
		"spaces and capitals":       {DaysOfWeek: []string{" Mon - FRI , sun "}, HoursOfDay: []string{" 9 - 17 , 22 "}},
		"wraps":                     {DaysOfWeek: []string{"fri-mon"}, HoursOfDay: []string{"22-6"}},
		"windows":                   nightsAndWeekends("UTC"),
		"excepted dates":            nightsAndWeekends("UTC", "2026-12-24", "2026-12-31/2027-01-02", "2028-02-29"),
		"cron":                      {Cron: "* * * * 0,6", Timezone: "America/New_York"},
		"cron with names and steps": {Cron: "*/15 8-18/2 1-7 jan-mar,dec MON-FRI"},
		"cron with outer spaces":    {Cron: "  0 0 * * ?  "},
		"cron that never matches":   {Cron: "0 0 30 2 *"},
	} {
		_, err := Parse(spec)
		require.NoError(t, err, name)
	}
}

func TestParse_NamesFieldAndExampleInErrors(t *testing.T) {
	days, hours := []string{"mon-fri"}, []string{"9-17"}
	second := func(days, hours string) v1beta1.Schedule {
		spec := nightsAndWeekends("UTC")
		spec.Windows[1] = v1beta1.Window{DaysOfWeek: []string{days}, HoursOfDay: []string{hours}}
		return spec
	}
	twoForms := func(spec v1beta1.Schedule) v1beta1.Schedule {
		spec.Windows = nightsAndWeekends("UTC").Windows
		return spec
	}
	const noDate = " is not a valid date or date range; for example 2026-12-24 or 2026-12-24/2027-01-02"
	for name, tt := range map[string]struct {
		spec    v1beta1.Schedule
		message string
	}{
		"days alone":           {v1beta1.Schedule{DaysOfWeek: days}, "spec.schedule: give daysOfWeek and hoursOfDay, for example"},
		"hours alone":          {v1beta1.Schedule{HoursOfDay: hours}, "spec.schedule: give daysOfWeek and hoursOfDay, for example"},
		"both forms":           {v1beta1.Schedule{HoursOfDay: hours, Cron: "* * * * *"}, "spec.schedule: cron cannot be combined with daysOfWeek or hoursOfDay; keep one form, for example"},
		"unknown day":          {v1beta1.Schedule{DaysOfWeek: []string{"mon", "tue,funday"}, HoursOfDay: hours}, `spec.schedule.daysOfWeek[1]: "funday" is not a day or a range of days; days are mon,`},
		"long day name":        {v1beta1.Schedule{DaysOfWeek: []string{"monday"}, HoursOfDay: hours}, `spec.schedule.daysOfWeek[0]: "monday" is not a day`},
		"open range":           {v1beta1.Schedule{DaysOfWeek: []string{"mon-"}, HoursOfDay: hours}, `spec.schedule.daysOfWeek[0]: "mon-" is not a day`},
		"empty entry":          {v1beta1.Schedule{DaysOfWeek: []string{""}, HoursOfDay: hours}, `spec.schedule.daysOfWeek[0]: "" is not a day`},
		"hour 24":              {v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: []string{"9-24"}}, `spec.schedule.hoursOfDay[0]: "9-24" is not an hour or a range of hours; hours are 0 to 23, ranges for example 9-17 or 22-6`},
		"signed hour":          {v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: []string{"+9"}}, `spec.schedule.hoursOfDay[0]: "+9" is not an hour`},
		"range of three":       {v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: []string{"1-2-3"}}, `spec.schedule.hoursOfDay[0]: "1-2-3" is not an hour`},
		"minutes":              {v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: []string{"9:30"}}, `spec.schedule.hoursOfDay[0]: "9:30" is not an hour`},
		"trailing comma":       {v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: []string{"9,"}}, `spec.schedule.hoursOfDay[0]: "" is not an hour`},
		"day of a window":      {second("funday", "0-23"), `spec.schedule.windows[1].daysOfWeek[0]: "funday" is not a day`},
		"hour of a window":     {second("sat", "24"), `spec.schedule.windows[1].hoursOfDay[0]: "24" is not an hour`},
		"window without hours": {v1beta1.Schedule{Windows: []v1beta1.Window{{DaysOfWeek: days}}}, "spec.schedule.windows[0]: give daysOfWeek and hoursOfDay, for example"},
		"windows and a pair":   {twoForms(window("UTC", "mon", "9")), "spec.schedule: windows cannot be combined with cron, daysOfWeek or hoursOfDay; move"},
		"windows and cron":     {twoForms(crontab("UTC", "* * * * *")), "spec.schedule: windows cannot be combined with cron, daysOfWeek or hoursOfDay; move"},
		"30 February":          {nightsAndWeekends("UTC", "2026-06-01", "2026-02-30"), `spec.schedule.except[1]: "2026-02-30"` + noDate},
		"29 February 2026":     {nightsAndWeekends("UTC", "2026-02-28/2026-02-29"), `spec.schedule.except[0]: "2026-02-28/2026-02-29"` + noDate},
		"dates backwards":      {nightsAndWeekends("UTC", "2027-01-02/2026-12-24"), noDate},
		"three dates":          {nightsAndWeekends("UTC", "2026-12-24/2026-12-25/2026-12-26"), noDate},
		"a time of day":        {nightsAndWeekends("UTC", "2026-12-24T12:00:00Z"), noDate},
		"no date":              {nightsAndWeekends("UTC", ""), noDate},
		"seconds in cron":      {v1beta1.Schedule{Cron: "0 * * * * *"}, `spec.schedule.cron: "0 * * * * *": expected exactly 5 fields, found 6`},
		"four fields":          {v1beta1.Schedule{Cron: "* * * *"}, "expected exactly 5 fields, found 4"},
		"cron minute 60":       {v1beta1.Schedule{Cron: "60 * * * *"}, `spec.schedule.cron: "60 * * * *": the minute "60" is not a list of numbers and ranges from 0 to 59, with steps from /1; give minute, hour,`},
		"cron step 0":          {v1beta1.Schedule{Cron: "*/0 * * * *"}, "with steps from /1"},
		"cron day 8":           {v1beta1.Schedule{Cron: "* * * * 8"}, `the day of week "8" is not`},
		"cron empty list":      {v1beta1.Schedule{Cron: ", * * * *"}, `"," is not a list of numbers and ranges`},
		"cron empty element":   {v1beta1.Schedule{Cron: "* 9,,17 * * *"}, `"9,,17" is not a list of numbers and ranges`},
		"cron star in a range": {v1beta1.Schedule{Cron: "* *-5 * * *"}, `"*-5" is not a list of numbers and ranges`},
		"descriptor":           {v1beta1.Schedule{Cron: "@hourly"}, "descriptors and time zones are not supported; set the zone in spec.schedule.timezone"},
		"interval":             {v1beta1.Schedule{Cron: " @every 1h"}, "descriptors and time zones are not supported"},
		"zone in cron":         {v1beta1.Schedule{Cron: "CRON_TZ=UTC * * * * *"}, "descriptors and time zones are not supported"},
		"short zone in cron":   {v1beta1.Schedule{Cron: "TZ=UTC"}, "descriptors and time zones are not supported"},
		"unknown zone":         {v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: hours, Timezone: "Mars/Base"}, `spec.schedule.timezone: "Mars/Base" is not an IANA time zone; give its name, for example Europe/Berlin or UTC`},
		"the host's zone":      {v1beta1.Schedule{Cron: "* * * * *", Timezone: "Local"}, `spec.schedule.timezone: "Local" is not an IANA`},
		"the host's zone file": {v1beta1.Schedule{Cron: "* * * * *", Timezone: "localtime"}, `spec.schedule.timezone: "localtime" is not an IANA`},
		"leap second zone":     {v1beta1.Schedule{Cron: "* * * * *", Timezone: "right/UTC"}, `spec.schedule.timezone: "right/UTC" is not an IANA`},
		"path for a zone":      {v1beta1.Schedule{Cron: "* * * * *", Timezone: "../../etc/passwd"}, "is not an IANA"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Parse(tt.spec)
			require.ErrorContains(t, err, tt.message)
			require.NotContains(t, err.Error(), "\n")
		})
	}
}

// FuzzParse checks the edges of every accepted schedule.
func FuzzParse(f *testing.F) {
	f.Add("mon-fri", "9-17", "", "Europe/Berlin", "2026-03-29", int64(1774746000))
	f.Add("fri-mon", "22-6,12", "", "Australia/Lord_Howe", "2026-04-04/2026-04-05", int64(1775314800))
	f.Add("", "", "30 2 29 2 *", "America/Sao_Paulo", "2104-02-29", int64(4107542399))
	f.Add("", "", "*/7 1-5/2 1,31 feb-nov ?", "Pacific/Apia", "0001-01-01/9999-12-31", int64(0))
	f.Fuzz(func(t *testing.T, days, hours, cron, zone, except string, unix int64) {
		spec := v1beta1.Schedule{Cron: cron, Timezone: zone, Except: []string{except}}
		if cron == "" {
			spec.Windows = []v1beta1.Window{nightsAndWeekends(zone).Windows[0], {DaysOfWeek: []string{days}, HoursOfDay: []string{hours}}}
		}
		s, err := Parse(spec)
		if err != nil {
			require.True(t, strings.HasPrefix(err.Error(), "spec.schedule"), "no field path: %v", err)
			return
		}
		requireEdges(t, s, unixWithin(unix))
	})
}
