package process

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// impatientReader returns a Reader with a short timeout, and counts its abandoned reads by PID. On
// a busy machine it also abandons reads that would return.
func impatientReader(t *testing.T, fs *FS) (*Reader, map[int]int) {
	blocked := map[int]int{}
	r := fs.NewReader(clock.RealClock{}, 5*time.Millisecond, func(pid int) { blocked[pid]++ })
	t.Cleanup(r.Close)
	return r, blocked
}

// awaitSweep sweeps until it finds the arguments com.example.Main in the process with that PID.
func awaitSweep(t *testing.T, r *Reader, pid int) {
	t.Helper()
	require.Eventually(t, func() bool { return sweep(t, r, substrings("com.example.Main")) == pid }, time.Minute, time.Millisecond)
}

// awaitBlocked waits until n reads are blocked. Those that were only slow return in the meantime.
func awaitBlocked(t *testing.T, fs *FS, n int) {
	t.Helper()
	require.Eventually(t, func() bool { return fs.Blocked() == n }, time.Minute, time.Millisecond)
}

func TestCase19_AReadThatBlocks(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "tool"})
	tree.Block(9, "cmdline")
	tree.Add(10, proctest.Process{Comm: "java", Argv: []string{"java", "com.example.Main"}})
	fs := open(t, tree.Root)
	r, blocked := impatientReader(t, fs)

	require.Equal(t, 10, sweep(t, r, match.New(reclaim.Config{MatchCommands: []string{"java"}, MatchArgvSubstrings: []string{"x"}})))
	require.Empty(t, blocked, "names come before arguments")
	require.Zero(t, sweep(t, r, substrings("no such thing")))
	require.Equal(t, 1, blocked[9])
	awaitSweep(t, r, 10)
	require.Equal(t, 1, blocked[9], "reported once")
	awaitBlocked(t, fs, 1)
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
	r, _ := impatientReader(t, fs)
	require.Zero(t, sweep(t, r, substrings("no such thing")))
	awaitSweep(t, r, 200)
	awaitBlocked(t, fs, 32)
}

func TestReader_ReadsAProcessAgainOnceItsReadReturns(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "tool"})
	tree.Block(9, "cmdline")
	fs := open(t, tree.Root)
	r, _ := impatientReader(t, fs)
	require.Zero(t, sweep(t, r, substrings("x")))
	awaitBlocked(t, fs, 1)

	w, err := os.OpenFile(filepath.Join(tree.Root, "9", "cmdline"), os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = w.WriteString("x")
	require.NoError(t, err)
	require.NoError(t, w.Close())
	awaitBlocked(t, fs, 0)
}

func TestReader_LimitsBlockedThreads(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(10, proctest.Process{Comm: "java", Argv: []string{"java"}})
	fs := open(t, tree.Root)
	for pid := range maxBlocked {
		fs.setBlocked(1000+pid, true)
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
