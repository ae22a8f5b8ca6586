// Package help formats the help pages and argument errors of all programs.
package help

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Columns is the maximum width of a help page.
const Columns = 100

// Install wraps the flags on the pages of root and its subcommands. The page of a subcommand repeats
// only the named global flags, and refers to the page of root for the others.
//
// It uses no usage template, because text/template keeps the linker from removing unused methods.
func Install(root *cobra.Command, repeated ...string) {
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		out := cmd.OutOrStderr()
		writeUsage(out, cmd)
		if cmd.HasExample() {
			fmt.Fprintf(out, "\nExamples:\n%s\n", cmd.Example)
		}
		writeCommands(out, cmd)
		writeFlags(out, "Flags", cmd.LocalFlags())
		writeGlobalFlags(out, cmd, repeated)
		if cmd.HasAvailableSubCommands() {
			fmt.Fprintf(out, "\nRun \"%s [command] --help\" for the details of a command.\n", cmd.CommandPath())
		}
		return nil
	})
}

func writeUsage(out io.Writer, cmd *cobra.Command) {
	fmt.Fprintln(out, "Usage:")
	if cmd.Runnable() {
		fmt.Fprintf(out, "  %s\n", cmd.UseLine())
	}
	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(out, "  %s [command]\n", cmd.CommandPath())
	}
}

func writeCommands(out io.Writer, cmd *cobra.Command) {
	if !cmd.HasAvailableSubCommands() {
		return
	}
	fmt.Fprintln(out, "\nAvailable Commands:")
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			fmt.Fprintf(out, "  %-*s %s\n", sub.NamePadding(), sub.Name(), sub.Short)
		}
	}
}

func writeFlags(out io.Writer, title string, flags *pflag.FlagSet) {
	if flags.HasAvailableFlags() {
		fmt.Fprintf(out, "\n%s:\n%s", title, flags.FlagUsagesWrapped(Columns))
	}
}

func writeGlobalFlags(out io.Writer, cmd *cobra.Command, repeated []string) {
	shown, omitted := pflag.NewFlagSet("", pflag.ContinueOnError), false
	cmd.InheritedFlags().VisitAll(func(flag *pflag.Flag) {
		if slices.Contains(repeated, flag.Name) {
			shown.AddFlag(flag)
		} else {
			omitted = true
		}
	})
	writeFlags(out, "Global Flags", shown)
	if omitted {
		fmt.Fprintf(out, "\nRun \"%s --help\" for all global flags.\n", cmd.Root().CommandPath())
	}
}

// NoArgs rejects any argument. cobra.NoArgs would call it an unknown command.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return fmt.Errorf("unexpected argument %q: %s takes only flags; see %s --help", args[0], cmd.Name(), cmd.CommandPath())
}

// OneArg requires exactly one argument. The error names what it is, and shows the example.
func OneArg(what, example string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 {
			return nil
		}
		return fmt.Errorf("give %s, for example: %s %s", what, cmd.CommandPath(), example)
	}
}
