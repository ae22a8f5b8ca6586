package watch

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/procevents"
	"5spot.finos.org/node-reclaim/agent/proctest"
)

// owner is the command that the agent matches. No other process on this machine has that name.
func owner() string { return fmt.Sprintf("own-%d", os.Getpid()) }

// agent is an Observer in another process. It matches the command owner(), and prints its results.
type agent struct {
	t     *testing.T
	cmd   *exec.Cmd
	lines chan line
}

// line is a line of the agent's output.
type line struct {
	Mode     *Mode
	Match    *Match
	Counters Counters
}

// startAgent starts the agent in new namespaces, given as CLONE_NEW… flags, with a receive buffer
// of that many bytes.
func startAgent(t *testing.T, namespaces uintptr, receiveBuffer int) *agent {
	t.Helper()
	proctest.NeedProcessEvents(t)
	cmd := exec.Command("/proc/self/exe", "-test.run=^TestObserverProcess$")
	// The agent is killed in the end, and cannot remove its temporary files itself.
	cmd.Env = append(os.Environ(), "OWNER="+owner(), "RECEIVE_BUFFER="+strconv.Itoa(receiveBuffer), "TMPDIR="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: namespaces}
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	a := &agent{t: t, cmd: cmd, lines: make(chan line, 1000)}
	read := make(chan struct{})
	go func() {
		defer close(read)
		a.listen(out)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-read
		_ = cmd.Wait()
	})
	return a
}

// listen reads the agent's output until it ends.
func (a *agent) listen(out io.Reader) {
	for scanner := bufio.NewScanner(out); scanner.Scan(); {
		var l line
		if json.Unmarshal(scanner.Bytes(), &l) != nil {
			continue
		}
		select {
		case a.lines <- l:
		default:
		}
	}
}

// TestObserverProcess runs as the agent of the tests below.
func TestObserverProcess(t *testing.T) {
	receiveBuffer, err := strconv.Atoi(os.Getenv("RECEIVE_BUFFER"))
	if err != nil {
		return
	}
	if os.Getpid() == 1 {
		require.NoError(t, syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""))
		require.NoError(t, syscall.Mount("proc", "/proc", "proc", 0, ""))
		proctest.Sleeper(t, "other") // or else it would be alone
	}
	o := New(Options{
		Root: "/proc", Self: os.Getpid(), Clock: clock.RealClock{}, Log: slog.New(slog.DiscardHandler), Beat: func() {},
		Dial: func(ctx context.Context) (Feed, error) {
			for { // the programs of other tests can fill a small buffer before the kernel has answered
				if feed, err := procevents.Dial(ctx, receiveBuffer); !errors.Is(err, procevents.ErrOverflow) {
					return feed, err
				}
			}
		},
	})
	go func() { _ = o.Run(t.Context()) }()
	o.Arm(commands(os.Getenv("OWNER")))
	tell := json.NewEncoder(os.Stdout)
	again := false
	for { // until it is killed
		l := line{}
		select {
		case r := <-o.Modes():
			l.Mode = &r
		case m := <-o.Matches():
			l.Match = &m
			again = true
		case <-time.After(100 * time.Millisecond):
			if again {
				o.Arm(commands(os.Getenv("OWNER")))
				again = false
			}
		}
		l.Counters = o.Counters()
		require.NoError(t, tell.Encode(l))
	}
}

// until reads the agent's output until a line satisfies want.
func (a *agent) until(what string, want func(line) bool) line {
	a.t.Helper()
	deadline := time.After(60 * time.Second)
	for {
		select {
		case l := <-a.lines:
			if want(l) {
				return l
			}
		case <-deadline:
			require.FailNow(a.t, "no such output of the agent: "+what)
		}
	}
}

func (a *agent) mode() Mode {
	a.t.Helper()
	return *a.until("its mode", func(l line) bool { return l.Mode != nil }).Mode
}

func (a *agent) finds(pid int) {
	a.t.Helper()
	a.until(fmt.Sprintf("process %d", pid), func(l line) bool { return l.Match != nil && l.Match.PID == pid })
}

func (a *agent) signal(s os.Signal) { require.NoError(a.t, a.cmd.Process.Signal(s)) }

