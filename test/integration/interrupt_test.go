package integration

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

func TestCommands_EndOnASignalWhileTheyReadAPipe(t *testing.T) {
	t.Parallel()
	for source, commands := range map[string][]string{
		"./cmd/5spot-reclaim-agent": {"check --config", "explain 1 --config"},
		"./tools/kubectl-fivespot":  {"status --kubeconfig", "lend --dry-run=client --from"},
	} {
		program := filepath.Join(t.TempDir(), "program")
		require.NoError(t, controlplane.Build(t.Context(), program, source))
		for _, command := range commands {
			for _, signal := range []os.Signal{syscall.SIGINT, syscall.SIGTERM} {
				t.Run(command+" "+signal.String(), func(t *testing.T) { interruptRead(t, signal, program, strings.Fields(command)) })
			}
		}
	}
}

// interruptRead adds a named pipe to the arguments, and sends the signal once the program has opened it.
func interruptRead(t *testing.T, signal os.Signal, program string, args []string) {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	pipe := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	cmd := exec.CommandContext(ctx, program, append(args, pipe)...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	require.NoError(t, cmd.Start())
	eventually(t, func(c *assert.CollectT) {
		writer, err := os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		require.NoError(c, err)
		t.Cleanup(func() { writer.Close() })
	})
	require.NoError(t, cmd.Process.Signal(signal))
	require.EqualError(t, cmd.Wait(), "exit status 1")
	require.Contains(t, stderr.String(), signal.String())
}
