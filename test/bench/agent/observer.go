package main

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"runtime"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// needle is the command that matches.
const needle = "bench-needle"

// bench has a temporary directory, and in it the path of a copy of sleep that matches.
type bench struct{ dir, needle string }

// inCluster gives a measurement a control plane and a workstation.
func inCluster(measure func(context.Context, *workstation.Fixture, float64) (report.Section, error)) report.Measurement {
	return func(ctx context.Context, scale float64) (report.Section, error) {
		w, err := workstation.Start(ctx, needle)
		if err != nil {
			return report.Section{}, err
		}
		s, err := measure(ctx, w, scale)
		return s, errors.Join(err, w.ControlPlane.Stop())
	}
}

// end kills a process and waits for it.
func end(cmd *exec.Cmd) {
	_ = cmd.Process.Kill()
	_ = cmd.Wait() // it was killed
}

// bothLists returns a configuration of typical size. Apart from needle, no process on the machine
// matches it.
func bothLists() *match.Matcher {
	return match.New(reclaim.Config{
		MatchCommands:       []string{needle, "bench-java", "bench-idea", "bench-steam", "bench-jetbrains-toolbox"},
		MatchArgvSubstrings: []string{"com.example.bench.Main", "org.example.bench.Main", "/opt/bench-idea/bin/"},
		PollIntervalMS:      reclaim.DefaultPollIntervalMS,
	})
}

// observe starts an Observer with both lists.
func observe(ctx context.Context, poll bool) *watch.Observer {
	o := watch.New(watch.Options{
		Root: "/proc", Self: os.Getpid(), Clock: clock.RealClock{}, Log: slog.New(slog.DiscardHandler),
		Poll: poll, Dial: watch.Connector, Beat: func() {},
	})
	o.Arm(bothLists())
	go func() { _ = o.Run(ctx) }()
	return o
}

// watchExecs runs the agent without a cluster, and discards its matches.
func watchExecs(ctx context.Context) {
	runtime.GOMAXPROCS(1) // like the agent
	o := observe(ctx, false)
	for {
		select {
		case <-ctx.Done():
			return
		case <-o.Matches():
		case <-o.Modes():
		}
	}
}
