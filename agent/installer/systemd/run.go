package systemd

import (
	"context"
	"crypto/rand"

	sdbus "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

// Run runs a command on the host as a transient unit, and waits for its end. The standard output goes
// to a file of the host. The exit status is ignored.
func (s *Systemd) Run(ctx context.Context, output string, command ...string) error {
	return s.talk(ctx, callTimeout, "running "+command[0], func(ctx context.Context, c *sdbus.Conn) error {
		ended := make(chan string, 1)
		_, err := c.StartTransientUnitContext(ctx, "5spot-installer-"+rand.Text()+".service", replaceJobs, []sdbus.Property{
			sdbus.PropType("oneshot"), sdbus.PropExecStart(command, true), // systemd reads true as "ignore a failure"
			{Name: "StandardOutputFile", Value: dbus.MakeVariant(output)},
			{Name: "CollectMode", Value: dbus.MakeVariant("inactive-or-failed")},
		}, ended)
		if err != nil {
			return err
		}
		select {
		case <-ended:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}
