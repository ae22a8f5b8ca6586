package process

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/prometheus/procfs"

	"5spot.finos.org/node-reclaim/agent/match"
)

// FS is a mounted /proc. It is safe for concurrent use.
type FS struct {
	root    string
	proc    procfs.FS
	self    int
	vantage match.Vantage

	mu sync.Mutex
	// blocked counts, by PID, the abandoned workers that have not ended. A process can have several,
	// because a worker that is only slow is abandoned, too.
	blocked map[int]int
}

// Open opens the /proc that is mounted at root. self is the agent's own PID in it.
func Open(root string, self int) (*FS, error) {
	proc, err := procfs.NewFS(root)
	if err != nil {
		return nil, err
	}
	fs := &FS{root: root, proc: proc, self: self, blocked: map[int]int{}}
	if first, err := proc.Proc(1); err == nil {
		cgroups, _ := first.Cgroups() // without them, paths are taken as absolute
		fs.vantage = match.NewVantage(cgroups)
	}
	return fs, nil
}

// PIDs returns all visible processes in ascending order.
func (fs *FS) PIDs() ([]int, error) {
	all, err := fs.proc.AllProcs()
	if err != nil {
		return nil, fmt.Errorf("listing %s: %w", fs.root, err)
	}
	pids := make([]int, len(all))
	for i, p := range all {
		pids[i] = p.PID
	}
	slices.Sort(pids)
	return pids, nil
}

// ProcessOf returns the process that a thread belongs to, or id if that is unknown. /proc/ID exists
// for threads, too, although it is not listed.
func (fs *FS) ProcessOf(id int) int {
	if p, err := fs.proc.Proc(id); err == nil {
		if status, err := p.NewStatus(); err == nil && status.TGID != 0 {
			return status.TGID
		}
	}
	return id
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
	p, s, err := fs.find(pid)
	if err != nil {
		return match.Process{}, err
	}
	cgroups, exits, err := fs.cgroups(p)
	if err != nil {
		return match.Process{}, err
	}
	exe, _ := p.Executable() // that of another user needs CAP_SYS_PTRACE, which the agent's unit does not grant
	return match.Process{
		PID: pid, StartTime: s.Starttime, Comm: s.Comm, Exe: exe, Cgroups: cgroups, Vantage: fs.vantage,
		Ended: s.ended() || exits, Forked: s.forked(), KernelThread: s.kernelThread(), KernelHelper: fs.startedByKernel(s), Self: pid == fs.self,
	}, nil
}

// cgroups reads the cgroups of a process. On cgroup v1 the kernel shows "/" for a thread that exits,
// so that a pod's process would count as the owner's. Another thread is then read; exits is true if
// all of them exit.
func (fs *FS) cgroups(p procfs.Proc) (cgroups []procfs.Cgroup, exits bool, err error) {
	cgroups, err = p.Cgroups()
	unified := len(cgroups) == 1 && cgroups[0].HierarchyID == 0
	if err != nil || unified || fs.continues(p.PID) {
		return cgroups, false, fs.failed(p.PID, err)
	}
	threads, _ := fs.proc.AllThreads(p.PID) // none if the process has ended
	for _, thread := range threads {
		if other, err := thread.Cgroups(); err == nil && fs.continues(thread.PID) {
			return other, false, nil
		}
	}
	return cgroups, true, nil
}

// continues reports whether a thread has not begun to exit.
func (fs *FS) continues(thread int) bool {
	s, err := fs.stat(thread)
	return err == nil && !s.exiting()
}

func (fs *FS) find(pid int) (procfs.Proc, stat, error) {
	p, err := fs.proc.Proc(pid)
	if err != nil {
		return p, stat{}, fs.failed(pid, err)
	}
	s, err := p.Stat()
	return p, stat(s), fs.failed(pid, err)
}

func (fs *FS) stat(pid int) (stat, error) {
	_, s, err := fs.find(pid)
	return s, err
}

// startedByKernel reports whether a kernel thread is among the ancestors of a process. The kernel
// starts the program in core_pattern that way, and passes it the path of the program that crashed.
func (fs *FS) startedByKernel(s stat) bool {
	for !s.kernelThread() && s.PPID > 1 {
		var err error
		if s, err = fs.stat(s.PPID); err != nil {
			return false
		}
		if s.kernelThread() {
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
	for !is(pid, s.Starttime) {
		if pid = s.PPID; pid <= 1 {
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
	if err != nil {
		return errors.Is(err, ErrGone)
	}
	return s.ended() || s.Starttime != startTime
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
	case !s.mainThreadEnded():
		return content, nil
	}
	threads, err := fs.proc.AllThreads(pid)
	for _, thread := range threads {
		if content, err := fs.read(pid, fmt.Sprintf("task/%d/cmdline", thread.PID), buf); err == nil && len(content) > 0 {
			return content, nil
		}
	}
	return nil, fs.failed(pid, err)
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
