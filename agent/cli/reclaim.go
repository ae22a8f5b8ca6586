package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/guard"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/reclaimer"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

const keepHint = "This machine can join again later. To prevent that: " + reclaimer.KeepCommand + "\n"

func reclaimCommand(env Env, o *options) *cobra.Command {
	return &cobra.Command{
		Use:   "reclaim [REASON]...",
		Short: "Request this machine's removal from the cluster now",
		Long: `Request this machine's removal as if a listed program had started. The request has the reason
"manual: REASON", by default "manual: requested on the host". An existing request is kept.

If the controller has not acted after five seconds, the host's guard kills the pods and cleans the
host. On a host without a guard, the command retries until the API server answers or you press
Ctrl-C.`,
		Example: `  sudo /usr/local/bin/5spot-reclaim-agent reclaim
  sudo /usr/local/bin/5spot-reclaim-agent reclaim "video call"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			reason := strings.Join(args, " ")
			if reason == "" {
				reason = "requested on the host"
			}
			request := reclaim.Request{Reason: reclaimer.Manual(reason), At: env.Clock.Now()}
			n, err := storeRequest(cmd.Context(), env, o, request)
			if errors.Is(err, reclaimer.ErrLeftToGuard) {
				_, err = fmt.Fprint(env.Out, "The cluster did not accept the request, so this host is stopping the pods itself; see sudo journalctl -t 5spot-guard\n"+keepHint)
				return err
			}
			if errors.Is(err, context.Canceled) {
				return errors.New("canceled before the API server confirmed the request")
			}
			if err != nil {
				return err
			}
			return printRequest(env, n, request)
		},
	}
}

// storeRequest stores the request over a connection of its own.
func storeRequest(ctx context.Context, env Env, o *options, request reclaim.Request) (node.Node, error) {
	link := o.link(env)
	linked, done := context.WithCancel(ctx)
	defer done()
	go link.Run(linked)
	return reclaimer.ByHand(ctx, link, guard.Guard{Root: env.Root}, request, func(line string) { fmt.Fprintln(env.Err, line) })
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
