package controlplane

import (
	"io"
	"sync/atomic"

	"5spot.finos.org/node-reclaim/test/framework/logbuffer"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// serverLog collects the output of a server and notices its exit. envtest reports neither.
type serverLog struct {
	logbuffer.Buffer
	name  string
	ended atomic.Bool
}

// ReadFrom implements io.ReaderFrom. os/exec calls it at each start with the pipe of the server's
// output, which the kernel closes when the server exits.
func (l *serverLog) ReadFrom(pipe io.Reader) (int64, error) {
	l.ended.Store(false)
	defer l.ended.Store(true)
	return io.Copy(&l.Buffer, pipe)
}

// exited returns an error with the last lines of the server if it has exited.
func (l *serverLog) exited() error {
	if !l.ended.Load() {
		return nil
	}
	return process.ExitedError(l.name, l.String())
}
