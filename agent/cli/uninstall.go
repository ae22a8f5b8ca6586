package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/internal/help"
)

func uninstallCommand(env Env) *cobra.Command {
	return &cobra.Command{
		Use:   "uninstall",
		Short: "Uninstall the agent that a DaemonSet has installed on this host",
		Long: `Stop the agent and remove its files, except those that were changed after the installation. The
command needs no cluster. If the DaemonSet still has a pod on this host, that pod installs the agent
again.`,
		Example: `  sudo /usr/local/bin/5spot-reclaim-agent uninstall`,
		Args:    help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := logOptions{format: "text"}.logger(env)
			if err != nil {
				return err
			}
			removal, err := newInstaller(env, log).Uninstall(cmd.Context())
			if err != nil {
				return err
			}
			return printRemoval(env, removal)
		},
	}
}

func printRemoval(env Env, r installer.Removal) error {
	for _, left := range r.Left {
		fmt.Fprintf(env.Out, "left %s: %s\n", left.Path, left.Why)
	}
	text := "the agent was uninstalled from this host"
	if !r.Found {
		text = "no DaemonSet has installed an agent on this host: nothing to uninstall"
	}
	_, err := fmt.Fprintln(env.Out, text)
	return err
}
