// Package systemd controls one unit of the host's systemd over systemd's private socket, so that no
// message bus is needed. Access to that socket as root is root access to the host.
//
// Every call has a deadline and a connection of its own, because daemon-reload and daemon-reexec
// close existing connections.
package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	sdbus "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

const (
	callTimeout = 10 * time.Second
	// slowTimeout is for calls that can take long: reloading all units, and waiting for a unit to
	// stop.
	slowTimeout = 30 * time.Second
	// pollInterval is the time between two reads of the state of a unit that is stopping. Polling
	// cannot miss a state, as signals could be missed.
	pollInterval = 50 * time.Millisecond
)

// ErrNotBooted is returned when the host was not booted with systemd.
var ErrNotBooted = errors.New("systemd is not this host's init")

// Systemd is the systemd of a host, for one unit.
type Systemd struct {
	root string
	unit string
}

// At returns the systemd of the host whose root directory is root, for a unit.
func At(root, unit string) *Systemd { return &Systemd{root: root, unit: unit} }

// About is the version and the architecture of systemd.
type About struct {
	// Version is the major version, for example 252.
	Version int
	// Architecture is the name that systemd uses, for example x86-64 or arm64.
	Architecture string
}

// About returns version and architecture, or ErrNotBooted if the host does not run systemd.
func (s *Systemd) About(ctx context.Context) (About, error) {
	// The same check as in sd_booted(3).
	if _, err := os.Stat(filepath.Join(s.root, "/run/systemd/system")); err != nil {
		return About{}, fmt.Errorf("%w (%w)", ErrNotBooted, err)
	}
	var a About
	err := s.talk(ctx, callTimeout, "reading systemd's version", func(ctx context.Context, c *sdbus.Conn) error {
		version, err := property(ctx, c, "Version")
		if err != nil {
			return err
		}
		if a.Version, err = parseVersion(version); err != nil {
			return err
		}
		a.Architecture, err = property(ctx, c, "Architecture")
		return err
	})
	return a, err
}

// property returns a string property of the manager, which the library returns quoted.
func property(ctx context.Context, c *sdbus.Conn, name string) (string, error) {
	text, err := c.GetManagerPropertyContext(ctx, name)
	if err != nil {
		return "", err
	}
	return strconv.Unquote(text)
}

// parseVersion returns the major version of "252.39-1~deb12u2" or "v256.4".
func parseVersion(text string) (int, error) {
	digits := strings.TrimPrefix(text, "v")
	if end := strings.IndexFunc(digits, func(r rune) bool { return r < '0' || r > '9' }); end >= 0 {
		digits = digits[:end]
	}
	n, err := strconv.Atoi(digits)
	if err != nil {
		return 0, fmt.Errorf("systemd's version %q does not begin with a number", text)
	}
	return n, nil
}

// talk opens a connection for a batch of calls, and closes it at the deadline.
func (s *Systemd) talk(ctx context.Context, limit time.Duration, doing string, do func(context.Context, *sdbus.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := s.connected(ctx, do)
	if late := ctx.Err(); err != nil && late != nil && !errors.Is(err, late) { // the deadline has closed the connection during a call
		err = fmt.Errorf("systemd has not answered: %w", late)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", doing, err)
	}
	return nil
}

func (s *Systemd) connected(ctx context.Context, do func(context.Context, *sdbus.Conn) error) error {
	c, err := sdbus.NewConnection(func() (*dbus.Conn, error) { return s.dial(ctx) })
	if err != nil {
		return fmt.Errorf("connecting to systemd: %w", err)
	}
	defer c.Close()
	return do(ctx, c)
}

// dial authenticates with the socket's credentials. It sends no Hello, which is for a message bus.
func (s *Systemd) dial(ctx context.Context) (*dbus.Conn, error) {
	c, err := dbus.Dial("unix:path="+dbus.EscapeBusAddressValue(filepath.Join(s.root, "/run/systemd/private")), dbus.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	if err := c.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Geteuid()))}); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}
