package process

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/match"
)

// FS is a mounted /proc. It is safe for concurrent use.
type FS struct {
	root    string
	dir     int
	self    int
	vantage match.Vantage

	mu sync.Mutex
	// blocked has the processes whose arguments an abandoned worker is reading.
	blocked map[int]bool
}

// Open opens the /proc that is mounted at root. self is the agent's own PID in it.
func Open(root string, self int) (*FS, error) {
	dir, err := openAt(unix.AT_FDCWD, root, unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: root, Err: err}
	}
	fs := &FS{root: root, dir: dir, self: self, blocked: map[int]bool{}}
	if cgroup, err := fs.read(1, "cgroup", nil); err == nil { // without it, paths are taken as absolute
		fs.vantage = match.NewVantage(lines(cgroup))
	}
	return fs, nil
}

// Close closes the directory.
func (fs *FS) Close() error { return unix.Close(fs.dir) }

// PIDs returns all visible processes.
func (fs *FS) PIDs() ([]int, error) {
	list, err := fs.list(".")
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", fs.root, err)
	}
	return list, nil
}

// Blocked returns the number of processes that are skipped because reading their arguments blocks.
func (fs *FS) Blocked() int {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return len(fs.blocked)
}

// describe reads everything except the arguments. None of it needs the process's memory map, so it
// never blocks.
func (fs *FS) describe(pid int) (match.Process, error) {
	s, err := fs.stat(pid)
	if err != nil {
		return match.Process{}, err
	}
	name, err := fs.read(pid, "comm", nil)
	if err != nil {
		return match.Process{}, err
	}
	cgroup, exits, err := fs.cgroup(pid)
	if err != nil {
		return match.Process{}, err
	}
	return match.Process{
		PID: pid, StartTime: s.startTime, Comm: string(comm(name)), Exe: fs.executable(pid), Cgroup: lines(cgroup), Vantage: fs.vantage,
		Ended: s.ended() || exits, Forked: s.forked, KernelThread: s.kernelThread, KernelHelper: fs.startedByKernel(s), Self: pid == fs.self,
	}, nil
}

// cgroup reads the cgroups of a process. On cgroup v1 the kernel shows "/" for a thread that exits,
// so that a pod's process would count as the owner's. Another thread is then read; exits is true if
// all of them exit.
func (fs *FS) cgroup(pid int) (content []byte, exits bool, err error) {
	content, err = fs.read(pid, "cgroup", nil)
	if err != nil || bytes.HasPrefix(content, []byte("0::")) || fs.continues(pid) {
		return content, false, err
	}
	threads, _ := fs.list(fmt.Sprintf("%d/task", pid)) // none if the process has ended
	for _, thread := range threads {
		if other, err := fs.read(thread, "cgroup", nil); err == nil && fs.continues(thread) {
			return other, false, nil
		}
	}
	return content, true, nil
}

// continues reports whether a thread has not begun to exit.
func (fs *FS) continues(thread int) bool {
	s, err := fs.stat(thread)
	return err == nil && !s.exiting
}

// executable returns the path of a process's program, or an empty string. Reading it needs
// CAP_SYS_PTRACE for the processes of other users, which the agent's unit does not grant.
func (fs *FS) executable(pid int) string {
	var buf [unix.PathMax]byte
	n, err := unix.Readlinkat(fs.dir, fmt.Sprintf("%d/exe", pid), buf[:])
	if err != nil {
		return ""
	}
	return string(buf[:n])
}

func (fs *FS) stat(pid int) (stat, error) {
	var buf [512]byte
	line, err := fs.read(pid, "stat", buf[:])
	if err != nil {
		return stat{}, err
	}
	s, err := parseStat(line)
	if err != nil {
		return stat{}, fmt.Errorf("reading %s/%d/stat: %w", fs.root, pid, err)
	}
	return s, nil
}

// startedByKernel reports whether a kernel thread is among the ancestors of a process. The kernel
// starts the program in core_pattern that way, and passes it the path of the program that crashed.
func (fs *FS) startedByKernel(s stat) bool {
	for !s.kernelThread && s.parent > 1 {
		var err error
		if s, err = fs.stat(s.parent); err != nil {
			return false
		}
		if s.kernelThread {
			return true
		}
	}
	return false
}

// Descends reports whether is returns true for a process or one of its ancestors. It returns ErrGone
// if the process has ended.
func (fs *FS) Descends(pid int, is func(pid int, startTime uint64) bool) (bool, error) {
	s, err := fs.stat(pid)
	if err != nil {
		return false, err
	}
	for !is(pid, s.startTime) {
		if pid = s.parent; pid <= 1 {
			return false, nil
		}
		if s, err = fs.stat(pid); err != nil {
			return false, nil // the ancestor has just ended
		}
	}
	return true, nil
}

// Ended reports whether the process with this PID and start time has ended.
func (fs *FS) Ended(pid int, startTime uint64) bool {
	s, err := fs.stat(pid)
	return errors.Is(err, ErrGone) || err == nil && (s.ended() || s.startTime != startTime)
}

// cmdline reads the arguments into buf. It may block. After the main thread has ended, the
// arguments can only be read from the other threads.
func (fs *FS) cmdline(pid int, buf []byte) ([]byte, error) {
	content, err := fs.read(pid, "cmdline", buf)
	if err != nil || len(content) > 0 {
		return content, err
	}
	s, err := fs.stat(pid)
	switch {
	case err != nil:
		return nil, err
	case s.ended():
		return nil, ErrGone
	case s.state != 'Z':
		return content, nil
	}
	threads, err := fs.list(fmt.Sprintf("%d/task", pid))
	for _, thread := range threads {
		if content, err := fs.read(pid, fmt.Sprintf("task/%d/cmdline", thread), buf); err == nil && len(content) > 0 {
			return content, nil
		}
	}
	return nil, err
}

// comm removes the newline that the kernel appends. The name itself may end in a newline, too.
func comm(file []byte) []byte { return bytes.TrimSuffix(file, []byte{'\n'}) }

// CheckVisible returns an error if other processes are hidden, as with hidepid=. A sweep without a
// match then has no meaning.
func (fs *FS) CheckVisible() error {
	_, err := fs.others()
	return err
}

// others returns all processes, the agent's own included, or an error if other processes are
// hidden.
func (fs *FS) others() ([]int, error) {
	if _, err := fs.read(1, "comm", nil); err != nil {
		return nil, fmt.Errorf("cannot see other processes, not even PID 1 (is %s mounted with hidepid?): %w", fs.root, err)
	}
	list, err := fs.PIDs()
	if err != nil {
		return nil, fmt.Errorf("cannot see other processes: %w", err)
	}
	if !slices.ContainsFunc(list, func(pid int) bool { return pid != fs.self }) {
		return nil, fmt.Errorf("cannot see other processes: %s shows only the agent itself (in a PID namespace of its own?)", fs.root)
	}
	return list, nil
}
