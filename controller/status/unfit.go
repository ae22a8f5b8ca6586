package status

import (
	"regexp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EarlierRefusal returns the message of Ready for the condition HostUnfit.
func EarlierRefusal(unfit *metav1.Condition) string {
	return "Unfit since " + unfit.LastTransitionTime.UTC().Format("2006-01-02 15:04 MST") + ": " + unfit.Message
}

// withoutTimeOfDay leaves only the date in a message of EarlierRefusal, so that a report can group the
// hosts that refused in the same evening.
func withoutTimeOfDay(message string) string {
	return regexp.MustCompile(`^(Unfit since \S+) \S+ UTC`).ReplaceAllString(message, "$1")
}
