// Package idle provides a process of any name that does nothing, as a stand-in for an owner's program.
//
// The program is a copy of bash. A copy of sleep would exit at once with uutils or BusyBox, where
// one binary selects its function by its name.
package idle

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// Install creates the program with that name in dir, and returns its path. Every user may run it.
func Install(dir, name string) (string, error) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		return "", err
	}
	program, err := os.ReadFile(bash)
	if err != nil {
		return "", err
	}
	syscall.ForkLock.RLock() // a child that inherits the open file causes "text file busy"
	defer syscall.ForkLock.RUnlock()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, program, 0o700); err != nil {
		return "", err
	}
	return path, os.Chmod(path, 0o755)
}

// Command returns the command for a program from Install. The process has no children, and runs
// until it is killed or the calling process ends. The caller must call Wait eventually.
func Command(path string) *exec.Cmd {
	cmd := &exec.Cmd{Path: path, Args: []string{path, "-c", "read"}, Env: []string{}}
	_, cmd.Err = cmd.StdinPipe() // cmd keeps the pipe open, and Start returns Err
	return cmd
}
