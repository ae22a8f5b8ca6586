package process

import (
	"context"
	"errors"
	"time"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
)

// ErrBlocked is returned for a process whose arguments cannot be read without blocking.
var ErrBlocked = errors.New("reading the process's arguments blocks")

// maxBlocked limits the threads that are blocked in a read. Beyond it, no arguments are read.
const maxBlocked = 256

// Hit is a process that makes the machine leave the cluster, and the entry that it matches.
type Hit struct {
	Process match.Process
	Rule    match.Rule
}

// Reader reads processes for one goroutine.
type Reader struct {
	fs *FS
	// timeout of one read. It has to elapse twice, because it may already have elapsed once when
	// the agent continues after SIGSTOP.
	timeout time.Duration
	timer   clock.Timer
	// blocked is called with each process whose read is abandoned.
	blocked func(pid int)
	worker  *worker
	buf     []byte
}

// NewReader returns a Reader. Call Close when it is not needed any more.
func (fs *FS) NewReader(c clock.Clock, timeout time.Duration, blocked func(pid int)) *Reader {
	timer := c.NewTimer(time.Hour)
	timer.Stop()
	return &Reader{fs: fs, timeout: timeout, timer: timer, blocked: blocked}
}

// Close ends the worker. It does not wait for a read that blocks.
func (r *Reader) Close() {
	r.timer.Stop()
	r.endWorker()
}

// Process reads all facts about one process.
func (r *Reader) Process(ctx context.Context, pid int) (match.Process, error) {
	p, err := r.fs.describe(pid)
	if err != nil || p.Ended {
		return p, err
	}
	cmdline, err := r.cmdline(ctx, pid)
	p.Argv = match.SplitArgv(cmdline)
	return p, err
}

// Check checks one process and reads no more of it than necessary. It returns nil if the process
// does not match.
func (r *Reader) Check(ctx context.Context, pid int, m *match.Matcher) (*Hit, error) {
	suspect, readArgs, err := r.name(pid, m)
	if err == nil && readArgs {
		a := r.search(ctx, []int{pid}, m.MayMatchArgs)
		suspect, err = a.found, a.err
	}
	if !suspect || err != nil {
		return nil, err
	}
	return r.judge(ctx, pid, m)
}

// Sweep checks every process and calls yield with each that matches, until yield returns false.
// Names are checked first, because reading them never blocks. Processes that cannot be read are
// skipped. Sweep returns an error if other processes are hidden.
func (r *Reader) Sweep(ctx context.Context, m *match.Matcher, yield func(Hit) bool) error {
	pids, err := r.fs.others()
	if err != nil {
		return err
	}
	r.each(ctx, pids, m, yield)
	return nil
}

func (r *Reader) each(ctx context.Context, pids []int, m *match.Matcher, yield func(Hit) bool) {
	var unsure []int
	for _, pid := range pids {
		suspect, readArgs, _ := r.name(pid, m)
		if readArgs {
			unsure = append(unsure, pid)
		}
		if !suspect {
			continue
		}
		if hit, _ := r.judge(ctx, pid, m); hit != nil && !yield(*hit) {
			return
		}
	}
	for len(unsure) > 0 && ctx.Err() == nil {
		a := r.search(ctx, unsure, m.MayMatchArgs)
		pid := unsure[a.index]
		unsure = unsure[a.index+1:]
		if !a.found {
			continue
		}
		if hit, _ := r.judge(ctx, pid, m); hit != nil && !yield(*hit) {
			return
		}
	}
}

// name reads the command name of a process. It reports whether the process has to be judged because
// of it, and otherwise whether its arguments have to be read.
func (r *Reader) name(pid int, m *match.Matcher) (suspect, readArgs bool, err error) {
	content, err := r.fs.read(pid, "comm", r.buf)
	if err != nil {
		return false, false, err
	}
	r.buf = content
	suspect = m.MayMatchComm(comm(content))
	return suspect, !suspect && m.ReadsArgs(comm(content)), nil
}

// judge decides whether a process matches. It reads the arguments last, and only if they can change
// the result. It returns ErrGone if the process has ended, or if its PID now belongs to another
// process.
func (r *Reader) judge(ctx context.Context, pid int, m *match.Matcher) (*Hit, error) {
	p, err := r.fs.describe(pid)
	if err != nil {
		return nil, err
	}
	verdict := m.Judge(p)
	if !verdict.Fits && verdict.Ignored == "" {
		cmdline, err := r.cmdline(ctx, pid)
		if err != nil {
			return nil, err
		}
		p.Argv = match.SplitArgv(cmdline)
		verdict = m.Judge(p)
	}
	if verdict.Ignored == match.IgnoredZombie {
		return nil, ErrGone
	}
	if !verdict.Fires() {
		return nil, nil
	}
	if after, err := r.fs.stat(pid); err != nil || after.Starttime != p.StartTime {
		return nil, ErrGone
	}
	return &Hit{Process: p, Rule: verdict.Rule}, nil
}
