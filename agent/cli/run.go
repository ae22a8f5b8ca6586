package cli

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/guard"
	"5spot.finos.org/node-reclaim/agent/latest"
	"5spot.finos.org/node-reclaim/agent/reclaimer"
	"5spot.finos.org/node-reclaim/agent/sdnotify"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/internal/help"
)

func runCommand(env Env, o *options) *cobra.Command {
	var logging *logOptions
	var poll bool
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Watch for the owner's programs, and reclaim the machine when one starts",
		Long: `Watch for the owner's programs, and request this machine's removal from the cluster when one starts.
The command normally runs as a systemd service, and exits on SIGTERM.

The agent reloads its configuration file when the file changes, and on SIGHUP. If there is no Node,
no credential or no entry to match, the agent keeps running and waits.`,
		Example: `  sudo /usr/local/bin/5spot-reclaim-agent run --config reclaim.toml --log-level debug`,
		Args:    help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := logging.logger(env)
			if err != nil {
				return err
			}
			runtime.GOMAXPROCS(1) // the agent mostly waits, and a second thread only adds wake-ups
			log.Info("agent started", "version", env.Version, "config", o.config)
			return run(cmd.Context(), env, o, poll, log)
		},
	}
	logging = addLogFlags(cmd)
	cmd.Flags().BoolVar(&poll, "poll", false, "Scan /proc at an interval instead of subscribing to the kernel's process events")
	return cmd
}

// run connects the components. Each runs until the context ends. If the observer fails, the others
// end, too.
func run(ctx context.Context, env Env, o *options, poll bool, log *slog.Logger) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	file := config.New(o.config, func(c reclaim.Config) error { return checkInit(ctx, env, c) }, log)
	link := o.link(env)
	beats := latest.New[struct{}]()
	observer := watch.New(watch.Options{
		Root: env.Proc, Self: os.Getpid(), Clock: env.Clock, Log: log, Poll: poll, Dial: watch.Connector,
		Beat: func() { beats.Put(struct{}{}) },
	})
	presence := desk.NewWatcher(env.desk(), log)
	agent := reclaimer.New(reclaimer.Options{
		Observer: observer, Record: recordFile(env, log), Beats: beats.C(), Config: file, Node: link, Notifier: sdnotify.New(env.Clock, log),
		Desk: presence, Guard: guard.Guard{Root: env.Root}, Clock: env.Clock, Log: log, Version: env.Version, Installed: func() bool { return exists(env.Installed) },
	})
	var parts sync.WaitGroup
	for _, part := range []func(context.Context){file.Run, presence.Run, reloadOnHangup(file)} {
		parts.Go(func() { part(ctx) })
	}
	linked, unlink := context.WithCancel(context.WithoutCancel(ctx)) // Reclaimer writes to the Node once more after ctx has ended
	parts.Go(func() { link.Run(linked) })
	parts.Go(func() { defer unlink(); agent.Run(ctx) })
	err := observer.Run(ctx)
	stop()
	parts.Wait()
	n := observer.Counters()
	log.Info("agent stopped", "execs", n.Execs, "gone", n.Gone, "overflows", n.Overflows, "blocked", n.Blocked)
	return err
}

// recordFile is in the unit's RuntimeDirectory, which systemd keeps across a restart and removes on
// a stop.
func recordFile(env Env, log *slog.Logger) watch.RecordFile {
	dir := env.Getenv("RUNTIME_DIRECTORY")
	if dir == "" {
		return watch.RecordFile{}
	}
	return watch.RecordFile{Path: filepath.Join(dir, "record.json"), Log: log}
}

// reloadOnHangup reloads the configuration on SIGHUP.
func reloadOnHangup(file *config.File) func(context.Context) {
	return func(ctx context.Context) {
		hangup := make(chan os.Signal, 1)
		signal.Notify(hangup, syscall.SIGHUP)
		defer signal.Stop(hangup)
		for {
			select {
			case <-ctx.Done():
				return
			case <-hangup:
				file.Reload()
			}
		}
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
