// Package cli is the agent's command line.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/internal/interrupt"
	"5spot.finos.org/node-reclaim/internal/version"
)

// Exit codes.
const (
	ExitOK = 0
	// ExitFailed: the command failed; the error gives the cause.
	ExitFailed = 1
	// ExitUsage: the command line or the configuration file is wrong.
	ExitUsage = 2
	// ExitMatch: check and explain found a process that would make this machine leave.
	ExitMatch = 3
	// ExitLeaving: status found that the machine has been asked to leave.
	ExitLeaving = 3
	// ExitNotLent: status found no Node that is this machine.
	ExitNotLent = 4
)

// Env is the environment of the commands. Tests replace it.
type Env struct {
	Version string
	Out     io.Writer
	Err     io.Writer
	// Journal is true when Err goes to systemd's journal.
	Journal bool
	Clock   clock.WithTicker
	// Getenv is os.Getenv.
	Getenv func(string) string
	// Proc is /proc.
	Proc string
	// MachineID is /etc/machine-id.
	MachineID string
	// Installed is the installer's record of the files on a host.
	Installed string
	// Root is the host's root directory. The installer copies Program, the running binary, into it.
	Root    string
	Program string
}

// options are the flags that several commands share.
type options struct {
	config      string
	kubeconfigs []string
	nodeName    string
	skipHostID  bool
}

const long = `The agent runs on a workstation that is lent to a Kubernetes cluster. When one of the owner's
programs starts, the agent annotates its own Node, and the controller removes the machine from the
cluster.

Exit codes (see "status --help" for those of status):
  0  success
  1  failure
  2  the command line or the configuration is invalid
  3  check or explain found a running process that matches`

const examples = `  5spot-reclaim-agent check                         # list the running programs that match
  sudo /usr/local/bin/5spot-reclaim-agent status    # show whether this machine is lent
  sudo /usr/local/bin/5spot-reclaim-agent reclaim   # take the machine back now`

// errReported sets the exit code of a command that has already printed its result.
var errReported = errors.New("reported")

// Run executes one command line and returns the exit code.
func Run(ctx context.Context, env Env, args []string) int {
	understood := false
	root := newRoot(env, &understood)
	root.SetArgs(args)
	err := root.ExecuteContext(ctx)
	if err != nil && !errors.Is(err, errReported) {
		fmt.Fprintln(env.Err, "5spot-reclaim-agent:", err)
	}
	if err != nil && !understood {
		return ExitUsage
	}
	return exitCode(err)
}

// newRoot sets understood once a command line has been accepted: an error before that is a usage
// error.
func newRoot(env Env, understood *bool) *cobra.Command {
	o := &options{}
	root := &cobra.Command{
		Use:              "5spot-reclaim-agent",
		Short:            "Reclaim a lent workstation when its owner starts to work",
		Long:             long,
		Example:          examples,
		SilenceErrors:    true,
		SilenceUsage:     true,
		PersistentPreRun: func(*cobra.Command, []string) { *understood = true },
	}
	root.SetOut(env.Out)
	root.SetErr(env.Err)
	flags := root.PersistentFlags()
	flags.StringVar(&o.config, "config", reclaim.ConfigPath, "Path to the configuration file")
	flags.StringArrayVar(&o.kubeconfigs, "kubeconfig", node.DefaultKubeconfigs(), "Path to the kubelet's kubeconfig. If the flag is repeated, the first file that exists is used")
	flags.StringVar(&o.nodeName, "node-name", "", "Name of this machine's Node (default: the name in the kubelet's client certificate)")
	flags.BoolVar(&o.skipHostID, "skip-host-id-check", false, "Do not check that the Node has this host's machine ID")
	root.AddCommand(runCommand(env, o), syncCommand(env)) // services, whose shutdown may take longer
	root.AddCommand(interruptible(checkCommand(env, o), explainCommand(env, o), reclaimCommand(env, o), statusCommand(env, o), uninstallCommand(env))...)
	version.AddTo(root)
	help.Install(root, "config", "kubeconfig", "node-name", "skip-host-id-check")
	return root
}

// interruptible makes the commands fail soon after a signal, whatever they wait for.
func interruptible(commands ...*cobra.Command) []*cobra.Command {
	for _, command := range commands {
		run := command.RunE
		command.RunE = func(cmd *cobra.Command, args []string) error {
			return interrupt.Run(cmd.Context(), func() error { return run(cmd, args) })
		}
	}
	return commands
}

// link returns the connection to this machine's Node, as configured by the flags.
func (o *options) link(env Env) *node.Link {
	l := node.Options{Kubeconfigs: o.kubeconfigs, NodeName: o.nodeName, MachineIDFile: env.MachineID, Version: env.Version, Clock: env.Clock}
	if o.skipHostID {
		l.MachineIDFile = ""
	}
	return node.NewLink(l)
}

// codedError is an error that ends the program with a certain exit code.
type codedError struct {
	code int
	err  error
}

func (e *codedError) Error() string { return e.err.Error() }
func (e *codedError) Unwrap() error { return e.err }

// exitCode returns the exit code of a command line that was accepted.
func exitCode(err error) int {
	if err == nil {
		return ExitOK
	}
	if coded, ok := errors.AsType[*codedError](err); ok {
		return coded.code
	}
	return ExitFailed
}
