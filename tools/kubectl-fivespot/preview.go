package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/help"
)

func (p *plugin) previewCommand() *cobra.Command {
	return p.inAllNamespaces(&cobra.Command{
		Use:   "preview",
		Short: "Show where a new entry of killIfCommands already matches",
		Long: `Show the machines on which a newly added entry of spec.killIfCommands matches a
program that is already running. Such a machine stays in its cluster until the
program is started again, so you have time to correct the entry.`,
		Example: `  kubectl fivespot preview -A`,
		Args:    help.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return p.preview(cmd.Context()) },
	})
}

func (p *plugin) preview(ctx context.Context) error {
	m, err := p.machines(viewRole)
	if err != nil {
		return err
	}
	all, err := m.list(ctx, "")
	if err != nil {
		return err
	}
	found := []note{}
	if len(all) == 0 {
		return p.print(found, m.writeEmpty)
	}
	for _, sm := range all {
		agent := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady)
		if agent != nil && agent.Reason == v1beta1.ReasonAlreadyRunning {
			// The message names the Node, then the entries.
			_, entries, _ := strings.Cut(agent.Message, ": ")
			found = append(found, note{Namespace: sm.Namespace, Name: sm.Name, Message: agent.Message, group: entries})
		}
	}
	return p.print(found, func(to io.Writer) error {
		if len(found) == 0 {
			_, err := fmt.Fprintln(to, "No newly added entry of killIfCommands matches a running program.")
			return err
		}
		return p.screen.notes(to, "MESSAGE", found)
	})
}
