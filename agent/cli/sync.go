package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"sync"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/agent/installer/cluster"
	"5spot.finos.org/node-reclaim/agent/installer/hostfs"
	"5spot.finos.org/node-reclaim/agent/installer/systemd"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/internal/help"
	unitfile "5spot.finos.org/node-reclaim/systemd"
)

// defaultDaemonSet is the DaemonSet's name unless DAEMONSET_NAME is set.
const defaultDaemonSet = "5spot-reclaim-agent"

func syncCommand(env Env) *cobra.Command {
	var logging *logOptions
	var ready bool
	cmd := &cobra.Command{
		Use:   "sync",
		Short: "Install and update the agent on a host (run by the DaemonSet)",
		Long: `Keep the agent installed on this pod's host while the Node has the agent's label. The DaemonSet runs
this command, with the host's directories mounted at their original paths. On SIGTERM, the command
uninstalls the agent if the Node, its label or the DaemonSet is gone.

Environment variables:
  NODE_NAME       name of the Node (required)
  POD_NAMESPACE   namespace of the DaemonSet (required)
  DAEMONSET_NAME  name of the DaemonSet (default 5spot-reclaim-agent)`,
		Example: `  5spot-reclaim-agent sync --log-format json
  5spot-reclaim-agent sync --ready`,
		Args: help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if ready {
				return installer.Ready(hostfs.At(env.Root), env.Clock.Now())
			}
			log, err := logging.logger(env)
			if err != nil {
				return err
			}
			return keepInSync(cmd.Context(), env, log)
		},
	}
	logging = addLogFlags(cmd)
	cmd.Flags().BoolVar(&ready, "ready", false, "Only check whether the agent is installed and running, for a readiness probe")
	return cmd
}

// keepInSync runs the installer until ctx ends. The watches end later, because the final decision
// whether to uninstall the agent needs them.
func keepInSync(ctx context.Context, env Env, log *slog.Logger) error {
	options, err := clusterOptions(env)
	if err != nil {
		return &codedError{ExitUsage, err}
	}
	// The Service kubernetes is the last choice. It needs other pods on this Node, such as kube-proxy
	// or k0smotron's HAProxy, which may not start before the agent is armed.
	servers, err := installer.KubeletServers(ctx, hostfs.At(env.Root), systemd.At(env.Root, unitfile.UnitName), node.Kubeconfigs())
	if err != nil {
		log.Warn("reading the kubelet's API server address failed", "error", err)
	}
	options.Config.Host = cluster.FirstAnswering(ctx, options.Config, append(servers, options.Config.Host))
	api, err := cluster.Connect(options)
	if err != nil {
		return err
	}
	watching, done := context.WithCancel(context.WithoutCancel(ctx))
	var watches sync.WaitGroup
	watches.Go(func() { api.Run(watching) })
	defer watches.Wait()
	defer done()
	log.Info("installer started", "version", env.Version, "node", options.NodeName, "server", options.Config.Host)
	return installer.NewSync(installer.SyncOptions{
		Installer: newInstaller(env, log), Files: hostfs.At(env.Root), API: api, Clock: env.Clock, Log: log, NodeName: options.NodeName,
	}).Run(ctx)
}

func newInstaller(env Env, log *slog.Logger) *installer.Installer {
	return installer.New(installer.Options{
		Files: hostfs.At(env.Root), Systemd: systemd.At(env.Root, unitfile.UnitName), Clock: env.Clock, Log: log, Version: env.Version,
		Program: func() (io.ReadCloser, error) { return os.Open(env.Program) }, Architecture: runtime.GOARCH,
	})
}

// clusterOptions reads the pod's environment variables and its ServiceAccount.
func clusterOptions(env Env) (cluster.Options, error) {
	o := cluster.Options{NodeName: env.Getenv("NODE_NAME"), Namespace: env.Getenv("POD_NAMESPACE"), DaemonSet: env.Getenv("DAEMONSET_NAME"),
		Version: env.Version, Clock: env.Clock}
	if o.DaemonSet == "" {
		o.DaemonSet = defaultDaemonSet
	}
	if o.NodeName == "" || o.Namespace == "" {
		return o, errors.New("NODE_NAME and POD_NAMESPACE must be set: sync must run in the DaemonSet's pod, see deploy/node-agent")
	}
	var err error
	if o.Config, err = rest.InClusterConfig(); err != nil {
		return o, fmt.Errorf("sync must run in the DaemonSet's pod, with its ServiceAccount: %w", err)
	}
	return o, nil
}
