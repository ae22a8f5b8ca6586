package manager

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"5spot.finos.org/node-reclaim/internal/help/helptest"
)

func TestOptions_RejectsSeveralNamespaces(t *testing.T) {
	for namespace, valid := range map[string]bool{"": true, "team-a": true, "team-a,team-b": false, "*": false} {
		err := Options{LogFormat: "text", Namespace: namespace}.validate()
		if valid {
			require.NoError(t, err)
			continue
		}
		require.ErrorContains(t, err, `--namespace "`+namespace+`" is not a valid namespace name`)
	}
	require.Nil(t, watched(""))
	require.Equal(t, map[string]cache.Config{"team-a": {}}, watched("team-a"))
}

func TestCommand_PrintsVersionWithoutCluster(t *testing.T) {
	command := Command()
	var out bytes.Buffer
	command.SetOut(&out)
	command.SetArgs([]string{"version"})
	require.NoError(t, command.ExecuteContext(t.Context()))
	require.Regexp(t, `^version: dev\ncommit: .+\ndate: .+\ngo: +go1`, out.String())
}

func TestCommand_HasHelpAndVersion(t *testing.T) { helptest.Check(t, Command) }

func TestFromEnvironment_IgnoresVersion(t *testing.T) {
	require.NoError(t, fromEnvironment(Command().Flags(), func(name string) (string, bool) { return "v1.5.0", name == "FIVESPOT_VERSION" }))
}

func TestLogLevel_FiltersLines(t *testing.T) {
	const pasted = " 'DEBUG'\r"
	for level, lines := range map[string]int{"": 2, "info": 2, "debug": 3, pasted: 3, "error": 1} {
		for _, format := range []string{"text", "json"} {
			var out strings.Builder
			var flags pflag.FlagSet
			o := Options{LogTo: &out}
			o.addFlags(&flags)
			require.NoError(t, flags.Set("log-format", format))
			require.NoError(t, fromEnvironment(&flags, func(name string) (string, bool) { return level, name == "FIVESPOT_LOG_LEVEL" }))
			log := o.logger()
			log.V(8).Info("body of a Secret")
			log.V(1).Info("detail")
			log.Info("event")
			log.Error(nil, "fault")
			require.Equal(t, lines, strings.Count(out.String(), "\n"), "%q: %s", level, &out)
		}
	}
	require.ErrorContains(t, Command().ParseFlags([]string{"--log-level=debug-4"}), "choose debug, info, warn or error")
}
