package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/idle"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// remove starts the watcher and a process named java, and waits until the machine is removed.
func (d *demo) remove(ctx context.Context) error {
	watcher, err := d.startWatcher(ctx)
	if err != nil {
		return err
	}
	executed, err := d.startJava()
	if err != nil {
		return err
	}
	if err := d.await(ctx, promise, "deletion of the Node", d.nodeGone); err != nil {
		if d.settings.broken {
			return errors.Join(err, errors.New("no watcher was started (DEMO_BREAK=watcher)"))
		}
		return errors.Join(err, watcher.Exited())
	}
	if err := d.await(ctx, leaveTimeout, "phase Disabled", d.isDisabled); err != nil {
		return err
	}
	return d.report(ctx, executed, watcher)
}

// startWatcher starts the agent or the shell tool with the kubelet's credential, as on a
// workstation.
func (d *demo) startWatcher(ctx context.Context) (*watcher, error) {
	if d.settings.broken {
		d.say("DEMO_BREAK=watcher: no watcher is started")
		return &watcher{}, nil
	}
	var err error
	if d.host, err = workstation.New(d.env.Child, nodeName, d.dir.Join()); err != nil {
		return nil, err
	}
	if err := d.writeConfig(); err != nil {
		return nil, err
	}
	start := d.startAgent
	if d.settings.watcher == watcherShell {
		start = d.startShell
	}
	w, err := start(ctx)
	if err != nil {
		return nil, err
	}
	d.Add(w.Stop)
	return w, w.awaitArmed(ctx)
}

// writeConfig writes the watcher's configuration. It matches killIfCommands by command name only,
// because the arguments of other programs on this machine may contain anything. If such a program
// is already running, it matches the path of the demo's own java instead.
func (d *demo) writeConfig() error {
	config := reclaim.Config{MatchCommands: d.sm.Spec.KillIfCommands, PollIntervalMS: 100}
	if pids, _ := exec.Command("pgrep", "-d,", "-x", strings.Join(config.MatchCommands, "|")).Output(); len(pids) > 0 {
		d.say("%s is already running on this computer (pid %s), so the demo reacts only to the java that it starts itself",
			strings.Join(config.MatchCommands, " or "), strings.TrimSpace(string(pids)))
		config.MatchCommands, config.MatchArgvSubstrings = nil, []string{d.java()}
	}
	content, err := config.Encode()
	if err != nil {
		return err
	}
	return os.WriteFile(d.host.Config(), content, 0o600)
}

func (d *demo) java() string { return d.dir.Join("java") }

// startJava starts an idle program that is named java. It returns the time just before exec.
func (d *demo) startJava() (time.Time, error) {
	java, err := idle.Install(d.dir.Join(), "java")
	if err != nil {
		return time.Time{}, err
	}
	p, err := process.Start(idle.Command(java))
	if err != nil {
		return time.Time{}, err
	}
	d.Add(p.Stop)
	d.program = p
	d.say("java is running on the workstation, pid %d", p.PID())
	return p.Started, nil
}
