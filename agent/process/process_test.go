package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/idle"
)

// commands and substrings are the C{…} and A{…} of testdata/cases.md.
func commands(entries ...string) *match.Matcher {
	return match.New(reclaim.Config{MatchCommands: entries})
}

func substrings(entries ...string) *match.Matcher {
	return match.New(reclaim.Config{MatchArgvSubstrings: entries})
}

func open(t testing.TB, root string) *FS {
	t.Helper()
	self := 0 // in a fake /proc, the test's PID may belong to another process
	if root == "/proc" {
		self = os.Getpid()
	}
	fs, err := Open(root, self)
	require.NoError(t, err)
	return fs
}

// reader returns a Reader for processes that do not block.
func reader(t testing.TB, fs *FS) *Reader {
	r := fs.NewReader(clock.RealClock{}, time.Minute, nil)
	t.Cleanup(r.Close)
	return r
}

// matches checks one process, as after its exec.
func matches(t testing.TB, fs *FS, pid int, m *match.Matcher) bool {
	t.Helper()
	r := fs.NewReader(clock.RealClock{}, time.Minute, nil)
	defer r.Close()
	hit, err := r.Check(t.Context(), pid, m)
	require.NoError(t, err)
	return hit != nil
}

// sweep returns the PID of the first process that a sweep finds, or 0.
func sweep(t testing.TB, r *Reader, m *match.Matcher) int {
	t.Helper()
	found := 0
	require.NoError(t, r.Sweep(t.Context(), m, func(hit Hit) bool {
		found = hit.Process.PID
		return false
	}))
	return found
}

// all reads all facts about one process, like explain.
func all(t testing.TB, fs *FS, pid int) match.Process {
	t.Helper()
	r := reader(t, fs)
	p, err := r.Process(t.Context(), pid)
	require.NoError(t, err)
	return p
}

func TestReader_RealProcesses(t *testing.T) {
	fs := open(t, "/proc")
	for name, tt := range map[string]struct {
		program string
		argv    []string
		matcher *match.Matcher
		want    bool
	}{
		"Case 1 a name over 15 bytes":          {"victoria-metrics-prod", nil, commands("victoria-metrics-prod"), true},
		"Case 1 another with the same 15":      {"victoria-metrics-dev", nil, commands("victoria-metrics-prod"), false},
		"Case 2 javac is not java":             {"javac", nil, commands("java"), false},
		"Case 2 javac by its arguments":        {"javac", []string{"javac"}, substrings("java"), true},
		"Case 3 a name with a space":           {"my app", nil, commands("my app"), true},
		"Case 3 a name like the end of a stat": {"a) S 1 (b", nil, commands("a) S 1 (b"), true},
		"Case 4 a name that is no UTF-8":       {"\xff\xfe", []string{"blender"}, substrings("blender"), true},
		"Case 4 a name cut inside a character": {"blüten-zeichnüng", nil, commands("blüten-zeichnüng"), true},
		"Case 6 a wrapped name":                {".steam-wrapped", []string{"steam"}, commands("steam"), false},
		"Case 6 a wrapped name, as it is":      {".steam-wrapped", []string{"steam"}, commands(".steam-wrapped"), true},
		"Case 7 the program, not the script":   {"idea", nil, commands("idea"), true},
		"Case 8 a Windows path":                {"wine64-preloader", []string{`C:\Games\Steam.exe`}, substrings("Steam.exe"), true},
		"Case 8 a Windows path is no command":  {"wine64-preloader", []string{`C:\Games\Steam.exe`}, commands("steam"), false},
		"Case 10 idea is not in IdeaProjects":  {"vi", []string{"/home/u/IdeaProjects/x"}, substrings("idea"), false},
		"Case 10 Idea is":                      {"vi", []string{"/home/u/IdeaProjects/x"}, substrings("Idea"), true},
		"Case 11 a file being edited":          {"vi", []string{"notes-intellij.txt"}, substrings("intellij"), true},
		"a name with a newline":                {"two\nlines", nil, commands("two\nlines"), true},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := proctest.Idle(t, tt.program)
			copy(cmd.Args[:1], tt.argv)
			p := proctest.StartCommand(t, cmd)
			require.Equal(t, tt.want, matches(t, fs, p.Pid, tt.matcher))
		})
	}
}

