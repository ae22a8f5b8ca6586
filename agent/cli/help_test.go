package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/internal/help/helptest"
)

func TestAgent_HasHelpAndVersion(t *testing.T) {
	helptest.Check(t, func() *cobra.Command { return newRoot(Env{}, new(bool)) })
}

func TestRun_NamesWrongArguments(t *testing.T) {
	h := newHost(t)
	for line, want := range map[string]string{
		"explain":                "give the PID of one process",
		"explain 1 2":            "give the PID of one process",
		"check reclaim.toml":     `unexpected argument "reclaim.toml"`,
		"run --log-level=loud":   "choose debug, info, warn or error",
		"sync --log-level=trace": "choose debug, info, warn or error",
	} {
		require.Equal(t, ExitUsage, h.run(strings.Fields(line)...), line)
		require.Contains(t, h.err.String(), want)
	}
}

func TestLogLevel_FiltersLinesOfTheJournal(t *testing.T) {
	const debug, info, warning = "<7>level=DEBUG msg=a\n", "<6>level=INFO msg=b\n", "<4>level=WARN msg=c\n"
	for flag, want := range map[string]string{
		"--log-format=text": info + warning, "--log-level=debug": debug + info + warning, "--log-level=Warning": warning, "--log-level=error": "",
	} {
		var out strings.Builder
		var cmd cobra.Command
		logging := addLogFlags(&cmd)
		require.NoError(t, cmd.ParseFlags([]string{flag}))
		log, err := logging.logger(Env{Err: &out, Journal: true})
		require.NoError(t, err)
		log.Debug("a")
		log.Info("b")
		log.Warn("c")
		require.Equal(t, want, out.String(), flag)
	}
}
