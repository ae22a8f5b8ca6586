package v1beta1

import (
	"strconv"
	"strings"
	"time"
)

// defaultReturnAfter is the default of spec.returnAfter. It is not a default in the CRD, because
// the API server would also set it with afterReclaim: Hold, which excludes returnAfter.
const defaultReturnAfter = 12 * time.Hour

// ReturnDelay returns spec.returnAfter as a duration.
func (s *ScheduledMachineSpec) ReturnDelay() time.Duration {
	if days, inDays := strings.CutSuffix(s.ReturnAfter, "d"); inDays {
		if n, err := strconv.Atoi(days); err == nil {
			return time.Duration(n) * 24 * time.Hour
		}
	}
	delay, err := time.ParseDuration(s.ReturnAfter)
	if err != nil {
		return defaultReturnAfter
	}
	return delay
}

// Returns reports whether a reclaimed machine is released automatically.
func (s *ScheduledMachineSpec) Returns() bool {
	return s.AfterReclaim != Hold && s.AfterReclaim != DisableSchedule
}
