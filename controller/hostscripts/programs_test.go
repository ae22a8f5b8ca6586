package hostscripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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

// The lines of /proc/PID/status move whenever a process wakes up or changes its name.
func TestJoin_FindsAProgramWhoseStatusChanges(t *testing.T) {
	if testing.Short() {
		t.Skip("repeats a join beside a busy process: not run with -short")
	}
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		const rename = `while kill -0 $PPID; do for name in a a-much-longer-1; do printf $name >/proc/$$/comm; done; done`
		busy := exec.CommandContext(t.Context(), "sh", "-c", rename)
		require.NoError(t, busy.Start())
		t.Cleanup(func() { _ = busy.Wait() }) // the context has killed it

		h := newHost(t, path)
		h.runs(t, "java", "java")
		file := filepath.Join(h.root, "proc/9004711/status")
		require.NoError(t, os.Remove(file))
		require.NoError(t, os.Symlink(fmt.Sprintf("/proc/%d/status", busy.Process.Pid), file))
		for range 20 {
			status, output := h.join(t, "java")
			require.Equal(t, StatusProgramRuns, status, output)
		}
	})
}

func TestJoin_RefusesIfTheScanFailsHalfway(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ program, arguments, outputBeforeDeath string }{
		"list of processes": {"grep", "-asH*", "1/comm:systemd"},
		"status":            {"awk", "*/9004711/status", ""},
		"executable":        {"readlink", "*/exe", ""},
		"script":            {"tr", "?000?n*", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHost(t, os.Getenv("PATH"))
			h.runs(t, "java", "java")
			h.program(t, test.program, fmt.Sprintf(`cd "$OLDPWD"; case $* in %s) echo %s; kill -9 $$ ;; esac; exec %s "$@"`,
				test.arguments, test.outputBeforeDeath, need(t, test.program)))
			status, output := h.join(t, "java")
			require.Equal(t, StatusUnchecked, status, output)
		})
	}
}

func TestJoin_IgnoresAProgramThatEndsDuringTheScan(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	h.runs(t, "java", "java")
	h.program(t, "awk", `case $* in */9004711/status) rm -rf proc/9004711 ;; esac; exec `+need(t, "awk")+` "$@"`)
	status, output := h.join(t, "java")
	require.Zero(t, status, output)
	require.False(t, h.has("proc/9004711"))
}
