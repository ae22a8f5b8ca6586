package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/idle"
)

// The result of explain must not depend on the rights of the user: the agent itself has a single
// capability.
func TestCase48_ExplainAgreesWithTheAgent(t *testing.T) {
	proctest.NeedRoot(t)
	dir, err := os.MkdirTemp("", "explain-") //nolint:usetesting // another user cannot enter the test's own directory
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	require.NoError(t, os.Chmod(dir, 0o755)) // another user has to get there
	program, err := idle.Install(dir, "victoria-metrics-prod")
	require.NoError(t, err)
	config := filepath.Join(dir, "reclaim.toml")
	require.NoError(t, os.WriteFile(config, []byte("match_commands = ['victoria-metrics-prod']\n"), 0o600))
	require.NoError(t, os.Chmod(config, 0o644))

	for name, fires := range map[string]bool{program: true, "renamed": false} {
		cmd := idle.Command(program)
		cmd.Args[0] = name
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65533, Gid: 65533}}
		owner := proctest.StartCommand(t, cmd)
		t.Setenv("EXPLAIN", strconv.Itoa(owner.Pid)+" "+config)
		answers := []string{
			answer(proctest.RunInNamespaces(t, "TestExplainOnce", 0)),
			answer(proctest.RunAsNobody(t, "TestExplainOnce")),
			answer(proctest.RunWith(t, "TestExplainOnce", "/proc/self/exe", asAgent)),
		}
		require.Equal(t, []string{answers[0], answers[0], answers[0]}, answers)
		require.Equal(t, fires, strings.Contains(answers[0], "would make this machine leave"), answers[0])
	}
}

// asAgent returns a command that runs with the capabilities of the agent's unit.
func asAgent(command ...string) *exec.Cmd {
	self, _ := os.Executable() // /proc/self would be setpriv's
	return exec.Command("setpriv", append([]string{"--bounding-set=-all,+net_admin", "--inh-caps=-all", "--", self}, command[1:]...)...)
}

// answer returns the output of explain without that of the test binary.
func answer(output string) string {
	_, output, _ = strings.Cut(output, "PID ")
	output, _, _ = strings.Cut(output, "END")
	return output
}

// TestExplainOnce runs in the subprocesses of the test above.
func TestExplainOnce(t *testing.T) {
	if !proctest.InSubprocess() {
		return
	}
	pid, config, _ := strings.Cut(os.Getenv("EXPLAIN"), " ")
	var out bytes.Buffer
	Run(t.Context(), Env{Out: &out, Err: &out, Clock: patientClock{}, Proc: "/proc"}, []string{"explain", pid, "--config", config})
	t.Log(out.String() + "END")
}
