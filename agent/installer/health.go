package installer

import (
	"context"
	"fmt"
	"time"

	"5spot.finos.org/node-reclaim/systemd"
)

// stableDelay is how long the agent has to be active without interruption to count as running. An
// agent that crashes at its start is active briefly after each restart.
const stableDelay = 5 * time.Second

// pendingError is an error that should resolve itself within seconds.
type pendingError struct{ error }

// recent reports whether the agent became active less than stableDelay ago. A start time in the
// future does not count: the clock was set back.
func (i *Installer) recent(since time.Time) bool {
	age := i.opts.Clock.Since(since)
	return 0 <= age && age < stableDelay
}

// Health returns why the agent does not run as it was installed, or nil.
func (i *Installer) Health(ctx context.Context) error {
	u, err := i.opts.Systemd.Unit(ctx)
	switch {
	case err != nil:
		return err
	case u.Masked():
		return masked()
	case u.Load != "loaded":
		return fmt.Errorf("systemd has not loaded %s (%s): see `systemctl status %[1]s` on this host", systemd.UnitName, u.Load)
	case u.Path != UnitPath:
		return fmt.Errorf("systemd loads %s from %s instead of the installed unit: move that file away on this host", systemd.UnitName, u.Path)
	case u.Active != "active":
		return pendingError{fmt.Errorf("%s is %s (%s): see `sudo journalctl -u %[1]s` on this host", systemd.UnitName, u.Active, u.Sub)}
	case i.recent(u.Since):
		return pendingError{fmt.Errorf("%s has been active for less than %s", systemd.UnitName, stableDelay)}
	}
	i.starts.succeeded()
	return nil
}
