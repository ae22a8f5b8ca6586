package hostscripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// join writes the files and runs the join command like k0smotron, but with another root directory.
func (h host) join(t *testing.T, killIfCommands ...string) (status int, output string) {
	t.Helper()
	return h.joinAs(t, Join{KillIfCommands: killIfCommands, Idle: true})
}

func (h host) joinAs(t *testing.T, join Join) (status int, output string) {
	t.Helper()
	join.Machine, join.Token = "ws-1", "/etc/k0s.token"
	for _, path := range slices.Concat([]string{join.Token}, join.Uploaded) {
		h.write(t, path, "of the new Machine")
	}
	for i := range join.Files {
		if !h.has(StagedPath(i)) {
			h.write(t, StagedPath(i), "of the new Machine")
		}
	}
	if h.has("token") {
		h.write(t, join.Token, h.read(t, "token"))
	}
	for _, file := range JoinFiles(join) {
		h.write(t, file.Path, file.Content)
	}
	script := filepath.Join(h.root, strings.TrimPrefix(JoinCommand, "sh "))
	return h.sh(t, script, h.root)
}

// runs adds a process of the owner to /proc. Its PID is above the kernel's limit, because join.sh
// ignores the PIDs of its own, real processes.
func (h host) runs(t *testing.T, comm string, argv ...string) {
	t.Helper()
	h.write(t, "proc/9004711/comm", comm+"\n")
	h.write(t, "proc/9004711/cmdline", strings.Join(argv, "\x00")+"\x00")
	h.write(t, "proc/9004711/status", "Name:\tx\nState:\tS (sleeping)\nPPid:\t17\nThreads:\t1\n")
	require.NoError(t, os.Symlink("/proc/self/exe", filepath.Join(h.root, "proc/9004711/exe")))
}

func TestJoin_ExitStatusIsCauseOfRefusal(t *testing.T) {
	t.Parallel()
	onShells(t, shellsWithReplaceableTools(t), func(t *testing.T, path string) {
		for name, test := range map[string]struct {
			prepare func(h *host)
			status  int
			says    string
		}{
			"nothing": {func(*host) {}, 0, ""},
			"a listed program": {func(h *host) { h.runs(t, "idea", "/opt/idea/bin/idea") },
				StatusProgramRuns, "idea runs\n"},
			"the owner's file": {func(h *host) { h.write(t, "etc/5spot/keep", "") },
				StatusKept, "/etc/5spot/keep exists"},
			"no /proc": {func(h *host) { require.NoError(t, os.RemoveAll(filepath.Join(h.root, "proc"))) },
				StatusUnchecked, "the processes in /proc cannot be read"},
			"a check that times out": {func(h *host) { h.program(t, "timeout", "exit 137\n") },
				StatusUnchecked, "failed with status 137"},
			"an unreadable data file": {func(h *host) { h.program(t, "sed", "exit 1\n") },
				StatusUnchecked, "data cannot be read"},
		} {
			h := newHost(t, path)
			h.program(t, "logger", "shift 3\necho \"$*\" >"+h.root+"/journal\n")
			test.prepare(&h)
			status, output := h.join(t, "idea", "java")
			require.Equal(t, test.status, status, "%s: %s", name, output)
			require.Contains(t, output, test.says, name)
			if test.status != 0 {
				require.Equal(t, output, h.read(t, "journal"), name)
				require.Equal(t, 1, strings.Count(output, "\n"), "%s: %s", name, output)
			}
		}
	})
}

func TestJoin_RefusesWithoutRequiredTool(t *testing.T) {
	t.Parallel()
	tools := []string{"tr", "sed", "timeout", "readlink", "awk", "grep", "xargs", "find", "sort"}
	for _, tool := range tools {
		bin := t.TempDir()
		for _, name := range append([]string{"sh"}, tools...) {
			program, err := exec.LookPath(name)
			require.NoError(t, err)
			require.NoError(t, os.Symlink(program, filepath.Join(bin, name)))
		}
		require.NoError(t, os.Remove(filepath.Join(bin, tool)))
		h := newHost(t, bin)
		status, output := h.join(t, "idea")
		require.Equal(t, StatusToolMissing, status, output)
		require.Contains(t, output, "the program "+tool+" is missing")
	}
}

