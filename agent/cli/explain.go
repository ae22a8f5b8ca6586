package cli

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/internal/help"
)

func explainCommand(env Env, o *options) *cobra.Command {
	return &cobra.Command{
		Use:   "explain PID",
		Short: "Explain whether a running process matches the configuration, and why",
		Long: `Show the command name, arguments and cgroup of a process, and which entry it matches or why it is
ignored. The exit code is 3 if the process would reclaim this machine.`,
		Example: `  5spot-reclaim-agent explain 4711 --config reclaim.toml`,
		Args:    help.OneArg("the PID of one process", "4711"),
		RunE: func(cmd *cobra.Command, args []string) error {
			pid, err := strconv.Atoi(args[0])
			if err != nil || pid < 1 {
				return &codedError{ExitUsage, fmt.Errorf("%q is not a process id", args[0])}
			}
			file, err := readConfig(cmd.Context(), env, o.config)
			if err != nil {
				return err
			}
			for _, warning := range file.Warnings {
				fmt.Fprintln(env.Err, "warning:", warning)
			}
			p, err := readProcess(cmd.Context(), env, pid)
			if err != nil {
				return err
			}
			v := match.New(file.Config).Judge(asService(p))
			explain(env.Out, p, v)
			if v.Fires() && deskIsFree(cmd.Context(), env, file) {
				fmt.Fprintln(env.Out, toleratedNote)
			} else if v.Fires() {
				return &codedError{ExitMatch, errReported}
			}
			return nil
		},
	}
}

func explain(out io.Writer, p match.Process, v match.Verdict) {
	var cgroups []string
	for _, c := range p.Cgroups {
		cgroups = append(cgroups, fmt.Sprintf("%d:%s:%s", c.HierarchyID, strings.Join(c.Controllers, ","), c.Path))
	}
	fmt.Fprintf(out, "PID %d\n  command:   %q\n  arguments: %q\n  cgroup:    %q\n", p.PID, p.Comm, p.Argv, cgroups)
	fmt.Fprintln(out, conclusion(v))
}

func conclusion(v match.Verdict) string {
	rule := fmt.Sprintf("it matches %s %q", v.Rule.List, v.Rule.Entry)
	switch {
	case v.Fires():
		return "would make this machine leave the cluster: " + rule
	case v.Fits:
		return fmt.Sprintf("ignored: %s, but it is %s", rule, v.Ignored)
	case v.Ignored != "":
		return fmt.Sprintf("ignored: it matches no entry, and it is %s", v.Ignored)
	}
	return "not a match: it matches no entry"
}
