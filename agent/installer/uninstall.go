package installer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/installer/hostfs"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Left is an installed file that was not removed.
type Left struct {
	Path string
	Why  string
}

// Removal is the result of an uninstallation.
type Removal struct {
	// Found is true when an agent was installed.
	Found bool
	Left  []Left
}

// Uninstall removes the agent from the host: it stops and disables the unit, removes the files, and
// removes the record last, so that an interrupted run can continue. Only files that are in the
// record and unchanged are removed.
func (i *Installer) Uninstall(ctx context.Context) (Removal, error) {
	unlock, err := i.opts.Files.Lock(ctx, lockPath)
	if errors.Is(err, fs.ErrNotExist) {
		return Removal{}, nil // without that directory there is no record either
	}
	if unlockable(err) {
		unlock, err = func() {}, nil
	}
	if err != nil {
		return Removal{}, err
	}
	defer unlock()
	record, err := readRecord(i.opts.Files)
	if err != nil {
		return Removal{}, err
	}
	if record == nil {
		// Left by an installer that was killed before it changed anything.
		return Removal{}, errors.Join(i.opts.Files.Tidy(RecordPath), i.opts.Files.Remove(serversPath))
	}
	r := Removal{Found: true}
	manager := i.opts.Systemd
	for _, step := range []func(context.Context) error{
		manager.Stop, manager.Disable, i.takeAway(record, UnitPath, &r), manager.Reload, manager.ResetFailed,
		i.takeAway(record, reclaim.ConfigPath, &r), i.takeAway(record, ProgramPath, &r), i.forget,
	} {
		if err := step(ctx); err != nil {
			return r, err
		}
	}
	return r, nil
}

// unlockable reports whether no installer can create the lock file, so that none can hold the lock.
// The agent is then stopped, even if its files cannot be removed.
func unlockable(err error) bool {
	return errors.Is(err, unix.EROFS) || errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// takeAway removes one file, or records why it stays.
func (i *Installer) takeAway(record *Record, path string, r *Removal) func(context.Context) error {
	return func(ctx context.Context) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		entry := record.entry(path)
		f, err := i.opts.Files.Stat(path)
		switch {
		case err != nil:
			return err
		case f.Kind == hostfs.Nothing:
			return i.opts.Files.Tidy(path)
		case entry == nil:
			r.leave(path, "it was not installed by the DaemonSet")
			return nil
		case !entry.unchanged(f):
			r.leave(path, "it was changed after the installation")
			return i.opts.Files.Tidy(path)
		}
		i.opts.Log.Info("removed", "file", path)
		return i.opts.Files.Remove(path)
	}
}

func (r *Removal) leave(path, why string) { r.Left = append(r.Left, Left{path, why}) }

// forget removes the record, and the file of an installer that was killed at its start.
func (i *Installer) forget(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("removing %s: %w", RecordPath, err)
	}
	return errors.Join(i.opts.Files.Remove(serversPath), i.opts.Files.Remove(RecordPath))
}