func TestJoin_DoesNotEvaluateEntries(t *testing.T) {
	t.Parallel()
	entries := []string{"'; touch pwned; '", "$(touch pwned)", "`touch pwned`", "; touch pwned #", "*", "-n", `a\b\n`, "a  b", `"$0"`}
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		h.program(t, "touch", ": >"+h.root+"/pwned\n")
		h.runs(t, "vim", "vim", "harmless")
		status, output := h.join(t, entries...)
		require.Zero(t, status, output)
		for _, entry := range entries {
			h := newHost(t, path)
			h.program(t, "touch", ": >"+h.root+"/pwned\n")
			h.runs(t, entry[:min(len(entry), 15)], "x", entry)
			status, output := h.join(t, entries...)
			require.Equal(t, StatusProgramRuns, status, "%s: %s", entry, output)
			require.Contains(t, output, entry+" runs")
			require.NoFileExists(t, filepath.Join(h.root, "pwned"))
		}
		require.NoFileExists(t, filepath.Join(h.root, "pwned"))
	})
}

func TestJoin_ResetsPreviousK0sOfMachine(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newLentHost(t, path)
		h.logged(t, "k0s", "rm -r srv/k0s "+unitPath)
		status, output := h.joinAs(t, Join{Files: []string{"/srv/k0s/images/a.tar"}})
		require.Zero(t, status, output)
		require.Contains(t, h.read(t, "calls"), "k0s reset --data-dir=/srv/k0s")
		require.Equal(t, "of the new Machine", h.read(t, "srv/k0s/images/a.tar"))
		require.NoDirExists(t, filepath.Join(h.root, "run/5spot-join/kept"))
	})
}

func TestJoin_KeepsK0sOfOtherMachine(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	h.write(t, unitPath, strings.Replace(installed, "machine-name=ws-1", "machine-name=ws-11", 1))
	status, output := h.join(t)
	require.Equal(t, StatusOtherK0s, status, output)
	require.Contains(t, output, "k0s is already installed")
	require.NoFileExists(t, filepath.Join(h.root, "calls"))
}

func TestJoin_RefusesIfK0sCannotBeReset(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	h.program(t, "k0s", "exit 1\n")
	status, output := h.join(t)
	require.Equal(t, StatusResetFailed, status, output)
	require.Contains(t, output, "k0s reset failed")
}

// The shells that k0smotron starts must not prevent the join, whatever killIfCommands contains.
func TestJoin_IgnoresItsOwnProcesses(t *testing.T) {
	t.Parallel()
	paths := shells(t)
	// The script ignores only itself and its ancestors. BusyBox's timeout forks another process with
	// the same arguments, which would match.
	delete(paths, "busybox")
	onShells(t, paths, func(t *testing.T, path string) {
		h := newHost(t, path)
		require.NoError(t, os.RemoveAll(filepath.Join(h.root, "proc")))
		require.NoError(t, os.Symlink("/proc", filepath.Join(h.root, "proc")))
		status, output := h.join(t, h.root)
		require.Zero(t, status, output)
	})
}

// Starting programs for each process takes minutes on a host with 10,000 of them.
func TestJoin_ReadsOnlyCandidatesOneByOne(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	h.logged(t, "readlink", "")
	for pid := 1000; pid < 1200; pid++ {
		h.write(t, fmt.Sprintf("proc/%d/comm", pid), "python3\n")
		h.write(t, fmt.Sprintf("proc/%d/cmdline", pid), "python3\x00-jar\x00/srv/worker.py\x00")
	}
	h.runs(t, "java", "java", "-jar", "idea.jar")
	status, output := h.join(t, "steam", "-jar idea")
	require.Equal(t, StatusProgramRuns, status, output)
	require.Equal(t, "readlink "+h.root+"/proc/9004711/exe\n", h.read(t, "calls"))
}

func TestJoin_ComputesMemoryReserve(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for _, test := range []struct {
			gibibytes     int
			reserve, want string
		}{
			{64, "", "16384Mi"}, {8, "", "4096Mi"}, {2, "", "1536Mi"},
			{8, "50%", "4096Mi"}, {8, "1.5Gi", "1536Mi"}, {8, "2G", "1907Mi"}, {8, "0", "0Mi"}, {8, "8Gi", ""},
		} {
			h := newHost(t, path)
			h.write(t, "proc/meminfo", fmt.Sprintf("MemTotal: %d kB\n", test.gibibytes<<20))
			status, output := h.joinAs(t, Join{MemoryReserve: test.reserve})
			if test.want == "" {
				require.Equal(t, StatusReserveTooLarge, status)
				require.Contains(t, output, "spec.memoryReserve 8Gi leaves pods less than")
				continue
			}
			require.Equal(t, test.want, h.expand(t, ReservedMemory), "%v %s", test, output)
		}
	})
}
