// Package helptest checks what the command lines of all programs have in common.
package helptest

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/internal/version"
)

// Check requires that --version works, that each help page fits its width, and that each command
// has examples whose flags and arguments the program accepts.
func Check(t *testing.T, newRoot func() *cobra.Command) {
	t.Helper()
	root := newRoot()
	require.Equal(t, root.DisplayName()+" version "+version.Get().Version+"\n", Output(t, newRoot(), "--version"))
	for _, cmd := range append(root.Commands(), root) {
		path := strings.Fields(strings.TrimPrefix(cmd.CommandPath(), root.CommandPath()))
		page := Output(t, newRoot(), append(path, "--help")...)
		for line := range strings.SplitSeq(page, "\n") {
			require.LessOrEqual(t, len([]rune(line)), help.Columns, line)
		}
		require.Contains(t, page, "Examples:")
		require.Contains(t, cmd.Example, cmd.CommandPath())
		for line := range strings.Lines(strings.ReplaceAll(cmd.Example, "\\\n", "")) {
			checkExample(t, newRoot(), line)
		}
	}
}

func checkExample(t *testing.T, root *cobra.Command, line string) {
	t.Helper()
	code, _, _ := strings.Cut(line, "#")
	_, arguments, found := strings.Cut(code, root.CommandPath())
	if !found {
		return
	}
	cmd, rest, err := root.Find(strings.Fields(arguments))
	require.NoError(t, err, line)
	require.NoError(t, cmd.ParseFlags(rest), line)
	require.NoError(t, cmd.ValidateArgs(cmd.Flags().Args()), line)
}

// Output returns the standard output of a command line, which has to succeed.
func Output(t *testing.T, root *cobra.Command, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetArgs(args)
	require.NoError(t, root.ExecuteContext(t.Context()))
	return out.String()
}
