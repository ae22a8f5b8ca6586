package reclaimer

import (
	"fmt"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// notify sends the state to systemd if it has changed.
func (r *Reclaimer) notify() {
	if line := r.line(); line != r.status {
		r.status = line
		r.opts.Notifier.Status(line)
	}
	if !r.ready && r.started() {
		r.ready = true
		r.opts.Notifier.Ready()
	}
}

// started reports whether startup is complete: the detection mode is known, or none is needed.
func (r *Reclaimer) started() bool { return r.mode.Name != "" || !r.current.Watch }

// line returns the line that `systemctl status` shows.
func (r *Reclaimer) line() string {
	parts := []string{string(r.current.State) + r.more()}
	if r.mode.Name != "" && r.current.State == Armed {
		parts = append(parts, r.modeText())
	}
	if entries := r.alreadyRunning(); len(entries) > 0 {
		parts = append(parts, fmt.Sprintf("already running, triggers a reclaim at its next start: %q", reclaim.ShortEntries(entries)))
	}
	if r.tolerating {
		parts = append(parts, "ignoring running programs until the screen is unlocked")
	}
	if r.view.Node.Name != "" {
		parts = append(parts, "Node "+r.view.Node.Name)
	}
	if r.view.Standing == node.Away {
		parts = append(parts, "API server does not answer")
	}
	if r.config.Fault != nil {
		parts = append(parts, "configuration refused: "+r.config.Fault.Error())
	}
	return oneLine(strings.Join(parts, "; "))
}

// more returns the details of the state.
func (r *Reclaimer) more() string {
	c := r.config.Config
	switch {
	case r.current.State == Armed:
		return fmt.Sprintf(": %d commands, %d argument substrings", len(c.MatchCommands), len(c.MatchArgvSubstrings))
	case r.current.State == Requesting && r.trouble.err != nil:
		return fmt.Sprintf(" since %s: %s", r.pending.request.At.UTC().Format(time.RFC3339), r.trouble.err)
	case r.current.State == Requesting:
		return ": " + r.pending.request.Reason
	case r.current.Why != "":
		return ": " + r.current.Why
	}
	return ""
}

// oneLine replaces newlines, which would end the field in the sd_notify protocol.
func oneLine(s string) string { return strings.ReplaceAll(s, "\n", " ") }

// KeepCommand is the shell command with which the owner keeps the machine from joining. It creates
// the directory, because the host's clean-up removes it.
const KeepCommand = "sudo mkdir -p /etc/5spot && sudo touch " + reclaim.KeepPath

// logLeaving logs why the machine leaves. The installer removes the agent together with the machine,
// and only the journal remains for the owner.
func (r *Reclaimer) logLeaving(reason string) {
	about := []any{"reason", reason, "node", r.view.Node.Name}
	if reason == reclaim.ProcessMatch(r.match.Rule.Entry) {
		about = append(about, "match", r.match)
	}
	r.opts.Log.Warn("this machine leaves its cluster", append(about,
		"returns", "at the time in status.reclaim.returnsAt of its ScheduledMachine, or when your platform team returns it",
		"to-keep-it", KeepCommand)...)
}
