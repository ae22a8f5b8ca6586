package process

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// manualClock is a clock whose timers fire only when the test sends to ticks.
type manualClock struct {
	clock.Clock
	ticks chan time.Time
}

func (c manualClock) NewTimer(time.Duration) clock.Timer { return c }
func (c manualClock) C() <-chan time.Time                { return c.ticks }
func (manualClock) Reset(time.Duration) bool             { return true }
func (manualClock) Stop() bool                           { return true }

// manualReader is a Reader whose reads time out only in abandon. With a real timeout, a busy machine
// would also abandon reads that do not block.
type manualReader struct {
	*Reader
	t                *testing.T
	ticks            chan time.Time
	abandoned, found chan int
}

func newManualReader(t *testing.T, fs *FS) *manualReader {
	r := &manualReader{t: t, ticks: make(chan time.Time), abandoned: make(chan int), found: make(chan int, 1)}
	r.Reader = fs.NewReader(manualClock{ticks: r.ticks}, time.Second, func(pid int) { r.abandoned <- pid })
	t.Cleanup(r.Close)
	return r
}

func (r *manualReader) startSweep(m *match.Matcher) {
	go func() { r.found <- sweep(r.t, r.Reader, m) }()
}

// abandon fires the timer until the read in progress is abandoned, and returns the reported PID.
func (r *manualReader) abandon() int {
	r.t.Helper()
	for deadline := time.After(time.Minute); ; {
		select {
		case r.ticks <- time.Time{}:
		case pid := <-r.abandoned:
			return pid
		case <-deadline:
			r.t.Fatal("the read is not abandoned")
		}
	}
}

// result waits for the sweep, which must not block or report a further process.
func (r *manualReader) result() (pid int) {
	r.t.Helper()
	select {
	case pid = <-r.found:
	case <-time.After(time.Minute):
		r.t.Fatal("the sweep does not end")
	}
	return pid
}

// awaitRead waits until a worker has opened the blocking arguments of a process. The read returns
// when the file is closed.
func awaitRead(t *testing.T, tree proctest.Tree, pid int) *os.File {
	t.Helper()
	w, err := os.OpenFile(filepath.Join(tree.Root, strconv.Itoa(pid), "cmdline"), os.O_WRONLY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = w.Close() })
	return w
}

func awaitUnblocked(t *testing.T, fs *FS) {
	t.Helper()
	require.Eventually(t, func() bool { return fs.Blocked() == 0 }, time.Minute, time.Millisecond)
}

func TestCase19_AReadThatBlocks(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "tool"})
	tree.Block(9, "cmdline")
	tree.Add(10, proctest.Process{Comm: "java", Argv: []string{"java", "com.example.Main"}})
	fs := open(t, tree.Root)
	r := newManualReader(t, fs)

	r.startSweep(match.New(reclaim.Config{MatchCommands: []string{"java"}, MatchArgvSubstrings: []string{"x"}}))
	require.Equal(t, 10, r.result(), "names come before arguments")
	r.startSweep(substrings("no such thing"))
	awaitRead(t, tree, 9)
	require.Equal(t, 9, r.abandon())
	require.Zero(t, r.result())
	r.startSweep(substrings("com.example.Main"))
	require.Equal(t, 10, r.result(), "process 9 is neither read nor reported again")
	require.Equal(t, 1, fs.Blocked())
}

func TestCase19_NameMatchesWhileArgumentsBlock(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "java"})
	tree.Block(9, "cmdline")
	require.True(t, matches(t, open(t, tree.Root), 9, match.New(reclaim.Config{
		MatchCommands: []string{"java"}, MatchArgvSubstrings: []string{"x"},
	})))
}

func TestCase19_BlockedReadDoesNotDelayShutdown(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "tool"})
	tree.Block(9, "cmdline")
	fs := open(t, tree.Root)
	r := fs.NewReader(clock.RealClock{}, time.Hour, nil)
	defer r.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err := r.Check(ctx, 9, substrings("x"))
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.Zero(t, fs.Blocked(), "the read may only have begun, so the next sweep must not skip the process")
}

func TestCase50_ManyProcessesWhoseArgumentsBlock(t *testing.T) {
	tree := proctest.NewTree(t)
	for pid := 100; pid < 132; pid++ {
		tree.Add(pid, proctest.Process{Comm: "tool"})
		tree.Block(pid, "cmdline")
	}
	tree.Add(200, proctest.Process{Comm: "java", Argv: []string{"java", "com.example.Main"}})
	fs := open(t, tree.Root)
	r := newManualReader(t, fs)
	r.startSweep(substrings("no such thing"))
	for pid := 100; pid < 132; pid++ {
		awaitRead(t, tree, pid)
		require.Equal(t, pid, r.abandon())
	}
	require.Zero(t, r.result())
	r.startSweep(substrings("com.example.Main"))
	require.Equal(t, 200, r.result())
	require.Equal(t, 32, fs.Blocked())
}

