package hostscripts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoin_NamesTheProcessInTheJournalOnly(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for entry, want := range map[string]string{
			"steam":     `Process 9004711 (kate) matches "steam" of spec.killIfCommands by its arguments`,
			"kate":      `Process 9004711 (kate) matches "kate" of spec.killIfCommands by its name`,
			"comm:kate": `Process 9004711 (kate) matches "kate" of spec.killIfCommands by its name`,
		} {
			h := newHost(t, path)
			h.program(t, "logger", `echo "$*" >>journal`)
			h.runs(t, "kate", "/usr/bin/kate", "/home/kim/private/steam")
			status, output := h.join(t, entry)
			require.Equal(t, StatusProgramRuns, status, output)
			require.NotContains(t, output, "private")
			if entry == "steam" {
				require.NotContains(t, output, "kate", "k0smotron would log a program that is not listed")
			}
			if !h.prefersApplets(t) {
				require.Contains(t, h.read(t, "journal"), want)
				require.NotContains(t, h.read(t, "journal"), "private")
			}
		}
	})
}

func TestJoin_CommIgnoresArguments(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		h.runs(t, "vim", "vim", "/home/kim/code", "comm:code")
		status, output := h.join(t, "comm:code")
		require.Zero(t, status, output)
	})
}
