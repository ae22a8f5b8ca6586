package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/process"
)

// hit is a running process that would make this machine leave.
type hit struct {
	PID   int    `json:"pid"`
	Comm  string `json:"comm"`
	List  string `json:"list"`
	Entry string `json:"entry"`
}

// openProc opens /proc, and returns an error if it hides other processes. Otherwise no match could
// mean that nothing was readable.
func openProc(env Env) (*process.FS, error) {
	fs, err := process.Open(env.Proc, os.Getpid())
	if err != nil {
		return nil, err
	}
	if err := fs.CheckVisible(); err != nil {
		return nil, err
	}
	return fs, nil
}

// hits returns the running processes that match.
func hits(ctx context.Context, env Env, m *match.Matcher) ([]hit, error) {
	fs, err := openProc(env)
	if err != nil {
		return nil, err
	}
	pids, err := fs.PIDs()
	if err != nil {
		return nil, err
	}
	r := newReader(env, fs)
	defer r.Close()
	found := []hit{}
	for _, pid := range pids {
		p, err := r.Process(ctx, pid)
		if err != nil { // it has ended, or its arguments cannot be read: the agent does not match it either
			continue
		}
		if v := m.Judge(asService(p)); v.Fires() {
			found = append(found, hit{PID: pid, Comm: p.Comm, List: v.Rule.List, Entry: v.Rule.Entry})
		}
	}
	return found, ctx.Err()
}

// asService returns a process as the agent's service sees it. Root can read more, and would otherwise
// get a match on which the service does not act.
func asService(p match.Process) match.Process {
	p.Exe = ""
	return p
}

// readTimeout is half of the time limit for reading the arguments of one process.
const readTimeout = 200 * time.Millisecond

func newReader(env Env, fs *process.FS) *process.Reader {
	return fs.NewReader(env.Clock, readTimeout, func(int) {})
}

func readProcess(ctx context.Context, env Env, pid int) (match.Process, error) {
	fs, err := openProc(env)
	if err != nil {
		return match.Process{}, err
	}
	if of := fs.ProcessOf(pid); of != pid {
		return match.Process{}, fmt.Errorf("%d is a thread of process %d: run explain with that PID", pid, of)
	}
	r := newReader(env, fs)
	defer r.Close()
	p, err := r.Process(ctx, pid)
	if errors.Is(err, process.ErrGone) {
		return p, fmt.Errorf("there is no process %d", pid)
	}
	return p, err
}
