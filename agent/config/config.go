// Package config follows reclaim.toml. It detects every way in which the file can be replaced, and
// keeps the last valid configuration while the file is invalid.
package config

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"time"

	"5spot.finos.org/node-reclaim/agent/latest"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

const (
	// watchedInterval is the interval at which the file is read although it is watched: a symbolic
	// link above its directory can change without an event.
	watchedInterval = 30 * time.Second
	// unwatchedInterval is the interval while the directory does not exist or cannot be watched.
	unwatchedInterval = 2 * time.Second
)

// Snapshot is the state of the configuration at one moment.
type Snapshot struct {
	// Config is the configuration in force. It is inert while there is no file, and until there has
	// been a valid one.
	Config reclaim.Config
	// Present is true when Config was read from the file.
	Present bool
	// Own is true when that file was not written by the controller.
	Own bool
	// LendWhileLocked is true when that file has the line reclaim.ConfigLendWhileLocked.
	LendWhileLocked bool
	// Fault is why the file on disk is not in force. It is nil if the file is valid or missing.
	Fault error
	// Warnings name the entries of the file that are skipped, or probably mistakes.
	Warnings []string
}

// File follows one configuration file.
type File struct {
	path string
	// check refuses valid entries that cannot be used on this host.
	check   func(reclaim.Config) error
	log     *slog.Logger
	current Snapshot
	loaded  bool
	updates latest.Value[Snapshot]
	reload  chan struct{}
}

// New returns a File that follows path once Run is called. check is as for Read.
func New(path string, check func(reclaim.Config) error, log *slog.Logger) *File {
	return &File{path: path, check: check, log: log, updates: latest.New[Snapshot](), reload: make(chan struct{}, 1)}
}

// Read reads the file once. A missing file is an error. check refuses a configuration that cannot be
// used on this host; the entries that cause this are skipped with a warning.
func Read(path string, check func(reclaim.Config) error) (Snapshot, error) {
	data, err := readStart(path)
	if err != nil {
		return Snapshot{}, fmt.Errorf("reading the configuration: %w", err)
	}
	c, warnings, err := reclaim.Load(path, data, nil)
	if err == nil && check(c) != nil { // check reads /proc, so it is not called per entry without need
		c, warnings, err = reclaim.Load(path, data, check)
	}
	own := !bytes.HasPrefix(data, []byte(reclaim.ConfigHeader))
	return Snapshot{Config: c, Present: true, Own: own, LendWhileLocked: lendsWhileLocked(data), Warnings: warnings}, err
}

// lendsWhileLocked compares whole lines, because an entry may have the same text.
func lendsWhileLocked(data []byte) bool {
	for line := range bytes.Lines(bytes.TrimPrefix(data, []byte("\ufeff"))) {
		if string(bytes.TrimSpace(line)) == reclaim.ConfigLendWhileLocked {
			return true
		}
	}
	return false
}

// readStart reads no more of a file than Load needs to find that it is too large.
func readStart(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, reclaim.MaxFileBytes+1))
}

// Updates delivers the first snapshot soon after Run starts, and then each change.
func (f *File) Updates() <-chan Snapshot { return f.updates.C() }

// Reload reads the file now. It never blocks.
func (f *File) Reload() {
	select {
	case f.reload <- struct{}{}:
	default:
	}
}

// Run follows the file until ctx ends. Without inotify it polls.
func (f *File) Run(ctx context.Context) {
	dir := watchDirectory(filepath.Dir(f.path), f.log)
	defer dir.close()
	f.follow(ctx, dir)
}

func (f *File) follow(ctx context.Context, dir *directory) {
	for {
		watched := dir.ensure()
		f.load()
		timer := time.NewTimer(pace(watched))
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-f.reload:
			f.log.Info("configuration reload requested", "file", f.path)
			f.loaded = false // so that the result is logged even if nothing has changed
		case <-dir.events:
			dir.drain(ctx)
		case err := <-dir.faults: // usually an overflow of the inotify queue
			f.log.Warn("inotify events may have been lost, reloading the configuration", "error", err)
		}
		timer.Stop()
		if ctx.Err() != nil {
			return
		}
	}
}

func pace(watched bool) time.Duration {
	if watched {
		return watchedInterval
	}
	return unwatchedInterval
}

// load reads the file and publishes a change.
func (f *File) load() {
	next := f.next()
	if f.loaded && same(next, f.current) {
		return
	}
	f.current, f.loaded = next, true
	f.report()
	f.updates.Put(next)
}

// next returns the snapshot after reading the file once. A missing file means that there is nothing
// to match. An invalid file changes nothing.
func (f *File) next() Snapshot {
	s, err := Read(f.path, f.check)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Snapshot{Config: reclaim.Config{PollIntervalMS: reclaim.DefaultPollIntervalMS}}
	case err != nil:
		s = f.current
		s.Fault, s.Warnings = err, nil
	}
	return s
}

func same(a, b Snapshot) bool {
	return reflect.DeepEqual(a.Config, b.Config) && a.Present == b.Present && a.Own == b.Own &&
		a.LendWhileLocked == b.LendWhileLocked && text(a.Fault) == text(b.Fault)
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func (f *File) report() {
	for _, warning := range f.current.Warnings {
		f.log.Warn("configuration entry needs attention", "warning", warning)
	}
	c := f.current.Config
	switch {
	case f.current.Fault != nil && f.current.Present:
		f.log.Error("configuration refused, the last valid one stays in force", "error", f.current.Fault)
	case f.current.Fault != nil:
		f.log.Error("configuration refused, no process can match until it is corrected", "error", f.current.Fault)
	case !f.current.Present:
		f.log.Warn("no configuration file, no process can match until there is one", "file", f.path)
	case c.Inert():
		f.log.Warn("configuration loaded: both lists are empty, no process can match", "file", f.path, "hash", c.Hash())
	default:
		f.log.Info("configuration loaded", "file", f.path, "commands", len(c.MatchCommands),
			"substrings", len(c.MatchArgvSubstrings), "hash", c.Hash())
	}
}