// stopWhenSubscribed sends SIGSTOP once the agent is armed and receives events.
func (a *agent) stopWhenSubscribed() {
	a.t.Helper()
	require.Equal(a.t, ModeConnector, a.mode().Name)
	a.until("its first sweep", func(l line) bool { return l.Counters.Sweeps > 0 })
	a.signal(syscall.SIGSTOP)
}

// sleeps reports whether all threads of the agent sleep. One that spins is runnable, however little
// CPU time it gets.
func (a *agent) sleeps() bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", a.cmd.Process.Pid))
	for _, thread := range threads {
		if stat, _ := os.ReadFile(thread); !strings.Contains(string(stat), ") S ") {
			return false
		}
	}
	return len(threads) > 0
}

// burst executes n programs, with a shell that replaces itself repeatedly.
func burst(t *testing.T, n int) {
	t.Helper()
	const again = `[ "$1" = 0 ] || exec /bin/sh -c "$0" "$0" $(($1-1))`
	require.NoError(t, exec.Command("/bin/sh", "-c", again, again, strconv.Itoa(n)).Run())
}

func TestCase21_AnotherPIDNamespace(t *testing.T) {
	proctest.NeedProcessEvents(t)
	listener, err := procevents.Dial(t.Context(), procevents.ReceiveBuffer) // makes the kernel send events to all sockets
	require.NoError(t, err)
	defer listener.Close()

	a := startAgent(t, syscall.CLONE_NEWPID|syscall.CLONE_NEWNS, procevents.ReceiveBuffer)
	mode := a.mode()
	require.Equal(t, ModePoll, mode.Name)
	require.Contains(t, mode.Why, "no ACK within 1s")
	proctest.Sleeper(t, owner())
	l := a.until("some more sweeps", func(l line) bool { return l.Counters.Sweeps > 5 })
	require.Zero(t, l.Counters.Execs, "the host's events are ignored")
	require.Nil(t, l.Match)
}

func TestCase23_AnotherNetworkNamespace(t *testing.T) {
	a := startAgent(t, syscall.CLONE_NEWNET, procevents.ReceiveBuffer)
	mode := a.mode()
	require.Equal(t, ModePoll, mode.Name)
	require.Contains(t, mode.Why, "in a network namespace of its own")
	a.finds(proctest.Sleeper(t, owner()).Pid)
}

func TestCase26_StoppedDuringABurstOfExecs(t *testing.T) {
	// The default buffer may just hold 20,000 events. Half of it cannot. Both are scaled down, because
	// 20,000 programs take more than ten CPU seconds.
	const scale = 40
	a := startAgent(t, 0, procevents.ReceiveBuffer/2/scale)
	a.stopWhenSubscribed()
	stopped := time.Now()
	burst(t, 10_000/scale)
	java := proctest.Sleeper(t, owner())
	burst(t, 10_000/scale)
	<-time.After(3*time.Second - time.Since(stopped))
	a.signal(syscall.SIGCONT)
	a.finds(java.Pid)
	require.NoError(t, java.Kill())
	a.until("the overflow", func(l line) bool {
		if l.Mode != nil { // its reason changes while processes of other tests cannot be read
			require.Equal(t, ModeConnector, l.Mode.Name)
		}
		return l.Counters.Overflows > 0
	})
	java = proctest.Sleeper(t, owner())
	a.finds(java.Pid)
	require.NoError(t, java.Kill())

	t.Run("Case 27 and then it does not spin", func(t *testing.T) {
		inARow := 0 // one reading can miss a goroutine that moves to another thread
		require.Eventually(t, func() bool {
			if inARow++; !a.sleeps() {
				inARow = 0
			}
			return inARow == 3
		}, time.Minute, 10*time.Millisecond)
	})
}

func TestCase28_ATinyReceiveBuffer(t *testing.T) {
	a := startAgent(t, 0, 4096)
	a.stopWhenSubscribed() // an agent that is quick enough never overflows
	burst(t, 100)
	java := proctest.Sleeper(t, owner())
	burst(t, 100)
	a.signal(syscall.SIGCONT)
	a.finds(java.Pid)
	require.NoError(t, java.Kill())
	a.until("an overflow", func(l line) bool { return l.Counters.Overflows > 0 })
}

func TestCase30_FindsARealRunningProcess(t *testing.T) {
	java := proctest.Sleeper(t, owner())
	a := startAgent(t, 0, procevents.ReceiveBuffer)
	a.finds(java.Pid)
}
