// The program kubectl-fivespot is a kubectl plugin. It lends, checks and shows workstations, and
// returns reclaimed ones to their schedules, with the user's own kubeconfig and rights.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
	_ "time/tzdata" // schedules name zones, and not every desktop has a zone database

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"5spot.finos.org/node-reclaim/internal/interrupt"
)

func main() {
	klog.SetLogger(logr.Discard()) // client-go logs what it also returns
	log.SetLogger(logr.Discard())  // otherwise controller-runtime prints a stack trace after 30 s
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	p := &plugin{out: os.Stdout, screen: screenOf(os.Stdout), now: time.Now, connect: connect}
	command := p.command()
	command.SetArgs(arguments(os.Args))
	if err := interrupt.Run(ctx, func() error { return command.ExecuteContext(ctx) }); err != nil {
		p.screen.failure(os.Stderr, err)
		os.Exit(1) //nolint:gocritic // stop only detaches the signal handler
	}
}
