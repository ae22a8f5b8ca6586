// The demo shows an emergency removal on real control planes: a workstation joins a child cluster,
// its owner starts a program, and the machine is removed. It prints the duration of each step, and
// fails if the Node still exists after five seconds.
//
// Environment: DEMO_WATCHER=agent or shell selects the watcher. DEMO_KEEP=1 keeps everything
// running until Ctrl-C and prints commands to try. DEMO_BREAK=watcher starts no watcher, so that
// the demo must fail. DEMO_SVG=FILE writes the timeline as a picture.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func main() {
	testenv.ControllerMain()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := run(ctx); err != nil {
		if errors.Is(err, context.Canceled) {
			err = errors.New("interrupted; everything was stopped and removed")
		}
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1) //nolint:gocritic // stop only detaches the signal handler
	}
}

func run(ctx context.Context) (err error) {
	settings, err := fromEnvironment()
	if err != nil {
		return err
	}
	if err := preflight(settings); err != nil {
		return err
	}
	d, err := newDemo(settings)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Stop()) }()
	return d.play(ctx)
}
