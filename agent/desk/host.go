package desk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
)

const (
	logind     = "org.freedesktop.login1"
	logindPath = "/org/freedesktop/login1"
	// callTimeout is the default of D-Bus.
	callTimeout = 25 * time.Second
	// recordPath has the line "login USER HOST", which the check before the join has written.
	recordPath = "/var/lib/5spot-host/data"
)

// Host is a workstation.
type Host struct {
	// Root is its root directory.
	Root string
	// Bus is the address of its system bus. If it is empty, the usual socket below Root is used.
	Bus string
}

// Presence asks logind once.
func (h Host) Presence(ctx context.Context) Presence {
	bus, err := h.connect(ctx)
	if err != nil {
		return unknown(err)
	}
	defer bus.Close()
	return h.read(ctx, bus)
}

func unknown(err error) Presence { return Presence{State: Unknown, Error: err.Error()} }

// connect returns a connection that is closed when ctx ends.
func (h Host) connect(ctx context.Context) (*dbus.Conn, error) {
	address := h.Bus
	if address == "" {
		address = "unix:path=" + dbus.EscapeBusAddressValue(filepath.Join(h.Root, "/run/dbus/system_bus_socket"))
	}
	bus, err := dbus.Dial(address, dbus.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	defer time.AfterFunc(callTimeout, func() { _ = bus.Close() }).Stop()
	if err = bus.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Geteuid()))}); err == nil {
		err = bus.Hello()
	}
	if err != nil {
		return nil, errors.Join(err, bus.Close())
	}
	return bus, nil
}

func (h Host) read(ctx context.Context, bus *dbus.Conn) Presence {
	sessions, err := h.readSessions(ctx, bus)
	if err != nil {
		return unknown(err)
	}
	p := PresenceOf(sessions, h.provider())
	p.HasBattery, p.OnBattery = h.hasBattery(), h.onBattery()
	return p
}

func (h Host) readSessions(ctx context.Context, bus *dbus.Conn) ([]Session, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var listed []struct {
		ID         string
		UID        uint32
		User, Seat string
		Path       dbus.ObjectPath
	}
	if err := bus.Object(logind, logindPath).CallWithContext(ctx, logind+".Manager.ListSessions", 0).Store(&listed); err != nil {
		return nil, fmt.Errorf("listing the sessions: %w", err)
	}
	var sessions []Session
	for _, s := range listed {
		var properties map[string]any
		err := bus.Object(logind, s.Path).CallWithContext(ctx, "org.freedesktop.DBus.Properties.GetAll", 0, logind+".Session").Store(&properties)
		if failure, is := errors.AsType[dbus.Error](err); is && failure.Name == "org.freedesktop.DBus.Error.UnknownObject" {
			continue // it has just ended
		}
		if err != nil {
			return nil, fmt.Errorf("reading session %s: %w", s.ID, err)
		}
		sessions = append(sessions, h.newSession(properties))
	}
	return sessions, nil
}

// newSession ignores the IdleHint of a terminal, because logind sends no signal when that ends.
func (h Host) newSession(properties map[string]any) Session {
	text := func(name string) string { value, _ := properties[name].(string); return value }
	is := func(name string) bool { value, _ := properties[name].(bool); return value }
	return Session{
		User: text("Name"), Class: text("Class"), Host: text("RemoteHost"), Remote: is("Remote") || text("RemoteHost") != "",
		Closing: text("State") == "closing", Locked: is("LockedHint"), Idle: is("IdleHint") && text("Type") != "tty",
		Nested: switchesUser(text("Service"), text("TTY")) && !h.startedByService(fmt.Sprint(properties["Leader"])),
	}
}

// provider returns an empty Login if the host has no record, or only root can read it.
func (h Host) provider() Login {
	for line := range strings.Lines(content(h.Root, recordPath)) {
		if login, is := strings.CutPrefix(strings.TrimSpace(line), "login "); is {
			user, host, _ := strings.Cut(login, " ")
			return Login{user, host}
		}
	}
	return Login{}
}

// powerSupplies returns the directories of the host's own supplies, without that of a mouse.
func (h Host) powerSupplies() []string {
	supplies, _ := filepath.Glob(filepath.Join(h.Root, "/sys/class/power_supply/*")) // the pattern is valid
	return slices.DeleteFunc(supplies, func(s string) bool { return content(s, "scope") == "Device" })
}

func (h Host) hasBattery() bool {
	return slices.ContainsFunc(h.powerSupplies(), func(s string) bool { return content(s, "type") == "Battery" })
}

// onBattery reports whether the host discharges a battery of its own, like on_battery in prepare.sh.
func (h Host) onBattery() bool {
	supplies := h.powerSupplies()
	mains := slices.ContainsFunc(supplies, func(s string) bool {
		return strings.HasPrefix(filepath.Base(s), "A") && content(s, "online") == "1"
	})
	return !mains && slices.ContainsFunc(supplies, func(s string) bool {
		return content(s, "type") != "USB" && content(s, "status") == "Discharging"
	})
}

// content returns an empty string for a file that cannot be read.
func content(directory, name string) string {
	text, _ := os.ReadFile(filepath.Join(directory, name))
	return strings.TrimSpace(string(text))
}
