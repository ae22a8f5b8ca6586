package schedule

import (
	"fmt"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// WithAnswer returns the schedule of a reference whose provider reports active, and the opposite
// from change on. A zero change means that the provider announces none.
func (s Schedule) WithAnswer(active bool, change time.Time) Schedule {
	always := []calendar{{minutes: allMinutes, hours: allHours, dates: allDates, months: allMonths, weekdays: 1<<7 - 1}}
	switch {
	case active && change.IsZero():
		s.windows = always
	case active && change.After(s.openUntil):
		s.openUntil = change
	case !active && !change.IsZero():
		s.windows, s.closedUntil = always, change
	}
	return s
}

// Sessions has the fields of the specs of TimeBasedSpotSchedule and CapitalMarketsSchedule.
type Sessions struct {
	Timezone string `json:"timezone"`

	v1beta1.Window `json:",inline"`
	Enabled        *bool `json:"enabled"`

	Sessions    []v1beta1.Window `json:"sessions"`
	Holidays    []string         `json:"holidays"`
	EarlyCloses []EarlyClose     `json:"earlyCloses"`
}

// EarlyClose is a date on which the sessions end after CloseHour, from 0 to 23.
type EarlyClose struct {
	Date      string `json:"date"`
	CloseHour int    `json:"closeHour"`
}

// maxSessions bounds the work of one search, whatever the provider's own schema admits.
const maxSessions = 100

// WithSessions returns the schedule of a reference to a provider with that spec, in the provider's
// time zone. A session without days or hours is never open. An error names the provider's field.
func (s Schedule) WithSessions(spec Sessions) (_ Schedule, err error) {
	if s.zone, err = ParseZone("spec.timezone", spec.Timezone); err != nil {
		return Schedule{}, err
	}
	if spec.Enabled != nil && !*spec.Enabled {
		return s, nil
	}
	if len(spec.Sessions) > maxSessions {
		return Schedule{}, fmt.Errorf("spec.sessions: must have at most %d items", maxSessions)
	}
	if err := s.addSession("spec", spec.Window); err != nil {
		return Schedule{}, err
	}
	for i, session := range spec.Sessions {
		if err := s.addSession(fmt.Sprintf("spec.sessions[%d]", i), session); err != nil {
			return Schedule{}, err
		}
	}
	s.closes = map[int64]time.Time{}
	for i, early := range spec.EarlyCloses {
		if err := s.closeAt(fmt.Sprintf("spec.earlyCloses[%d].date", i), early.Date, min(early.CloseHour, 23)+1); err != nil {
			return Schedule{}, err
		}
	}
	for i, holiday := range spec.Holidays {
		if err := s.closeAt(fmt.Sprintf("spec.holidays[%d]", i), holiday, 0); err != nil {
			return Schedule{}, err
		}
	}
	return s, nil
}

func (s *Schedule) addSession(field string, session v1beta1.Window) error {
	if len(session.DaysOfWeek) == 0 || len(session.HoursOfDay) == 0 {
		return nil
	}
	window, err := parseWindow(field, session)
	s.windows = append(s.windows, window)
	return err
}

// closeAt ends the windows of a date at the start of an hour, unless they end earlier.
func (s *Schedule) closeAt(field, date string, hour int) error {
	day, err := parseDate(date)
	if err != nil {
		return fmt.Errorf("%s: %q is not a valid date, for example 2026-12-24", field, date)
	}
	at := day.Add(time.Duration(max(hour, 0)) * time.Hour)
	if other, listed := s.closes[day.Unix()]; !listed || at.Before(other) {
		s.closes[day.Unix()] = at
	}
	return nil
}

// InSession reports whether t is covered without except and openUntil.
func (s Schedule) InSession(t time.Time) bool {
	s.except, s.openUntil = nil, time.Time{}
	return s.Active(t)
}

// SessionEnd returns when the sessions are next closed from t on, also by except, but regardless of
// openUntil. That is t if they are closed now. ok is false if they stay open for nine years.
func (s Schedule) SessionEnd(t time.Time) (at time.Time, ok bool) {
	s.openUntil = time.Time{}
	return s.first(t, false)
}
