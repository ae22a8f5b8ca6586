package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestCommEntry_ReachesTheAgentAsANameOnly(t *testing.T) {
	withLent(t, `"killIfCommands":["comm:code","idea"]`, func(t *testing.T, d hostFixture) {
		config, err := reclaim.Parse(reclaim.ConfigKey, []byte(d.AgentConfig().Data[reclaim.ConfigKey]))
		require.NoError(t, err)
		require.Equal(t, []string{"code", "idea"}, config.MatchCommands)
		require.Equal(t, []string{"idea"}, config.MatchArgvSubstrings)
		d.Start("code")
		d.awaitOut(v1beta1.PhaseDisabled)
		require.Equal(t, "process-match: code", d.SM().Status.Reclaim.Reason)
	})
}

func TestCommEntry_IsToleratedWhileTheScreenIsLocked(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Start("code")
		d.add(`"killIfCommands":["comm:code"],"lendWhileLocked":true`)
		d.w.Pass(5 * time.Minute)
		require.Nil(t, d.Node())
		d.Lock()
		d.AwaitLent(10 * time.Minute)
		d.Unlock()
		d.awaitOut(v1beta1.PhaseDisabled)
	})
}
