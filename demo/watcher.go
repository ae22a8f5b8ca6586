package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const (
	tool = "tools/reclaim-on-match.sh"
	// watcherTimeout is the timeout for the start of a watcher.
	watcherTimeout = time.Minute
)

// watcher is a running agent or shell tool. Its log has one line for each event.
type watcher struct {
	*process.Process
	// parse returns the event of a log line and its time, which is zero if the line has none.
	parse func(line string) (string, time.Time)
}

// Events of a watcher.
const (
	eventArmed     = "armed"
	eventMatch     = "match"
	eventRequested = "requested"
)

// startShell starts the shell tool with a kubectl of the API server's version on its PATH.
func (d *demo) startShell(context.Context) (*watcher, error) {
	d.say("starting %s as system:node:%s", tool, nodeName)
	cmd := exec.Command(filepath.Join(controlplane.Root(), tool), "--config", d.host.Config(), "--node-name", nodeName, "--kubeconfig", d.host.Kubeconfig())
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(d.env.Child.Kubectl())+":"+os.Getenv("PATH"))
	p, err := process.Start(cmd)
	return &watcher{p, shellEvent}, err
}

// startAgent builds and starts the agent.
func (d *demo) startAgent(ctx context.Context) (*watcher, error) {
	d.say("building 5spot-reclaim-agent")
	program, err := workstation.BuildAgent(ctx, d.dir.Join())
	if err != nil {
		return nil, err
	}
	d.say("starting 5spot-reclaim-agent as system:node:%s", nodeName)
	agent, err := d.host.StartAgent(program, "--log-format=json")
	if err != nil {
		return nil, err
	}
	return &watcher{agent.Process, agentEvent}, nil
}

// shellEvent parses a line of the shell tool: the time, and a word up to a colon.
func shellEvent(line string) (string, time.Time) {
	stamp, text, _ := strings.Cut(line, " ")
	event, _, _ := strings.Cut(text, ":")
	at, _ := time.Parse(time.RFC3339Nano, stamp) // zero on a line without an event
	return event, at
}

// agentEvent parses a line of the agent's JSON log.
func agentEvent(line string) (string, time.Time) {
	var entry struct {
		Time       time.Time
		Msg, State string
	}
	if json.Unmarshal([]byte(line), &entry) != nil {
		return "", time.Time{}
	}
	switch {
	case entry.Msg == "state" && entry.State == "armed":
		return eventArmed, entry.Time
	case entry.Msg == "a process matches":
		return eventMatch, entry.Time
	case entry.Msg == "request stored":
		return eventRequested, entry.Time
	}
	return "", time.Time{}
}

// timeOf returns the time of the first event of that kind, or the zero time if there was none.
func (w *watcher) timeOf(event string) time.Time {
	for line := range strings.Lines(w.Log()) {
		if found, at := w.parse(line); found == event && !at.IsZero() {
			return at
		}
	}
	return time.Time{}
}

func (w *watcher) awaitArmed(ctx context.Context) error {
	return process.Await(ctx, watcherTimeout, poll, "the watcher", func(context.Context) (bool, error) {
		armed := !w.timeOf(eventArmed).IsZero()
		if !armed && !w.Running() {
			return false, errors.New("it has ended:\n" + w.Log())
		}
		return armed, nil
	})
}
