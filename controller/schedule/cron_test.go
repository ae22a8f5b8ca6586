package schedule

import (
	"cmp"
	"testing"

	"github.com/robfig/cron/v3"
	"github.com/stretchr/testify/require"
)

// Released versions parsed with the library. A line that it refuses has an equivalent one here.
func TestCron_AgreesWithLibrary(t *testing.T) {
	for line, same := range map[string]string{
		"*/15 8-18/2 1-7 jan-mar,dec MON-FRI": "", "5/20 09 ? 2/3 5/2": "", "*/90 0-23/24 */31 */5 */7": "",
		"* 22-6 * * *":              "* 22-23,0-6 * * *",
		"50-10/10 * 30-2 nov-feb *": "50,0,10 * 30,31,1,2 11,12,1,2 *",
		"* * * * 7":                 "* * * * 0",
		"* * * * sat-sun":           "* * * * 6,0",
		"* * * * 5-7":               "* * * * 5,6,0",
		"* * * * 0-7":               "* * * * *",
		"* * * * 7-1":               "* * * * 0,1",
		"*\t* * Sept Monday-Thurs":  "* * * 9 1-4",
	} {
		got, err := parseCron(line)
		require.NoError(t, err)
		parsed, err := cron.ParseStandard(cmp.Or(same, line))
		require.NoError(t, err)
		want := parsed.(*cron.SpecSchedule)
		require.Equal(t, calendar{want.Minute & allMinutes, want.Hour & allHours, want.Dom & allDates, want.Month & allMonths, want.Dow & 127, got.eitherDay}, got, line)
	}
}

func TestCron_StarWithStepRequiresBothDayFields(t *testing.T) {
	for line, first := range map[string]string{
		"* * */2 * 2,4":  "2026-06-09T00:00:00Z", // an odd date and a Tuesday
		"* * 1-7 * */7":  "2026-06-07T00:00:00Z",
		"* * 1-31/2 * 2": "2026-06-01T00:00:00Z",
	} {
		at, _ := parsed(t, crontab("UTC", line)).FirstActive(instant(t, "2026-06-01T00:00:00Z"))
		require.Equal(t, instant(t, first), at, line)
	}
}

func TestWarning_NamesSingleMinutes(t *testing.T) {
	warning := func(line string) string { return parsed(t, crontab("UTC", line)).Warning() }
	require.Contains(t, warning("0 9 * * 1-5"), "one minute a day")
	require.Contains(t, warning("*/15 9-17 * * *"), "one minute at a time")
	require.Empty(t, warning("30-59 9 * * *"))
}