func TestCase5_StartedThroughProcSelfExe(t *testing.T) {
	// A shell that executes itself this way has the command name exe. The built-in read waits
	// without a child process.
	path, err := idle.Install(t.TempDir(), "idea")
	require.NoError(t, err)
	cmd := &exec.Cmd{Path: path, Args: []string{"/opt/idea/bin/idea", "-c", `exec /proc/self/exe -c 'echo; read x' /idea/bin/`}}
	started, stdin := startWaiting(t, cmd)
	defer stdin()
	fs := open(t, "/proc")
	require.Equal(t, "exe", all(t, fs, started).Comm)
	require.False(t, matches(t, fs, started, commands("idea")))
	require.True(t, matches(t, fs, started, substrings("/idea/bin/")))
}

func TestCase7_ScriptIsNamedAfterItsFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "idea.sh")
	require.NoError(t, os.WriteFile(path, []byte("#!/bin/sh\necho\nread x\n"), 0o755))
	pid, stdin := startWaiting(t, exec.Command(path))
	defer stdin()
	fs := open(t, "/proc")
	require.False(t, matches(t, fs, pid, commands("idea")))
	require.True(t, matches(t, fs, pid, commands("idea.sh")))
}

// startWaiting starts a program and waits until it prints a line. The program ends when its input
// is closed.
func startWaiting(t *testing.T, cmd *exec.Cmd) (pid int, end func()) {
	t.Helper()
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	_, err = stdout.Read(make([]byte, 1))
	require.NoError(t, err)
	return cmd.Process.Pid, func() {
		_ = stdin.Close()
		_ = cmd.Wait()
	}
}

func TestCase9_AProgramThatRenamesItselfIsFoundByTheNextSweep(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(10, proctest.Process{Comm: "sleeper"})
	r := reader(t, open(t, tree.Root))
	require.Zero(t, sweep(t, r, commands("java")))
	tree.Add(10, proctest.Process{Comm: "java"})
	require.Equal(t, 10, sweep(t, r, commands("java")))
}

func TestCase13_VeryLongArguments(t *testing.T) {
	tree := proctest.NewTree(t)
	for pid, length := range map[int]int{60: 60_000, 140: 140_000, 2000: 2 << 20} {
		tree.Add(pid, proctest.Process{Comm: "tool", Argv: []string{"tool", strings.Repeat("x", length), "org.blender.Main"}})
	}
	fs := open(t, tree.Root)
	for _, pid := range []int{60, 140, 2000} {
		require.True(t, matches(t, fs, pid, substrings("org.blender.Main")), "process %d", pid)
	}
	argument := strings.Repeat("x", 120_000) // the kernel allows 128 KiB for one
	pid, end := startWaiting(t, exec.Command("/bin/sh", "-c", "echo; read x", argument, argument, "org.blender.Main"))
	defer end()
	require.True(t, matches(t, open(t, "/proc"), pid, substrings("org.blender.Main")))
}

func TestCase14_EmptyArgumentsAndZombies(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(10, proctest.Process{Comm: "quiet"})
	tree.Add(11, proctest.Process{Comm: "dead", State: "Z"})
	fs := open(t, tree.Root)
	r := reader(t, fs)
	require.Zero(t, sweep(t, r, substrings("x")))
	require.False(t, matches(t, fs, 10, substrings("x")))
}

func TestCase15_UnreadableProcessesAreSkipped(t *testing.T) {
	tree := proctest.NewTree(t)
	for pid := 2; pid < 9; pid++ {
		tree.Add(pid, proctest.Process{Comm: "java"})
		tree.Replace(pid, "comm")
	}
	tree.Add(9, proctest.Process{Comm: "java"})
	tree.Add(10, proctest.Process{Comm: "java"})
	fs := open(t, tree.Root)

	pids, err := fs.PIDs()
	require.NoError(t, err)
	tree.Remove(9) // it was listed
	r := reader(t, fs)
	var found []int
	r.each(t.Context(), pids, commands("java"), func(hit Hit) bool {
		found = append(found, hit.Process.PID)
		return true
	})
	require.Equal(t, []int{10}, found)
}

func TestCase16_AnExitedProcessThatWasNotReaped(t *testing.T) {
	cmd := proctest.Idle(t, "java")
	cmd.Stdin = nil // it exits at the end of its input
	require.NoError(t, cmd.Start())
	defer func() { _ = cmd.Wait() }()
	fs := open(t, "/proc")
	require.Eventually(t, func() bool {
		s, err := fs.stat(cmd.Process.Pid)
		return err == nil && s.ended()
	}, time.Minute, time.Millisecond)
	require.True(t, all(t, fs, cmd.Process.Pid).Ended)
	r := reader(t, fs)

	for name, m := range map[string]*match.Matcher{"by name": commands("java"), "by arguments": substrings("java")} {
		_, err := r.Check(t.Context(), cmd.Process.Pid, m)
		require.ErrorIs(t, err, ErrGone, name)
	}
}

