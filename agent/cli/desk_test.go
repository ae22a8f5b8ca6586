package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestLendWhileLocked_WithoutLogindProgramsCount(t *testing.T) {
	h := newHost(t)
	h.proc.Add(9000010, proctest.Process{Comm: "java"})
	path := h.config(" " + reclaim.ConfigLendWhileLocked + " \r\n" + java)
	require.Equal(t, ExitMatch, h.run("check", "--config", path))
	h.run("status", "--config", path, "--kubeconfig", "/nowhere")
	require.Regexp(t, `desk: +logind does not answer: .*system_bus_socket.*; listed programs trigger a reclaim; the machine may suspend`, h.out.String())
	h.run("status", "-o", "json", "--config", path, "--kubeconfig", "/nowhere")
	require.Contains(t, h.out.String(), `"lendWhileLocked": true`)
	h.run("status", "-o", "json", "--config", h.config("match_argv_substrings = ['"+reclaim.ConfigLendWhileLocked+"']"), "--kubeconfig", "/nowhere")
	require.NotContains(t, h.out.String(), "lendWhileLocked")
}
