// Package failure decides when the API errors of a ScheduledMachine have lasted long enough to be
// reported, and with which text.
package failure

import (
	"errors"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

const (
	// An API error persists if minAttempts reconciles in a row have failed, over reportDelay.
	reportDelay = 30 * time.Second
	minAttempts = 3
	// newCauseDelay is how long the text of an error has to be the same until it replaces that in the
	// status. Many texts have a port or an ID, and each retry would write the status again.
	newCauseDelay = time.Minute
	// messageLimit is the maximum length of a message in bytes.
	messageLimit = 4096
)

// Series describes consecutive reconciles that have failed.
type Series struct {
	// Attempts is the number of reconciles, and Last the time of the latest.
	Attempts int
	Last     time.Time
	// Counted reports whether the metric includes this machine.
	Counted bool

	first time.Time
	// cause has been the text of the error since causeSince.
	cause      string
	causeSince time.Time
}

// With returns the series after a further error. A conflict changes nothing.
func (s Series) With(err error, now time.Time) Series {
	if apierrors.IsConflict(err) {
		return s
	}
	if s.Attempts == 0 {
		s.first = now
	}
	if cause := Describe(err); cause != s.cause {
		s.cause, s.causeSince = cause, now
	}
	s.Attempts, s.Last = s.Attempts+1, now
	return s
}

// Duration returns the time from the first reconcile to the latest.
func (s Series) Duration() time.Duration { return s.Last.Sub(s.first) }

// Persists reports whether the series is long enough to be reported.
func (s Series) Persists() bool {
	return s.Attempts >= minAttempts && s.Duration() >= reportDelay
}

// IsSteady reports whether the cause may replace an earlier one in the status.
func (s Series) IsSteady() bool { return s.Last.Sub(s.causeSince) >= newCauseDelay }

// Message returns the text for a condition or an event.
func (s Series) Message() string {
	text := "The controller's requests keep failing: " + s.cause
	return strings.ToValidUTF8(text[:min(len(text), messageLimit)], "")
}

// Gauge counts the failing machines. It is implemented by metrics.Metrics.
type Gauge interface{ AddFailing(change int) }

// Tracker stores the Series of each failing ScheduledMachine for one reconciler. Calls for the same
// name must not be concurrent.
type Tracker struct{ byName sync.Map }

// Of returns the stored series, or an empty one.
func (t *Tracker) Of(name types.NamespacedName) Series {
	stored, _ := t.byName.Load(name)
	found, _ := stored.(Series)
	return found
}

// Record stores a series. count is whether the gauge should include the machine.
func (t *Tracker) Record(gauge Gauge, name types.NamespacedName, s Series, count bool) {
	switch {
	case count && !s.Counted:
		gauge.AddFailing(1)
	case !count && s.Counted:
		gauge.AddFailing(-1)
	}
	s.Counted = count
	t.byName.Store(name, s)
}

// Forget ends the series of a machine.
func (t *Tracker) Forget(gauge Gauge, name types.NamespacedName) {
	if stored, found := t.byName.LoadAndDelete(name); found && stored.(Series).Counted {
		gauge.AddFailing(-1)
	}
}

// childError is an error of a child cluster. Its text is only for the log; see childcluster.Explain.
type childError struct{ error }

func (e childError) Unwrap() error { return e.error }

// OfChild marks an error of a request to a child cluster. It returns nil for nil.
func OfChild(err error) error {
	if err == nil {
		return nil
	}
	return childError{err}
}

// Describe returns the text of an error for the status.
func Describe(err error) string {
	if child, ok := errors.AsType[childError](err); ok {
		return childcluster.Explain(child.error).Error()
	}
	return err.Error()
}