func TestCase17_ProcessIsReadAgainAfterItsExec(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(10, proctest.Process{Comm: "bash", Argv: []string{"bash"}, StartTime: 7})
	r := reader(t, open(t, tree.Root))
	require.Zero(t, sweep(t, r, commands("java")))
	tree.Add(10, proctest.Process{Comm: "java", Argv: []string{"java"}, StartTime: 7}) // exec keeps pid and start time
	require.Equal(t, 10, sweep(t, r, commands("java")))
}

func TestCase18_ReusedPIDIsSkipped(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(9, proctest.Process{Comm: "java", StartTime: 1})
	release := tree.Hold(9, "cmdline")
	fs := open(t, tree.Root)
	r := fs.NewReader(clock.RealClock{}, time.Minute, nil)
	defer r.Close()
	type result struct {
		hit *Hit
		err error
	}
	done := make(chan result)
	go func() {
		hit, err := r.judge(t.Context(), 9, substrings("-jar"))
		done <- result{hit, err}
	}()
	release("java\x00-jar\x00", func() { tree.Add(9, proctest.Process{Comm: "bash", StartTime: 2}) })
	got := <-done
	require.Nil(t, got.hit)
	require.ErrorIs(t, got.err, ErrGone)
}

func TestStat_Ended(t *testing.T) {
	for _, tt := range []struct {
		stat stat
		want bool
	}{
		{stat{State: "R", NumThreads: 1}, false}, {stat{State: "D", NumThreads: 1}, false}, {stat{State: "T", NumThreads: 1}, false},
		{stat{State: "Z", NumThreads: 1}, true}, {stat{State: "Z", NumThreads: 2}, false}, {stat{State: "X"}, true},
	} {
		require.Equal(t, tt.want, tt.stat.ended(), "%s with %d threads", tt.stat.State, tt.stat.NumThreads)
	}
}

func TestReader_RecognisesKernelThreads(t *testing.T) {
	kthreadd, err := os.ReadFile("/proc/2/comm")
	if err != nil || string(kthreadd) != "kthreadd\n" {
		t.Skip("PID 2 is no kernel thread here: not in the initial PID namespace")
	}
	p := all(t, open(t, "/proc"), 2)
	require.True(t, p.KernelThread)
	require.Empty(t, p.Argv)
}

func TestCase32_APodsProcessAndTheOwners(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(10, proctest.Process{Comm: "java", Cgroup: "0::/kubepods/besteffort/podX/c"})
	r := reader(t, open(t, tree.Root))
	require.Zero(t, sweep(t, r, commands("java")))
	tree.Add(11, proctest.Process{Comm: "java", Cgroup: "0::/user.slice/user-1000.slice/session-2.scope"})
	require.Equal(t, 11, sweep(t, r, commands("java")))
}

func TestCase33_FromInsideAPod(t *testing.T) {
	tree := proctest.NewTree(t)
	tree.Add(1, proctest.Process{Comm: "systemd", Cgroup: "0::/../../../init.scope"})
	tree.Add(10, proctest.Process{Comm: "java", Cgroup: "0::/../../podB/ctr2"})
	r := reader(t, open(t, tree.Root))
	require.Zero(t, sweep(t, r, commands("java")))
	tree.Add(11, proctest.Process{Comm: "java", Cgroup: "0::/../../../user.slice"})
	require.Equal(t, 11, sweep(t, r, commands("java")))
}

func TestReader_RecognisesItsOwnProcess(t *testing.T) {
	fs := open(t, "/proc")
	p := all(t, fs, os.Getpid())
	require.True(t, p.Self)
	require.Equal(t, os.Args, p.Argv)
	require.False(t, matches(t, fs, os.Getpid(), commands(p.Comm)))
}

func TestOpen_NamesAMissingRoot(t *testing.T) {
	_, err := Open("/no/such/proc", 1)
	require.ErrorContains(t, err, "/no/such/proc")
}

func TestReader_DistinguishesAForkFromAStart(t *testing.T) {
	cmd := exec.Command("/bin/sh", "-c", "(read pid rest </proc/self/stat; echo $pid; read x); :")
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	defer func() { _ = stdin.Close(); _ = cmd.Wait() }()
	var child int
	_, err = fmt.Fscanln(stdout, &child)
	require.NoError(t, err)
	require.NotEqual(t, cmd.Process.Pid, child)
	fs := open(t, "/proc")
	require.False(t, all(t, fs, cmd.Process.Pid).Forked)
	require.True(t, all(t, fs, child).Forked)
}
