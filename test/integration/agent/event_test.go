package agent

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// waiting is a program that executes itself again when it reads a line. A sweep cannot see that,
// because PID, start time and name stay the same. Only the kernel's event shows it.
type waiting struct {
	name  string
	pid   int
	input io.Writer
}

// startWaiting starts the program. Call it before the agent runs, so that the agent receives no
// event for this first start.
func startWaiting(t *testing.T, name string) waiting {
	t.Helper()
	link := filepath.Join(t.TempDir(), name)
	require.NoError(t, os.Symlink("/bin/bash", link))
	cmd := exec.Command(link, "-c", `read -r line; exec "$0" -c 'read -r line'`, link)
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	return waiting{name: name, pid: proctest.StartCommand(t, cmd).Pid, input: input}
}

// matchByEvent lists the program, which exempts it from sweeps as already running. It then lets the
// program call exec, and waits until that event has caused a request.
func (p waiting) matchByEvent(t *testing.T, w *workstation.Workstation, record string, log func() string) {
	t.Helper()
	awaitFirstSweep(t, record)
	require.NoError(t, w.Match(p.name))
	for _, text := range []string{`"alreadyRunning":["` + p.name + `"]`, `"mode":"proc-connector`} {
		_, err := w.AwaitState(t.Context(), text)
		require.NoError(t, err, "%s", later(log))
	}
	_, err := io.WriteString(p.input, "\n")
	require.NoError(t, err)
	require.NoError(t, w.Await(t.Context(), "requested"), "%s", later(log))
	match := regexp.MustCompile(fmt.Sprintf(`match\.pid=%d .*match\.source=exec`, p.pid))
	require.Eventually(t, func() bool { return match.MatchString(log()) }, waitTimeout, poll, "%s", later(log))
}

// awaitFirstSweep waits for the agent's record. Until then, running programs match new entries.
func awaitFirstSweep(t *testing.T, record string) {
	t.Helper()
	require.Eventually(t, func() bool {
		_, err := os.Stat(record)
		return err == nil
	}, waitTimeout, poll, "the first sweep does not end")
}
