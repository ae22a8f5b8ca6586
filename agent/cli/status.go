package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/internal/help"
)

// statusTimeout is how long status waits for the API server.
const statusTimeout = 5 * time.Second

// status is the output of the command.
type status struct {
	Configuration configStatus `json:"configuration"`
	// Keep is true while /etc/5spot/keep exists, which keeps the machine from joining again.
	Keep bool       `json:"keep"`
	Node nodeStatus `json:"node"`
	// Desk is what logind reports now.
	Desk desk.Presence `json:"desk"`
	// Agent is the last state that the agent has written on the Node.
	Agent   *reclaim.AgentState `json:"agent,omitempty"`
	Request *requestStatus      `json:"request,omitempty"`
	// Silent is true if that state has not been renewed in time.
	Silent bool `json:"silent,omitempty"`
}

type configStatus struct {
	File            string `json:"file"`
	Hash            string `json:"hash,omitempty"`
	Commands        int    `json:"commands"`
	Substrings      int    `json:"substrings"`
	LendWhileLocked bool   `json:"lendWhileLocked,omitempty"`
	Error           string `json:"error,omitempty"`
	refused         bool
}

type nodeStatus struct {
	// Standing is one of the constants of package node: "present", "away" and so on.
	Standing node.Standing `json:"standing"`
	Name     string        `json:"name,omitempty"`
	UID      string        `json:"uid,omitempty"`
	Label    string        `json:"label,omitempty"`
	Detail   string        `json:"detail,omitempty"`
	denied   bool
}

type requestStatus struct {
	Reason string    `json:"reason"`
	At     time.Time `json:"at"`
}

func statusCommand(env Env, o *options) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the state of the agent, its configuration and this machine's Node",
		Long: `Show the state of the agent, its configuration and this machine's Node. Run the command as root,
because it uses the kubelet's credential.

Exit codes:
  0  the agent is watching, or has no entry to match
  1  the agent is not watching, the API server does not answer, or the command needs sudo
  2  the configuration is invalid
  3  the Node has a reclaim request
  4  the machine is not lent: it has no Node, or no credential for one`,
		Example: `  sudo /usr/local/bin/5spot-reclaim-agent status
  sudo /usr/local/bin/5spot-reclaim-agent status -o json`,
		Args: help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			print, known := map[string]func(io.Writer, status) error{"text": printStatus, "json": encode[status]}[output]
			if !known {
				return &codedError{ExitUsage, fmt.Errorf("--output %q: want text or json", output)}
			}
			s := newStatus(cmd.Context(), env, o)
			if err := print(env.Out, s); err != nil {
				return err
			}
			if code := s.code(); code != ExitOK {
				return &codedError{code, errReported}
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "text", "Output format: text or json")
	return cmd
}

func newStatus(ctx context.Context, env Env, o *options) status {
	v := firstView(ctx, env, o)
	s := status{
		Configuration: newConfigStatus(ctx, env, o.config),
		Desk:          readDesk(ctx, env),
		Keep:          exists(filepath.Join(env.Root, reclaim.KeepPath)),
		Node:          nodeStatus{Standing: v.Standing, Name: v.Node.Name, UID: v.Node.UID, Label: v.Node.Labels[reclaim.LabelAgent], Detail: v.Detail},
	}
	if v.Denied {
		s.Node.denied = true
		s.Node.Detail += "; run this command with sudo: sudo " + installer.ProgramPath + " status"
	}
	if agent, err := reclaim.ParseAgentState(v.Node.Annotations[reclaim.AnnotationAgentState]); err == nil {
		s.Agent, s.Silent = &agent, expired(agent, env.Clock.Now())
	}
	if r, there := reclaim.RequestFrom(v.Node.Annotations, env.Clock.Now()); there {
		s.Request = &requestStatus{r.Reason, r.At}
	}
	return s
}

// expired reports whether a state that this host has written is older than its timeout.
func expired(state reclaim.AgentState, now time.Time) bool {
	renewed, err := time.Parse(time.RFC3339, state.RenewedAt)
	return err == nil && now.Sub(renewed) > state.Timeout()
}

