// Package process starts programs in the background of tests, the demo and benchmarks, waits for
// them, and stops them. They never outlive the process that started them.
//
//	p, err := process.Start(exec.Command("5spot-controller", "--health-address=127.0.0.1:8081"))
//	err = p.AwaitReady("http://127.0.0.1:8081/readyz")
//	fmt.Println(p.Log())
//	err = p.Stop()
package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	// readyTimeout is long because ten control planes may start at once.
	readyTimeout = 8 * time.Minute
	stopTimeout  = time.Minute
)

// Process is a program that was started.
type Process struct {
	// Started is the time just before the call that started the program.
	Started time.Time

	cmd   *exec.Cmd
	log   *os.File
	ended chan struct{}
	exit  error // set before ended is closed
}

// Start starts a program, whose output goes to its log. Ctrl-C in a terminal does not reach it, so
// that programs can be stopped in order. The kernel kills it when this process ends, also by
// SIGKILL, or when the thread that started it ends. So no goroutine may exit while it is locked to
// its thread.
func Start(cmd *exec.Cmd) (*Process, error) {
	log, err := os.CreateTemp("", "log-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(log.Name()); err != nil { // it exists as long as it is open
		return nil, err
	}
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL}
	p := &Process{cmd: cmd, log: log, ended: make(chan struct{})}
	p.Started = time.Now()
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting %s: %w", p.name(), err)
	}
	go func() {
		defer close(p.ended)
		p.exit = cmd.Wait()
	}()
	return p, nil
}

func (p *Process) name() string { return filepath.Base(p.cmd.Path) }

// PID returns the PID of the program.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Log returns what the program has written to its standard output and error.
func (p *Process) Log() string {
	text, _ := io.ReadAll(io.NewSectionReader(p.log, 0, math.MaxInt64)) // a regular file can be read
	return string(text)
}

// Ended returns a channel that is closed when the program has ended.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Running reports whether the program has not ended yet.
func (p *Process) Running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// End sends a signal, and waits until the program has ended. It kills the program after a minute.
func (p *Process) End(s syscall.Signal) {
	_ = p.cmd.Process.Signal(s) // fails if the program has ended
	select {
	case <-p.ended:
	case <-time.After(stopTimeout):
		_ = p.cmd.Process.Kill()
		<-p.ended
	}
}

// ExitError returns nil if the program has ended with exit code 0. Call it after End.
func (p *Process) ExitError() error { return p.exit }

// Exited returns nil while the program runs, and afterwards an error with its last lines.
func (p *Process) Exited() error {
	if p.Running() {
		return nil
	}
	return ExitedError(p.name(), p.Log())
}

// ExitedError returns the error for a server that has exited unexpectedly, with the end of its log.
func ExitedError(name, log string) error {
	const shown = 15
	lines := strings.Split(strings.TrimSpace(log), "\n")
	return fmt.Errorf("%s has exited; its last lines:\n%s", name, strings.Join(lines[max(0, len(lines)-shown):], "\n"))
}

// Stop is End with SIGTERM for a Cleanup. It never returns an error.
func (p *Process) Stop() error {
	p.End(syscall.SIGTERM)
	return nil
}

// AwaitReady waits until an HTTP GET of the URL is answered with 200 and a text.
func (p *Process) AwaitReady(url string) error {
	return p.Await(p.name(), func() bool { return Get(url) != "" })
}

// Await waits for a condition while the program runs. An error has the end of its log.
func (p *Process) Await(what string, holds func() bool) error {
	err := Await(context.Background(), readyTimeout, 100*time.Millisecond, what, func(context.Context) (bool, error) {
		if !p.Running() {
			return false, errors.New("it has ended")
		}
		return holds(), nil
	})
	if err != nil {
		log := p.Log()
		return fmt.Errorf("%w: %s", err, log[max(0, len(log)-2000):])
	}
	return nil
}
