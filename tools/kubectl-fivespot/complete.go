package main

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
)

// arguments returns the arguments for the root command. To complete a command line, kubectl runs
// kubectl_complete-fivespot, which can be a link to this program.
func arguments(argv []string) []string {
	if strings.HasPrefix(filepath.Base(argv[0]), "kubectl_complete-") {
		return append([]string{cobra.ShellCompRequestCmd}, argv[1:]...)
	}
	return argv[1:]
}

func (p *plugin) completeFlags(root *cobra.Command) {
	for flag, values := range map[string]func(*cobra.Command) []string{
		"output":    func(*cobra.Command) []string { return formats() },
		"namespace": p.namespaceNames,
		"context": func(*cobra.Command) []string {
			config, _ := p.config.RawConfig() // completion shows no errors
			return slices.Sorted(maps.Keys(config.Contexts))
		},
	} {
		cobra.CheckErr(root.RegisterFlagCompletionFunc(flag, completeWith(values)))
	}
}

// completeWith offers the values that begin with the typed text and are not among the arguments.
func completeWith(values func(*cobra.Command) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, given []string, typed string) ([]string, cobra.ShellCompDirective) {
		return slices.DeleteFunc(values(cmd), func(value string) bool {
			return !strings.HasPrefix(value, typed) || slices.Contains(given, value)
		}), cobra.ShellCompDirectiveNoFileComp
	}
}

func (p *plugin) machineNames(cmd *cobra.Command) (names []string) {
	m, err := p.machines(viewRole)
	if err != nil {
		return nil
	}
	all, _ := m.list(cmd.Context(), "") // completion shows no errors
	for _, sm := range all {
		names = append(names, sm.Name)
	}
	return names
}

func (p *plugin) namespaceNames(cmd *cobra.Command) (names []string) {
	var all corev1.NamespaceList
	if c, err := p.connect(p.config); err != nil || c.List(cmd.Context(), &all) != nil {
		return nil
	}
	for _, namespace := range all.Items {
		names = append(names, namespace.Name)
	}
	return names
}
