package process

import (
	"context"
	"sync/atomic"
)

// worker reads the arguments of processes, one at a time. If it is abandoned during a read, it ends
// when that read returns.
type worker struct {
	searches chan search
	answers  chan answer
	// reading is the index in the search of the process that is being read, or abandoned.
	reading atomic.Int64
	// blockedPID is set before searches is closed.
	blockedPID int
}

const abandoned = -1

// search asks for the first of several processes whose arguments are wanted. Handing each of them to
// the worker would cost more than reading it.
type search struct {
	pids   []int
	wanted func(cmdline []byte) bool
}

// answer describes the process at which a search has stopped.
type answer struct {
	index   int
	found   bool
	cmdline []byte
	err     error
}

// maxKeptBytes is the size up to which a buffer is reused.
const maxKeptBytes = 256 << 10

func (fs *FS) startWorker() *worker {
	w := &worker{searches: make(chan search, 1), answers: make(chan answer, 1)}
	go func() {
		var buf []byte
		for s := range w.searches {
			var a answer
			for i := 0; i < len(s.pids) && !a.found; i++ {
				a = answer{index: i, err: ErrBlocked}
				if fs.readable(s.pids[i]) {
					a.cmdline, a.err = fs.cmdline(s.pids[i], buf)
				}
				if !w.reading.CompareAndSwap(int64(i), int64(i+1)) {
					break
				}
				if 0 < cap(a.cmdline) && cap(a.cmdline) <= maxKeptBytes {
					buf = a.cmdline
				}
				a.found = a.err == nil && s.wanted(a.cmdline)
			}
			w.answers <- a
		}
		fs.addBlocked(w.blockedPID, -1)
	}()
	return w
}

// cmdline reads the arguments of a process in the worker. The result is valid until the next call.
func (r *Reader) cmdline(ctx context.Context, pid int) ([]byte, error) {
	a := r.search(ctx, []int{pid}, func([]byte) bool { return true })
	return a.cmdline, a.err
}

// search has the worker read the arguments of processes until they are wanted, or a read blocks.
func (r *Reader) search(ctx context.Context, pids []int, wanted func(cmdline []byte) bool) answer {
	if r.worker == nil {
		r.worker = r.fs.startWorker()
	}
	w := r.worker
	w.reading.Store(0)
	w.searches <- search{pids, wanted}
	defer r.timer.Stop()
	for last := int64(len(pids)); ; last = w.reading.Load() {
		r.timer.Reset(r.timeout)
		select {
		case a := <-w.answers:
			return a
		case <-ctx.Done():
			w.reading.Store(abandoned)
			r.endWorker()
			return answer{err: ctx.Err()}
		case <-r.timer.C():
		}
		if last < int64(len(pids)) && w.reading.CompareAndSwap(last, abandoned) {
			w.blockedPID = pids[last]
			r.fs.addBlocked(w.blockedPID, 1) // must come first, because the worker subtracts it when it ends
			r.endWorker()
			r.blocked(w.blockedPID)
			return answer{index: int(last), err: ErrBlocked}
		}
	}
}

// endWorker ends the worker, once a read in progress returns. A new one is started when needed.
func (r *Reader) endWorker() {
	if r.worker != nil {
		close(r.worker.searches)
		r.worker = nil
	}
}

// readable reports whether the arguments of a process may be read.
func (fs *FS) readable(pid int) bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.blocked[pid] == 0 && len(fs.blocked) < maxBlocked
}

func (fs *FS) addBlocked(pid, workers int) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.blocked[pid] += workers
	if fs.blocked[pid] <= 0 {
		delete(fs.blocked, pid)
	}
}
