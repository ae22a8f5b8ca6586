package process

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func shell(t *testing.T, script string) *Process {
	t.Helper()
	p, err := Start(exec.Command("sh", "-c", script))
	require.NoError(t, err)
	t.Cleanup(func() { p.End(syscall.SIGKILL) })
	return p
}

func TestProcess_StopEndsItWithSIGTERM(t *testing.T) {
	p := shell(t, `trap 'echo end >&2; exit 3' TERM; echo begin; while :; do sleep 0.01; done`)
	require.Eventually(t, func() bool { return p.Log() == "begin\n" }, time.Minute, time.Millisecond)
	require.True(t, p.Running())
	require.NoError(t, p.Stop())
	require.False(t, p.Running())
	require.Equal(t, "begin\nend\n", p.Log())
	require.ErrorContains(t, p.ExitError(), "exit status 3")
}

func TestAwaitReady(t *testing.T) {
	answers := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if answers++; answers < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprint(w, "text")
	}))
	defer server.Close()
	require.NoError(t, shell(t, "sleep 60").AwaitReady(server.URL))
	require.Equal(t, 3, answers)

	err := shell(t, "echo no such flag; exit 1").AwaitReady("http://" + FreeAddress())
	require.ErrorContains(t, err, "sh: it has ended: no such flag")
}

func TestProcess_EndsWithItsStarter(t *testing.T) {
	startAndKill(t, func() string {
		seconds := fmt.Sprintf("600.%d", os.Getpid())
		_, err := Start(exec.Command("sleep", seconds))
		require.NoError(t, err)
		return seconds
	})
}

// startAndKill runs the test again in a process of its own, which calls start, and kills that
// process. The program that was started has to end. start returns a unique argument of the program.
func startAndKill(t *testing.T, start func() string) (argument string) {
	t.Helper()
	const asStarter = "TEST_RUN_AS_STARTER"
	if os.Getenv(asStarter) != "" {
		fmt.Println(start())
		<-time.After(time.Hour) // without a timer, the runtime would end the process as deadlocked
	}
	starter := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	starter.Env = append(os.Environ(), asStarter+"=1")
	out, err := starter.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, starter.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	argument = strings.TrimSpace(line)
	runs := func() bool { return exec.Command("pgrep", "--full", regexp.QuoteMeta(argument)+"( |$)").Run() == nil }
	require.Eventually(t, runs, time.Minute, 10*time.Millisecond) // exec sets the arguments last
	require.NoError(t, starter.Process.Kill())
	require.Eventually(t, func() bool { return !runs() }, time.Minute, 10*time.Millisecond, "the program still runs")
	require.Error(t, starter.Wait())
	return argument
}

func TestCleanup_StopsInReverseOrder(t *testing.T) {
	var c Cleanup
	var order []string
	for _, name := range []string{"first", "second"} {
		c.Add(func() error { order = append(order, name); return nil })
	}
	c.Run(func(ctx context.Context) error { <-ctx.Done(); order = append(order, "run"); return ctx.Err() })
	require.ErrorIs(t, c.Stop(), context.Canceled)
	require.Equal(t, []string{"run", "second", "first"}, order)
	require.NoError(t, c.Stop(), "nothing is stopped twice")
}
