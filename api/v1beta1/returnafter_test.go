package v1beta1

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReturnDelay(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"": 12 * time.Hour, "0s": 0, "90s": 90 * time.Second, "30m": 30 * time.Minute, "12h": 12 * time.Hour, "7d": 7 * 24 * time.Hour,
	} {
		require.Equal(t, want, (&ScheduledMachineSpec{ReturnAfter: text}).ReturnDelay(), text)
	}
}
