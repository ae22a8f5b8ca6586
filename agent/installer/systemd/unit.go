package systemd

import (
	"context"
	"errors"
	"fmt"
	"time"

	sdbus "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
	"k8s.io/apimachinery/pkg/util/wait"
)

// replaceJobs is the job mode in which a new job replaces a queued one.
const replaceJobs = "replace"

// Unit is the state of the unit.
type Unit struct {
	// Load is one of loaded, not-found, masked, error, bad-setting.
	Load string
	// Active is one of active, activating, reloading, deactivating, inactive, failed.
	Active string
	// Sub is the detailed state, for example auto-restart.
	Sub string
	// Path is the file from which the unit was loaded.
	Path string
	// Since is when the unit became active, by the host's clock. It is zero if it never was.
	Since time.Time
	// Enabled is true if the unit is started at boot.
	Enabled bool
	// Outdated is true if the files on disk have changed since they were loaded.
	Outdated bool
}

// Masked reports whether an operator has masked the unit.
func (u Unit) Masked() bool { return u.Load == "masked" }

// Down reports whether the unit is stopped and will not be restarted.
func (u Unit) Down() bool { return u.Active == "inactive" || u.Active == "failed" }

// Unit returns the state of the unit.
func (s *Systemd) Unit(ctx context.Context) (Unit, error) {
	var u Unit
	err := s.talk(ctx, callTimeout, "reading the state of "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		var err error
		u, err = s.state(ctx, c)
		return err
	})
	return u, err
}

// Active reports whether the unit is known to run. Unlike Unit, it has systemd read no files.
func (s *Systemd) Active(ctx context.Context) (active bool) {
	_ = s.talk(ctx, callTimeout, "reading the state of "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		state, err := c.GetUnitPropertyContext(ctx, s.unit, "ActiveState")
		active = err == nil && state.Value.Value() == "active"
		return err
	})
	return active
}

func (s *Systemd) state(ctx context.Context, c *sdbus.Conn) (Unit, error) {
	p, err := c.GetUnitPropertiesContext(ctx, s.unit)
	if err != nil {
		return Unit{}, err
	}
	u := Unit{Load: text(p, "LoadState"), Active: text(p, "ActiveState"), Sub: text(p, "SubState"), Path: text(p, "FragmentPath")}
	u.Outdated, _ = p["NeedDaemonReload"].(bool)
	if since, _ := p["ActiveEnterTimestamp"].(uint64); since != 0 {
		u.Since = time.UnixMicro(int64(since))
	}
	// systemd caches the property UnitFileState until it reloads.
	files, err := c.ListUnitFilesByPatternsContext(ctx, nil, []string{s.unit})
	if err != nil {
		return Unit{}, err
	}
	u.Enabled = len(files) == 1 && files[0].Type == "enabled"
	return u, nil
}

func text(properties map[string]any, name string) string {
	s, _ := properties[name].(string)
	return s
}

// Reload makes systemd read its unit files again. If the call times out, the unit's state shows
// whether it succeeded.
func (s *Systemd) Reload(ctx context.Context) error {
	err := s.talk(ctx, slowTimeout, "reloading systemd", func(ctx context.Context, c *sdbus.Conn) error { return c.ReloadContext(ctx) })
	if !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	u, asked := s.Unit(ctx)
	if asked != nil || u.Outdated {
		return errors.Join(err, asked)
	}
	return nil
}

// Enable enables the unit, so that it is started at boot.
func (s *Systemd) Enable(ctx context.Context) error {
	return s.talk(ctx, callTimeout, "enabling "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		_, _, err := c.EnableUnitFilesContext(ctx, []string{s.unit}, false, false)
		return err
	})
}

// Disable disables the unit.
func (s *Systemd) Disable(ctx context.Context) error {
	return s.talk(ctx, callTimeout, "disabling "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		_, err := c.DisableUnitFilesContext(ctx, []string{s.unit}, false)
		return unlessGone(err)
	})
}

// Start starts the unit. It does not wait until the unit is active.
func (s *Systemd) Start(ctx context.Context) error {
	return s.talk(ctx, callTimeout, "starting "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		_, err := c.StartUnitContext(ctx, s.unit, replaceJobs, nil)
		return err
	})
}

// Restart restarts the unit, or starts it. It does not wait until the unit is active.
func (s *Systemd) Restart(ctx context.Context) error {
	return s.talk(ctx, callTimeout, "restarting "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		_, err := c.RestartUnitContext(ctx, s.unit, replaceJobs, nil)
		return err
	})
}

// Stop stops the unit, and returns when all its processes have ended.
func (s *Systemd) Stop(ctx context.Context) error {
	return s.talk(ctx, slowTimeout, "stopping "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		u, err := s.state(ctx, c)
		if err != nil || u.Down() {
			return err
		}
		if _, err := c.StopUnitContext(ctx, s.unit, replaceJobs, nil); unlessGone(err) != nil {
			return err
		}
		err = wait.PollUntilContextCancel(ctx, pollInterval, true, func(ctx context.Context) (bool, error) {
			u, err = s.state(ctx, c)
			return u.Down(), err
		})
		if errors.Is(err, ctx.Err()) && !u.Down() {
			return fmt.Errorf("it is still %s (%s): %w", u.Active, u.Sub, err)
		}
		return err
	})
}

// ResetFailed clears the failed state of the unit. systemd unloads the unit once its file is
// removed, too.
func (s *Systemd) ResetFailed(ctx context.Context) error {
	return s.talk(ctx, callTimeout, "resetting "+s.unit, func(ctx context.Context, c *sdbus.Conn) error {
		return unlessGone(c.ResetFailedUnitContext(ctx, s.unit))
	})
}

// unlessGone returns nil for errors that mean that the unit does not exist.
func unlessGone(err error) error {
	reply, ok := errors.AsType[dbus.Error](err)
	if !ok {
		return err
	}
	switch reply.Name {
	case "org.freedesktop.systemd1.NoSuchUnit", "org.freedesktop.DBus.Error.FileNotFound", "System.Error.ENOENT":
		return nil
	}
	return err
}
