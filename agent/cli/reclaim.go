package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/guard"
	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/agent/installer/systemd"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/reclaimer"
	"5spot.finos.org/node-reclaim/api/reclaim"
	unitfile "5spot.finos.org/node-reclaim/systemd"
)

const keepHint = "This machine can join again later. To prevent that: " + reclaimer.KeepCommand + "\n"

// serviceTimeout limits the question to systemd, because the owner waits.
const serviceTimeout = time.Second

func reclaimCommand(env Env, o *options) *cobra.Command {
	return &cobra.Command{
		Use:   "reclaim [REASON]...",
		Short: "Request this machine's removal from the cluster now",
		Long: `Request this machine's removal as if a listed program had started. The request has the reason
"manual: REASON", by default "manual: requested on the host". An existing request is kept.

If the controller has not acted after five seconds, the host's guard kills the pods and cleans the
host. If the agent's service is not running, the command waits to signal the guard itself. On a host
without a guard, the command retries until the API server answers or you press Ctrl-C.`,
		Example: `  sudo /usr/local/bin/5spot-reclaim-agent reclaim
  sudo /usr/local/bin/5spot-reclaim-agent reclaim "video call"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			reason := strings.Join(args, " ")
			if reason == "" {
				reason = "requested on the host"
			}
			return requestRemoval(cmd.Context(), env, o, reclaim.Request{Reason: reclaimer.Manual(reason), At: env.Clock.Now()})
		},
	}
}

// requestRemoval stores the request over a connection of its own, and follows it if the agent's
// service cannot.
func requestRemoval(ctx context.Context, env Env, o *options, request reclaim.Request) error {
	ctx, done := context.WithCancel(ctx)
	defer done()
	link, hostGuard := o.link(env), guard.Guard{Root: env.Root}
	go link.Run(ctx)
	served := make(chan bool, 1)
	go func() { served <- serviceRuns(ctx, env) }()
	log := func(line string) { fmt.Fprintln(env.Err, line) }
	n, err := reclaimer.ByHand(ctx, link, hostGuard, request, log)
	if err != nil {
		return explainUnstored(env, err)
	}
	err = printRequest(env, n, request)
	if !<-served {
		reclaimer.Follow(ctx, link, hostGuard, n, log)
	}
	return err
}

func serviceRuns(ctx context.Context, env Env) bool {
	ctx, cancel := context.WithTimeout(ctx, serviceTimeout)
	defer cancel()
	return systemd.At(env.Root, unitfile.UnitName).Active(ctx)
}

// explainUnstored returns the command's result for an error of reclaimer.ByHand.
func explainUnstored(env Env, err error) error {
	switch {
	case errors.Is(err, reclaimer.ErrLeftToGuard):
		_, err = fmt.Fprint(env.Out, "The cluster did not accept the request, so this host is stopping the pods itself; see sudo journalctl -t 5spot-guard\n"+keepHint)
	case errors.Is(err, reclaimer.ErrNeedsRoot):
		err = fmt.Errorf("%w: sudo %s reclaim", err, installer.ProgramPath)
	case errors.Is(err, context.Canceled):
		err = errors.New("canceled before the API server confirmed the request")
	}
	return err
}

// printRequest prints the request that the Node carries now, which may be an earlier one.
func printRequest(env Env, n node.Node, request reclaim.Request) error {
	stored, _ := reclaim.RequestFrom(n.Annotations, env.Clock.Now())
	what := "removal requested"
	if !stored.At.Equal(request.At) {
		what = "removal was already requested"
	}
	_, err := fmt.Fprintf(env.Out, "Node %s: %s (%s)\n%s", n.Name, what, stored.Reason, keepHint)
	return err
}