// firstView returns the first view of the Node, or Away after statusTimeout.
func firstView(ctx context.Context, env Env, o *options) node.View {
	ctx, done := context.WithTimeout(ctx, statusTimeout)
	defer done()
	link := o.link(env)
	go link.Run(ctx)
	select {
	case v := <-link.Views():
		return v
	case <-ctx.Done():
		return node.View{Standing: node.Away, Detail: fmt.Sprintf("no answer from the API server within %s", statusTimeout)}
	}
}

func newConfigStatus(ctx context.Context, env Env, path string) configStatus {
	file, err := config.Read(path, func(c reclaim.Config) error { return checkInit(ctx, env, c) })
	if err != nil {
		return configStatus{File: path, Error: err.Error(), refused: !errors.Is(err, fs.ErrNotExist)}
	}
	c := file.Config
	return configStatus{File: path, Hash: c.Hash(), Commands: len(c.MatchCommands), Substrings: len(c.MatchArgvSubstrings), LendWhileLocked: file.LendWhileLocked}
}

// usesOtherConfig reports whether the service runs without the file that status has read. The unit
// hides some files that root can read, such as those in home directories.
func (s status) usesOtherConfig() bool {
	if s.Agent == nil || s.Configuration.Hash == "" || s.Agent.ConfigHash == s.Configuration.Hash {
		return false
	}
	isRunning := s.Agent.State == reclaim.StateArmed || s.Agent.State == reclaim.StateInert
	isShellTool := s.Agent.Version == "reclaim-on-match.sh" // which reports no hash
	return isRunning && !isShellTool
}

func (s status) code() int {
	switch {
	case s.Configuration.refused:
		return ExitUsage
	case s.Node.denied:
		return ExitFailed
	case s.Node.Standing == node.Gone || s.Node.Standing == node.NoCredential || s.Node.Standing == node.Foreign:
		return ExitNotLent
	case s.Request != nil:
		return ExitLeaving
	case s.usesOtherConfig() && s.Agent.State == reclaim.StateInert && s.Configuration.Commands+s.Configuration.Substrings > 0:
		return ExitFailed
	case s.Agent != nil && !s.Silent && (s.Agent.State == reclaim.StateArmed || s.Agent.State == reclaim.StateInert) && s.Node.Standing == node.Present:
		return ExitOK
	}
	return ExitFailed
}

func printStatus(out io.Writer, s status) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	row := func(name, format string, args ...any) { fmt.Fprintf(w, name+":\t"+format+"\n", args...) }
	if c := s.Configuration; c.Error != "" {
		row("configuration", "%s", c.Error)
	} else {
		row("configuration", "%s: %d commands, %d argument substrings (%s)", c.File, c.Commands, c.Substrings, c.Hash)
	}
	if s.Keep {
		row("keep", "%s exists: once this machine has left, it does not join again until the file is removed", reclaim.KeepPath)
	}
	switch {
	case s.Node.Standing != node.Present:
		row("Node", "%s", s.Node.Detail)
	case s.Node.Label == "":
		row("Node", "%s, without the label %s", s.Node.Name, reclaim.LabelAgent)
	default:
		row("Node", "%s, with the label %s=%s", s.Node.Name, reclaim.LabelAgent, s.Node.Label)
	}
	if a := s.Agent; a != nil {
		row("agent", "%s, mode %s, version %s, configuration %s", a.State, orNone(a.Mode), orNone(a.Version), orNone(a.ConfigHash))
		if s.Silent {
			row("silent", "no report since %s; see `systemctl status 5spot-reclaim-agent`", a.RenewedAt)
		}
		if s.usesOtherConfig() {
			row("not in use", "the service does not use %s; see `sudo journalctl -u 5spot-reclaim-agent`", s.Configuration.File)
		}
		if len(a.AlreadyRunning) > 0 {
			row("already running", "%q: triggers a reclaim the next time a matching program starts", a.AlreadyRunning)
		}
	} else if s.Node.Standing == node.Present {
		row("agent", "the agent has not reported to the Node; see `systemctl status 5spot-reclaim-agent`")
	}
	if r := s.Request; r != nil {
		row("request", "%s, %s", r.Reason, r.At.Format(time.RFC3339))
	}
	row("desk", "%s", describeDesk(s.Desk, s.Configuration.LendWhileLocked))
	return w.Flush()
}

func orNone(s string) string {
	if s == "" {
		return "(none)"
	}
	return s
}
