package proctest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Process is a process in a Tree. The zero value is a sleeping process without a name or arguments.
type Process struct {
	Comm      string
	Argv      []string
	Cgroup    string // default "0::/user.slice"
	State     string // default "S"
	Flags     uint32 // as in /proc/PID/stat; 0x200000 is a kernel thread
	Parent    int    // default 1
	StartTime uint64
}

// Tree is a fake /proc in a temporary directory, with an init as PID 1.
type Tree struct {
	t    testing.TB
	Root string
}

// NewTree returns a Tree.
func NewTree(t testing.TB) Tree {
	t.Helper()
	tree := Tree{t: t, Root: t.TempDir()}
	tree.Add(1, Process{Comm: "systemd", Argv: []string{"/sbin/init"}, Cgroup: "0::/init.scope"})
	return tree
}

// Add adds a process, or replaces it.
func (tree Tree) Add(pid int, p Process) {
	if p.State == "" {
		p.State = "S"
	}
	if p.Cgroup == "" {
		p.Cgroup = "0::/user.slice"
	}
	if p.Parent == 0 {
		p.Parent = 1
	}
	require.NoError(tree.t, os.MkdirAll(filepath.Join(tree.Root, strconv.Itoa(pid)), 0o750))
	tree.write(pid, "comm", p.Comm+"\n")
	tree.write(pid, "cmdline", cmdline(p.Argv))
	tree.write(pid, "cgroup", p.Cgroup+"\n")
	tree.write(pid, "stat", stat(pid, p))
}

// Remove removes a process.
func (tree Tree) Remove(pid int) { require.NoError(tree.t, os.RemoveAll(tree.path(pid, ""))) }

// Replace replaces a file of a process by a directory, so that it cannot be read.
func (tree Tree) Replace(pid int, file string) {
	require.NoError(tree.t, os.Remove(tree.path(pid, file)))
	require.NoError(tree.t, os.Mkdir(tree.path(pid, file), 0o750))
}

// Block makes reads of a process's file block until the test ends.
func (tree Tree) Block(pid int, file string) {
	path := tree.path(pid, file)
	require.NoError(tree.t, os.Remove(path))
	require.NoError(tree.t, syscall.Mkfifo(path, 0o600))
	tree.t.Cleanup(func() {
		if w, err := os.OpenFile(path, os.O_WRONLY|syscall.O_NONBLOCK, 0); err == nil { // fails if there is no reader
			_ = w.Close()
		}
	})
}

// Hold makes reads of a process's file block until release is called. release waits for a reader,
// calls change, and then lets the read return content.
func (tree Tree) Hold(pid int, file string) (release func(content string, change func())) {
	path := tree.path(pid, file)
	tree.Block(pid, file)
	return func(content string, change func()) {
		w, err := os.OpenFile(path, os.O_WRONLY, 0) // waits for the reader
		require.NoError(tree.t, err)
		require.NoError(tree.t, os.Remove(path))
		change()
		_, err = w.WriteString(content)
		require.NoError(tree.t, errors.Join(err, w.Close()))
	}
}

func (tree Tree) path(pid int, file string) string {
	return filepath.Join(tree.Root, strconv.Itoa(pid), file)
}

func (tree Tree) write(pid int, file, content string) {
	require.NoError(tree.t, os.WriteFile(tree.path(pid, file), []byte(content), 0o600))
}

func cmdline(argv []string) string {
	if len(argv) == 0 {
		return ""
	}
	return strings.Join(argv, "\x00") + "\x00"
}

// stat returns all 52 fields. The start time is the 22nd.
func stat(pid int, p Process) string {
	return fmt.Sprintf("%d (%s) %s %d 1 1 0 -1 %d 0 0 0 0 0 0 0 0 20 0 1 0 %d%s\n", pid, p.Comm, p.State, p.Parent, p.Flags, p.StartTime, strings.Repeat(" 0", 30))
}
