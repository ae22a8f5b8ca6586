package workstation

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// BuildAgent builds a static binary of the agent in dir, and returns its path.
func BuildAgent(ctx context.Context, dir string) (string, error) {
	path := filepath.Join(dir, "5spot-reclaim-agent")
	return path, controlplane.Build(ctx, path, "./cmd/5spot-reclaim-agent")
}

// Agent is a running agent.
type Agent struct{ *process.Process }

// Config returns the path of the workstation's reclaim.toml.
func (w *Workstation) Config() string { return filepath.Join(w.dir, "reclaim.toml") }

// Match replaces the configuration by one with these commands.
func (w *Workstation) Match(commands ...string) error {
	quoted := make([]string, len(commands))
	for i, c := range commands {
		quoted[i] = strconv.Quote(c)
	}
	return w.write("reclaim.toml", fmt.Appendf(nil, "match_commands = [%s]\n", strings.Join(quoted, ", ")))
}

// StartAgent runs the agent with that path, like systemd. It skips the check of the machine id.
func (w *Workstation) StartAgent(path string, flags ...string) (*Agent, error) {
	args := append([]string{"run", "--skip-host-id-check", "--config", w.Config(), "--kubeconfig", w.Kubeconfig()}, flags...)
	cmd := exec.Command(path, args...)
	cmd.Env = w.agentEnv()
	p, err := process.Start(cmd)
	return &Agent{p}, err
}

// agentEnv has a directory that is kept across restarts of the agent, and keeps it from the system bus
// of this machine.
func (w *Workstation) agentEnv() []string {
	return append(os.Environ(), "RUNTIME_DIRECTORY="+w.dir, "DBUS_SYSTEM_BUS_ADDRESS=unix:path=/nonexistent")
}

// Ask runs another command of the agent, and returns its output.
func (w *Workstation) Ask(ctx context.Context, path string, args ...string) (string, error) {
	args = append(args, "--skip-host-id-check", "--config", w.Config(), "--kubeconfig", w.Kubeconfig())
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = w.agentEnv()
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// Stop sends SIGTERM to the agent, and returns an error unless its exit code is 0.
func (a *Agent) Stop() error {
	a.End(syscall.SIGTERM)
	return a.ExitError()
}

// Goroutines ends the agent with SIGQUIT, and returns the number of its goroutines.
func (a *Agent) Goroutines() int {
	a.End(syscall.SIGQUIT)
	return strings.Count(a.Log(), "\ngoroutine ")
}
