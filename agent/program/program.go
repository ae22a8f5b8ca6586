// Package program connects the commands of the agent to the process and its host.
package program

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/coreos/go-systemd/v22/journal"
	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/cli"
	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/internal/version"
)

// Main runs the command line of the process, and returns its exit code.
func Main() int {
	klog.SetLogger(logr.Discard()) // client-go also returns these errors, and logs them at every retry
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return cli.Run(ctx, cli.Env{
		Version:   version.Get().Version,
		Out:       os.Stdout,
		Err:       os.Stderr,
		Journal:   logsToJournal(),
		Clock:     clock.RealClock{},
		Getenv:    os.Getenv,
		Proc:      "/proc",
		MachineID: "/etc/machine-id",
		Installed: installer.RecordPath,
		Root:      "/",
		Program:   "/proc/self/exe",
	}, os.Args[1:])
}

func logsToJournal() bool {
	is, err := journal.StderrIsJournalStream()
	return is && err == nil
}