func TestReader_ReadsAProcessAgainOnceItsReadReturns(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "tool"})
	tree.Block(9, "cmdline")
	fs := open(t, tree.Root)
	r := newManualReader(t, fs)
	r.startSweep(substrings("x"))
	w := awaitRead(t, tree, 9)
	require.Equal(t, 9, r.abandon())
	require.Zero(t, r.result())
	require.Equal(t, 1, fs.Blocked())

	_, err := w.WriteString("x")
	require.NoError(t, err)
	require.NoError(t, w.Close())
	awaitUnblocked(t, fs)
}

// Otherwise the next sweep would leave a further thread blocked in the same process.
func TestReader_SkipsAProcessUntilAllAbandonedReadsReturn(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "tool"})
	tree.Block(9, "cmdline")
	fs := open(t, tree.Root)
	first := newManualReader(t, fs)
	first.startSweep(substrings("x"))
	firstRead := awaitRead(t, tree, 9)
	tree.Block(9, "cmdline") // another pipe, so that the reads return separately

	synctest.Test(t, func(t *testing.T) { // returns when the second worker has ended
		second := newManualReader(t, fs)
		second.startSweep(substrings("x"))
		secondRead := awaitRead(t, tree, 9)
		require.Equal(t, 9, first.abandon())
		require.Equal(t, 9, second.abandon())
		require.Zero(t, second.result())
		require.NoError(t, secondRead.Close())
	})
	require.Zero(t, first.result())
	require.Equal(t, 1, fs.Blocked())

	require.NoError(t, firstRead.Close())
	awaitUnblocked(t, fs)
}

func TestReader_LimitsBlockedThreads(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(10, proctest.Process{Comm: "java", Argv: []string{"java"}})
	fs := open(t, tree.Root)
	for pid := range maxBlocked {
		fs.addBlocked(1000+pid, 1)
	}
	r := reader(t, fs)
	require.Zero(t, sweep(t, r, substrings("java")))
	require.Equal(t, 10, sweep(t, r, commands("java")))
}

func TestCase41_IgnoresHelpersOfTheKernel(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(2, proctest.Process{Comm: "kthreadd", Flags: kernelThreadFlag})
	tree.Add(10, proctest.Process{Comm: "apport", Argv: []string{"apport", "!usr!bin!java"}, Parent: 2, Cgroup: "0::/"})
	tree.Add(11, proctest.Process{Comm: "gzip", Argv: []string{"gzip", "java.crash"}, Parent: 10, Cgroup: "0::/"})
	r := reader(t, open(t, tree.Root))
	require.Zero(t, sweep(t, r, substrings("java")))
	tree.Add(12, proctest.Process{Comm: "java", Argv: []string{"java"}, Parent: 1, Cgroup: "0::/"})
	require.Equal(t, 12, sweep(t, r, substrings("java")))
}

func TestCase44_AScriptThatEnvHasStarted(t *testing.T) {
	path := filepath.Join(t.TempDir(), "idea")
	require.NoError(t, os.WriteFile(path, []byte("#!/usr/bin/env bash\necho\nread x\n"), 0o755))
	pid, end := startWaiting(t, exec.Command(path))
	defer end()
	fs := open(t, "/proc")
	require.Equal(t, "bash", all(t, fs, pid).Comm)
	require.True(t, matches(t, fs, pid, commands("idea")))
	require.False(t, matches(t, fs, pid, commands("ide")))
}

func TestCase45_AProcessWhoseMainThreadHasEnded(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("needs python3, to end a main thread")
	}
	// The system call exit ends one thread. Its number is 60 on amd64 and 93 on arm64.
	pid, end := startWaiting(t, exec.Command(python, "-c", `
import ctypes, os, platform, sys, threading
threading.Thread(target=lambda: (print(flush=True), sys.stdin.read(), os._exit(0))).start()
ctypes.CDLL(None).syscall({"x86_64": 60, "aarch64": 93}[platform.machine()], 0)`, "com.example.Main"))
	defer end()
	fs := open(t, "/proc")
	require.Eventually(t, func() bool { s, err := fs.stat(pid); return err == nil && s.mainThreadEnded() }, time.Minute, time.Millisecond)
	require.True(t, matches(t, fs, pid, substrings("com.example.Main")))
}

// On cgroup v1 the kernel shows the root cgroup for a thread that exits.
func TestExitingThread_IsJudgedByTheOtherThreads(t *testing.T) {
	exiting := proctest.Process{Comm: "java", Cgroup: "4:memory:/\n0::/", Flags: exitingFlag}
	for name, thread := range map[string]proctest.Process{
		"all exit": exiting, "pod": {Cgroup: "4:memory:/kubepods/pod1/app\n0::/"}, "owner": {Cgroup: "4:memory:/user.slice\n0::/"},
	} {
		tree := proctest.NewTree(t)
		tree.Add(7, exiting)
		tree.Add(8, thread)
		require.NoError(t, os.CopyFS(filepath.Join(tree.Root, "7/task/8"), os.DirFS(filepath.Join(tree.Root, "8"))))
		p, err := open(t, tree.Root).describe(7)
		require.NoError(t, err)
		require.Equal(t, name == "owner", commands("java").Judge(p).Fires(), name)
	}
}
