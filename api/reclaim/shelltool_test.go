package reclaim

import (
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// With a longer interval, one failed renewal would keep pods off the Node of a trial.
func TestShellTool_RenewsItsStateTwiceWithinTheTimeout(t *testing.T) {
	script, err := os.ReadFile("../../tools/reclaim-on-match.sh")
	require.NoError(t, err)
	match := regexp.MustCompile(`(?m)^readonly RENEW_MS=(\d+)\b`).FindSubmatch(script)
	require.NotNil(t, match, "the shell tool has no RENEW_MS")
	interval, err := time.ParseDuration(string(match[1]) + "ms")
	require.NoError(t, err)
	require.Less(t, 2*interval, AgentState{}.Timeout())
}
