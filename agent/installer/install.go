package installer

import (
	"context"
	"io"
	"io/fs"
	"log/slog"
	"reflect"
	"slices"
	"strings"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/installer/hostfs"
	"5spot.finos.org/node-reclaim/agent/installer/systemd"
	"5spot.finos.org/node-reclaim/api/reclaim"
	unitfile "5spot.finos.org/node-reclaim/systemd"
)

// Options configure an Installer. All fields are required.
type Options struct {
	Files   Files
	Systemd Systemd
	Clock   clock.PassiveClock
	Log     *slog.Logger
	// Version and Program are those of the agent to install, which is the running program.
	Version string
	Program func() (io.ReadCloser, error)
	// Architecture of Program, as in GOARCH.
	Architecture string
}

// Installer changes the host. Each method can be interrupted at any point, also by SIGKILL. The
// next call continues from the state that it finds.
type Installer struct {
	opts Options
	// programHash is the hash of Program. It is computed once, because a running program does not
	// change.
	programHash string
	starts      starts
}

// New returns an Installer.
func New(o Options) *Installer { return &Installer{opts: o} }

// want is the desired and the actual state of a file.
type want struct {
	path string
	hash string
	mode fs.FileMode
	open func() (io.ReadCloser, error)
	is   hostfs.File
}

func (w want) met() bool {
	return w.is.Kind == hostfs.Regular && w.is.Hash == w.hash && w.is.Mode == w.mode
}

// Install writes missing and changed files, and starts the agent. If config is nil, the
// configuration on the host is not changed. Install does not wait until the agent runs: see Health.
func (i *Installer) Install(ctx context.Context, owner Owner, config []byte) error {
	if err := i.preflight(ctx); err != nil {
		return err
	}
	unlock, err := i.opts.Files.Lock(ctx, lockPath)
	if err != nil {
		return err
	}
	defer unlock()
	unit, err := i.opts.Systemd.Unit(ctx)
	if err != nil {
		return err
	}
	if unit.Masked() {
		return masked()
	}
	record, err := readRecord(i.opts.Files)
	if err != nil {
		return err
	}
	wants, err := i.wants(config)
	if err != nil {
		return err
	}
	if err := i.refuseForeignFiles(record); err != nil {
		return err
	}
	changed, err := i.put(ctx, record, owner, wants)
	if err != nil {
		return err
	}
	return i.activate(ctx, unit, wants, changed)
}

func masked() *Refusal {
	return refuse(ReasonUnitMasked, "%s is masked on this host: run `sudo systemctl unmask %[1]s` there, or %s",
		unitfile.UnitName, optOut)
}

// refuseForeignFiles returns an error if there are files that this DaemonSet has not installed.
func (i *Installer) refuseForeignFiles(record *Record) error {
	for _, path := range installed() {
		f, err := i.opts.Files.Stat(path)
		if err != nil {
			return err
		}
		if f.Kind == hostfs.Other || f.Kind == hostfs.Regular && record.entry(path) == nil {
			return refuse(ReasonForeignFile, "%s on this host was not put there by this DaemonSet: move it away (sudo mv %[1]s %[1]s.old), or %s",
				path, optOut)
		}
	}
	return nil
}

// wants returns the desired files and their actual state.
func (i *Installer) wants(config []byte) ([]want, error) {
	if i.programHash == "" {
		program, err := i.opts.Program()
		if err != nil {
			return nil, err
		}
		defer program.Close()
		if i.programHash, err = hostfs.Hash(program); err != nil {
			return nil, err
		}
	}
	wants := []want{{path: ProgramPath, hash: i.programHash, mode: programMode, open: i.opts.Program}}
	if config != nil {
		wants = append(wants, textFile(reclaim.ConfigPath, string(config)))
	}
	wants = append(wants, textFile(UnitPath, unitfile.Unit()))
	for n := range wants {
		var err error
		if wants[n].is, err = i.opts.Files.Stat(wants[n].path); err != nil {
			return nil, err
		}
	}
	return wants, nil
}

