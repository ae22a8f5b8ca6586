package hostscripts

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

func TestMain(m *testing.M) {
	proctest.TempDirsInMemory()
	m.Run()
}

// host is a directory that is the root directory of a workstation, and the PATH of its shell.
type host struct {
	root, path string
}

// shells returns a PATH for each shell that can be sh on a workstation, but only the first with
// -short. BusyBox has its own tools.
func shells(t *testing.T) map[string]string {
	t.Helper()
	paths := map[string]string{}
	for _, shell := range []string{"dash", "bash", "busybox"} {
		if testing.Short() && len(paths) > 0 {
			break
		}
		program, err := exec.LookPath(shell)
		if err != nil {
			require.Empty(t, os.Getenv("CI"), "%s is missing; install the package of that name", shell)
			continue
		}
		bin := t.TempDir()
		paths[shell] = bin + ":" + os.Getenv("PATH")
		if shell == "busybox" {
			require.NoError(t, exec.CommandContext(t.Context(), program, "--install", "-s", bin).Run())
			continue
		}
		require.NoError(t, os.Symlink(program, filepath.Join(bin, "sh")))
	}
	return paths
}

// shellsWithReplaceableTools is for tests that put a fake tool, such as sed, on PATH. It leaves out
// a static BusyBox, which would run its built-in tool instead.
func shellsWithReplaceableTools(t *testing.T) map[string]string {
	t.Helper()
	paths := shells(t)
	maps.DeleteFunc(paths, func(_, path string) bool { return newHost(t, path).prefersApplets(t) })
	return paths
}

// onEachShell is for behaviour that depends on the shell or its tools, and for one run through each
// script. Tests of further decisions use the sh of this machine.
func onEachShell(t *testing.T, run func(t *testing.T, path string)) {
	onShells(t, shells(t), run)
}

func onShells(t *testing.T, paths map[string]string, run func(t *testing.T, path string)) {
	for shell, path := range paths {
		t.Run(shell, func(t *testing.T) {
			t.Parallel()
			run(t, path)
		})
	}
}

// long marks a test that lends and cleans several hosts, each of which starts hundreds of programs.
func long(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("lends several hosts: not run with -short")
	}
}

// newHost returns a workstation with an init process and without k0s.
func newHost(t *testing.T, path string) host {
	t.Helper()
	h := host{root: t.TempDir(), path: path}
	h.write(t, "etc/hostname", "ws-1\n")
	h.write(t, "proc/1/comm", "systemd\n")
	h.write(t, "proc/meminfo", "MemTotal:       33554432 kB\n")
	h.program(t, "logger", "") // keeps the tests out of this machine's journal
	return h
}

func (h host) write(t *testing.T, path, content string) {
	t.Helper()
	file := filepath.Join(h.root, path)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o750))
	require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
}

// program installs a script as a program of the host. The scripts search programs that change a host
// only below its root directory, so those of this machine never run.
func (h *host) program(t *testing.T, name, script string) {
	t.Helper()
	bin := filepath.Join(h.root, "usr/local/bin")
	require.NoError(t, os.MkdirAll(bin, 0o750))
	syscall.ForkLock.RLock() // a child of a parallel test would inherit the open file: "text file busy"
	defer syscall.ForkLock.RUnlock()
	require.NoError(t, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\ncd "+h.root+"\n"+script), 0o700))
	h.path = bin + ":" + strings.TrimPrefix(h.path, bin+":")
}

// logged installs a program that also writes its calls into the file "calls".
func (h *host) logged(t *testing.T, name, script string) {
	t.Helper()
	h.program(t, name, `echo "`+name+` $*" >>calls`+"\n"+script)
}

func (h host) has(path string) bool { return exists(filepath.Join(h.root, path)) }

// prefersApplets reports whether the shell runs its own tools whatever PATH is, like a static BusyBox.
func (h host) prefersApplets(t *testing.T) bool {
	t.Helper()
	status, _ := h.sh(t, "-c", "PATH=/nonexistent; command -v sed")
	return status == 0
}

// sh runs a shell command on the host and returns its exit status and output.
func (h host) sh(t *testing.T, args ...string) (status int, output string) {
	t.Helper()
	shell := exec.CommandContext(t.Context(), filepath.Join(strings.Split(h.path, ":")[0], "sh"), args...)
	for directory := range strings.SplitSeq(h.path, ":") {
		if program := filepath.Join(directory, "sh"); exists(program) {
			shell.Path = program
			break
		}
	}
	shell.Env = []string{"PATH=" + h.path}
	text, err := shell.CombinedOutput()
	if _, ok := errors.AsType[*exec.ExitError](err); !ok {
		require.NoError(t, err)
	}
	return shell.ProcessState.ExitCode(), string(text)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func (h host) read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(h.root, path))
	require.NoError(t, err)
	return string(data)
}

// need returns the path of a program of this machine.
func need(t *testing.T, name string) string {
	t.Helper()
	program, err := exec.LookPath(name)
	if err != nil {
		lack(t, "the program "+name, err)
	}
	return program
}

// lack skips the test, or fails it in CI.
func lack(t *testing.T, what string, err error) {
	t.Helper()
	require.Empty(t, os.Getenv("CI"), "needs %s: %v", what, err)
	t.Skipf("needs %s: %v", what, err)
}
