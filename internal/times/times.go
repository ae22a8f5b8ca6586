// Package times compares and converts points in time.
package times

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Earlier returns the earlier of two times. A zero time means never, so the other one is returned.
func Earlier(a, b time.Time) time.Time {
	if sooner := !b.IsZero() && b.Before(a); sooner || a.IsZero() {
		return b
	}
	return a
}

// Micro truncates a time to the precision that the API server stores.
func Micro(t time.Time) metav1.MicroTime { return metav1.NewMicroTime(t.Truncate(time.Microsecond)) }
