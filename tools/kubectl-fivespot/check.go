package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

func (p *plugin) checkCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "check",
		Short: "Check clusters and machines, before or after the installation",
		Long: `Check the management cluster, and the child clusters and machines in the
namespace. Each result is ok, warning or error, and each problem comes with a
next step. The command changes nothing.

The exit code is 1 if any result is an error, and otherwise 0.`,
		Example: `  kubectl fivespot check -n team-a
  kubectl fivespot check -A --bundle report.tar.gz`,
		Args: help.NoArgs,
	}
	bundle := command.Flags().String("bundle", "", "Write a .tar.gz for a bug report, without secrets")
	probe := command.Flags().Bool("probe-hosts", true, "Connect to the SSH port of each host")
	command.RunE = func(cmd *cobra.Command, _ []string) error {
		checker, err := p.checker(*probe)
		if err != nil {
			return err
		}
		report := checker.Run(cmd.Context())
		shown := report.WithFlags(clusterFlags(cmd)) // the bundle is shared, so it does not get the user's paths
		err = p.print(shown, func(to io.Writer) error { return p.writeReport(to, shown) })
		if err == nil && *bundle != "" {
			err = writeBundle(cmd, checker, report, *bundle)
		}
		if err == nil && report.Level == check.Error {
			return errors.New("the check found errors")
		}
		return err
	}
	return p.inAllNamespaces(command)
}

// clusterFlags returns the flags with which the user has chosen the cluster, without credentials.
func clusterFlags(cmd *cobra.Command) (flags []check.Flag) {
	for _, name := range []string{"kubeconfig", "context", "cluster", "user", "server"} {
		if value := cmd.Flag(name).Value.String(); value != "" {
			flags = append(flags, check.Flag{Name: name, Value: value})
		}
	}
	return flags
}

func (p *plugin) checker(probe bool) (*check.Checker, error) {
	m, err := p.machines(viewRole)
	if err != nil {
		return nil, err
	}
	config, err := restConfig(p.config)
	if err != nil {
		return nil, err
	}
	checker := &check.Checker{Client: m, Namespace: m.namespace, Now: p.now()}
	if probe {
		checker.Probe = hostprobe.SSHOnce
	}
	checker.API, err = kubernetes.NewForConfig(config)
	return checker, err
}

func (p *plugin) writeReport(to io.Writer, report check.Report) error {
	s, list := cmp.Or(p.screen, 80), some
	if p.output == "wide" {
		s, list = 0, func(names []string) string { return strings.Join(names, ", ") }
	}
	for _, f := range report.Findings {
		if len(f.Objects) > 0 {
			f.Message += " (" + list(f.Objects) + ")"
		}
		s.wrap(to, fmt.Sprintf("%-8s %-12s", f.Level, f.Check), f.Message)
		if f.Next != "" {
			// Not wrapped, and with the spaces of a quoted path, so that a command can be copied.
			fmt.Fprintf(to, "%9snext: %s\n", "", strings.ReplaceAll(f.Next, "\n", " "))
		}
	}
	return nil
}

func writeBundle(cmd *cobra.Command, checker *check.Checker, report check.Report, path string) error {
	var bundle bytes.Buffer
	if err := checker.Bundle(cmd.Context(), &bundle, report); err != nil {
		return err
	}
	if err := os.WriteFile(path, bundle.Bytes(), 0o600); err != nil {
		return fmt.Errorf("--bundle: %w", err)
	}
	cmd.PrintErrf("Wrote %s. It contains host addresses and reclaim times: review it before you share it.\n", path)
	return nil
}
