package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestStatus_ReportsAFileThatTheServiceDoesNotUse(t *testing.T) {
	const armed, inert, shellTool = reclaim.StateArmed, reclaim.StateInert, "reclaim-on-match.sh"
	list, empty := configStatus{Hash: "list", Substrings: 1}, configStatus{Hash: "empty"}
	names := configStatus{Hash: "names", Commands: 1}
	for name, tt := range map[string]struct {
		file     configStatus
		agent    reclaim.AgentState
		reported bool
		code     int
	}{
		"the same list":             {list, reclaim.AgentState{State: armed, ConfigHash: "list"}, false, ExitOK},
		"the same empty list":       {empty, reclaim.AgentState{State: inert, ConfigHash: "empty"}, false, ExitOK},
		"an earlier list":           {list, reclaim.AgentState{State: armed, ConfigHash: "earlier"}, true, ExitOK},
		"an earlier empty list":     {list, reclaim.AgentState{State: inert, ConfigHash: "empty"}, true, ExitFailed},
		"a hidden list":             {list, reclaim.AgentState{State: inert}, true, ExitFailed},
		"a hidden list of names":    {names, reclaim.AgentState{State: inert}, true, ExitFailed},
		"a hidden empty list":       {empty, reclaim.AgentState{State: inert}, true, ExitOK},
		"no file":                   {configStatus{}, reclaim.AgentState{State: armed, ConfigHash: "list"}, false, ExitOK},
		"a stopped service":         {list, reclaim.AgentState{State: reclaim.StateStandby, ConfigHash: "earlier"}, false, ExitFailed},
		"the shell tool":            {list, reclaim.AgentState{State: armed, Version: shellTool}, false, ExitOK},
		"the shell tool, not armed": {list, reclaim.AgentState{State: inert, Version: shellTool}, false, ExitOK},
	} {
		s := status{Configuration: tt.file, Node: nodeStatus{Standing: node.Present}, Agent: &tt.agent}
		var out strings.Builder
		require.NoError(t, printStatus(&out, s))
		require.Equal(t, tt.reported, strings.Contains(out.String(), "the service does not use"), name)
		require.Equal(t, tt.code, s.code(), name)
	}
}