func textFile(path, text string) want {
	sum, _ := hostfs.Hash(strings.NewReader(text)) // reading a string does not fail
	return want{path: path, hash: sum, mode: textMode, open: func() (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(text)), nil
	}}
}

// put writes the files that differ from the desired state, and returns their paths. While a file is
// being replaced, the record has the hashes of the old and the new one.
func (i *Installer) put(ctx context.Context, record *Record, owner Owner, wants []want) ([]string, error) {
	during := i.during(record, owner, wants)
	if err := i.note(record, during); err != nil {
		return nil, err
	}
	var changed []string
	for _, w := range wants {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := i.write(w); err != nil {
			return nil, err
		}
		if !w.met() {
			changed = append(changed, w.path)
			i.opts.Log.Info("installed", "file", w.path, "sha256", w.hash)
		}
	}
	return changed, i.note(&during, during.final())
}

// write replaces a file that differs from the desired state. Otherwise it removes what an
// interrupted attempt may have left.
func (i *Installer) write(w want) error {
	if w.met() {
		return i.opts.Files.Tidy(w.path)
	}
	content, err := w.open()
	if err != nil {
		return err
	}
	defer content.Close()
	return i.opts.Files.Replace(w.path, content, w.mode)
}

// during returns the record for the time while files are being replaced.
func (i *Installer) during(record *Record, owner Owner, wants []want) Record {
	next := Record{Schema: recordSchema, Version: i.opts.Version, Owner: owner}
	for _, path := range installed() {
		old := record.entry(path)
		n := slices.IndexFunc(wants, func(w want) bool { return w.path == path })
		switch {
		case n < 0 && old != nil:
			next.Files = append(next.Files, *old)
		case n >= 0:
			next.Files = append(next.Files, wants[n].entry(old))
		}
	}
	return next
}

// entry returns the record of a file that may still be the old one.
func (w want) entry(old *Entry) Entry {
	e := Entry{Path: w.path, SHA256: []string{w.hash}, Mode: octal(w.mode)}
	if old == nil || w.met() {
		return e
	}
	for _, sum := range old.SHA256 {
		if !slices.Contains(e.SHA256, sum) {
			e.SHA256 = append(e.SHA256, sum)
		}
	}
	return e
}

// note writes the record if it has changed.
func (i *Installer) note(old *Record, next Record) error {
	if old != nil && reflect.DeepEqual(*old, next) {
		return nil
	}
	return writeRecord(i.opts.Files, next)
}

// activate loads, enables and starts the unit. It restarts the agent if the running one differs
// from the files on disk. That is also the case if an installer was killed after writing the unit
// and before reloading systemd.
func (i *Installer) activate(ctx context.Context, u systemd.Unit, wants []want, changed []string) error {
	if !u.Enabled {
		if err := i.opts.Systemd.Enable(ctx); err != nil {
			return err
		}
	}
	if !u.Enabled || u.Outdated || u.Load != "loaded" || slices.Contains(changed, UnitPath) {
		if err := i.opts.Systemd.Reload(ctx); err != nil {
			return err
		}
	}
	switch {
	case slices.Contains(changed, ProgramPath), slices.Contains(changed, UnitPath), i.older(u, wants), u.Outdated && !u.Down():
		i.opts.Log.Info("agent restarted", "unit", unitfile.UnitName)
		return i.opts.Systemd.Restart(ctx)
	case u.Down() && i.starts.due(i.opts.Clock.Now()):
		if i.starts.n == 1 {
			i.opts.Log.Info("agent started", "unit", unitfile.UnitName)
		}
		return i.opts.Systemd.Start(ctx)
	}
	return nil
}

// older reports whether the agent was started before its program or unit was written, for example
// because an installer was killed in between. A file from the future is ignored, because the clock
// was wrong.
func (i *Installer) older(u systemd.Unit, wants []want) bool {
	return slices.ContainsFunc(wants, func(w want) bool {
		return w.path != reclaim.ConfigPath && u.Active == "active" && u.Since.Before(w.is.Written) && w.is.Written.Before(i.opts.Clock.Now())
	})
}
