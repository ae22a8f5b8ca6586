package schedule

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// openings returns the periods in which s is open from Monday, 1 June 2026, until Friday, as days
// and hours in UTC.
func openings(s Schedule) string {
	var all []string
	friday := time.Date(2026, 6, 5, 0, 0, 0, 0, time.UTC)
	for at, ok := s.FirstActive(friday.AddDate(0, 0, -4)); ok && at.Before(friday); at, ok = s.NextStart(at) {
		period := at.Format("Mon15-")
		if end, ends := s.NextEnd(at); ends {
			period += end.Format("Mon15")
		}
		all = append(all, period)
	}
	return strings.Join(all, " ")
}

func fromYAML[T any](t *testing.T, text string) (value T) {
	t.Helper()
	require.NoError(t, yaml.UnmarshalStrict([]byte("{"+text+"}"), &value))
	return value
}

func TestWithSessions_FollowsTheProvidersSpec(t *testing.T) {
	const days = "daysOfWeek: [mon-wed], hoursOfDay: ['9-16']"
	for _, tt := range []struct{ own, provider, want string }{
		{"", days + ", timezone: 'Europe/Zurich '", "Mon07-Mon15 Tue07-Tue15 Wed07-Wed15"},
		{"", days + ", enabled: false", ""},
		{"", "daysOfWeek: [mon]", ""},
		{"", "sessions: [{" + days + "}], holidays: ['2026-06-01T00:00:00Z'], earlyCloses: [{date: '2026-06-02', closeHour: 12}]", "Tue09-Tue13 Wed09-Wed17"},
		{"", "sessions: [{daysOfWeek: [mon-tue], hoursOfDay: ['0-23']}], earlyCloses: [{date: '2026-06-01', closeHour: 0}]", "Mon00-Mon01 Tue00-Wed00"},
		{"openUntil: '2026-06-03T02:00:00Z', except: ['2026-06-02T00:00:00Z']", days, "Mon00-Tue00 Wed00-Wed02 Wed09-Wed17"},
	} {
		s, err := parsed(t, fromYAML[v1beta1.Schedule](t, "name: a, "+tt.own)).WithSessions(fromYAML[Sessions](t, tt.provider))
		require.NoError(t, err)
		require.Equal(t, tt.want, openings(s), tt.provider)
	}
	for provider, message := range map[string]string{
		"timezone: Mars":           "spec.timezone: ",
		"holidays: ['2026-02-30']": "spec.holidays[0]: ",
		"sessions: [{daysOfWeek: [mon], hoursOfDay: ['24']}]": "spec.sessions[0].hoursOfDay[0]: ",
	} {
		_, err := Schedule{}.WithSessions(fromYAML[Sessions](t, provider))
		require.ErrorContains(t, err, message)
	}
}

func TestWithAnswer_KeepsExcept(t *testing.T) {
	s := parsed(t, v1beta1.Schedule{Name: "a", Except: []string{"2026-06-03"}})
	change := instant(t, "2026-06-02T05:00:00Z")
	require.Equal(t, "Mon00-Wed00 Thu00-", openings(s.WithAnswer(true, time.Time{})))
	require.Equal(t, "Mon00-Tue05", openings(s.WithAnswer(true, change)))
	require.Equal(t, "Tue05-Wed00 Thu00-", openings(s.WithAnswer(false, change)))
	require.Empty(t, openings(s.WithAnswer(false, time.Time{})))
}

func TestExcepted_OnlyWhenItIsTheReason(t *testing.T) {
	s := parsed(t, excepted(crontab("UTC", "* 9-17 * * 1-5"), "2026-06-02/2026-06-03", "2026-06-06"))
	for at, entry := range map[string]string{
		"2026-06-01T08:00:00Z": "", "2026-06-01T20:00:00Z": "2026-06-02/2026-06-03", "2026-06-03T10:00:00Z": "2026-06-02/2026-06-03", "2026-06-06T10:00:00Z": "",
	} {
		require.Equal(t, entry, s.Excepted(instant(t, at)), at)
	}
}

func TestNextEnd_FindsADistantDate(t *testing.T) {
	always := window("UTC", "mon-sun", "0-23")
	holiday, err := parsed(t, always).WithSessions(Sessions{Holidays: []string{"2028-01-01"}})
	require.NoError(t, err)
	for _, s := range []Schedule{holiday, parsed(t, excepted(always, "2028-01-01"))} {
		end, _ := s.NextEnd(instant(t, "2026-06-01T00:00:00Z"))
		require.Equal(t, instant(t, "2028-01-01T00:00:00Z"), end)
	}
}
