package main

import (
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/process"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/idle"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// needle is the command that matches.
const needle = "bench-needle"

// bench is a part of the benchmark. What its methods start ends with it.
type bench struct{ report.Bench }

// needle returns the path of an idle program that matches.
func (b bench) needle() string {
	path, err := idle.Install(b.TempDir(), needle)
	b.OK(err)
	return path
}

// cluster starts a control plane with a workstation.
func (b bench) cluster() *workstation.Fixture {
	w, err := workstation.NewFixture(b.Ctx, controlplane.ForTest(b, controlplane.Options{}), needle)
	b.OK(err)
	_, err = w.Register(b.Ctx)
	b.OK(err)
	return w
}

// agent starts the agent, and waits until it is armed.
func (b bench) agent(w *workstation.Fixture) *workstation.Agent {
	agent, err := w.StartAgent(w.Agent)
	b.OK(err)
	b.Cleanup(func() { agent.End(syscall.SIGKILL) })
	b.OK(w.Await(b.Ctx, "armed"))
	return agent
}

// reader returns the agent's reader of /proc.
func (b bench) reader() *process.Reader {
	fs, err := process.Open("/proc", os.Getpid())
	b.OK(err)
	r := fs.NewReader(clock.RealClock{}, time.Second, func(int) {})
	b.Cleanup(r.Close)
	return r
}

// start starts a process. The caller has to end it.
func (b bench) start(command ...string) *exec.Cmd {
	cmd := exec.CommandContext(b.Ctx, command[0], command[1:]...)
	b.OK(cmd.Start())
	return cmd
}

// startIdle is start for an idle program.
func (b bench) startIdle(path string) *exec.Cmd {
	cmd := idle.Command(path)
	b.OK(cmd.Start())
	return cmd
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
func (b bench) observe(poll bool) *watch.Observer {
	o := watch.New(watch.Options{
		Root: "/proc", Self: os.Getpid(), Clock: clock.RealClock{}, Log: slog.New(slog.DiscardHandler),
		Poll: poll, Dial: watch.Connector, Beat: func() {},
	})
	o.Arm(bothLists())
	go func() { _ = o.Run(b.Ctx) }()
	return o
}

// watchExecs runs the agent without a cluster, and discards its matches.
func (b bench) watchExecs() {
	runtime.GOMAXPROCS(1) // like the agent
	o := b.observe(false)
	for {
		select {
		case <-b.Ctx.Done():
			return
		case <-o.Matches():
		case <-o.Modes():
		}
	}
}
