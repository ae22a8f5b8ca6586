package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/internal/help"
)

// report is the output of check.
type report struct {
	File       string   `json:"file"`
	Hash       string   `json:"hash"`
	Commands   int      `json:"commands"`
	Substrings int      `json:"substrings"`
	Warnings   []string `json:"warnings"`
	Matches    []hit    `json:"matches"`
	// Tolerated is true while the matches do not count, because the desk is locked.
	Tolerated bool `json:"tolerated,omitempty"`
}

func checkCommand(env Env, o *options) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Validate the configuration and list the running processes that match it",
		Long: `Validate the configuration file, and list the running processes that would reclaim this machine.
The command changes nothing, and needs neither root nor a cluster.

The exit code is 3 if a process matches, and 2 if the configuration is invalid.`,
		Example: `  5spot-reclaim-agent check
  5spot-reclaim-agent check --config reclaim.toml -o json`,
		Args: help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			print, known := map[string]func(io.Writer, report) error{"text": printReport, "json": encode[report]}[output]
			if !known {
				return &codedError{ExitUsage, fmt.Errorf("--output %q: want text or json", output)}
			}
			r, err := check(cmd.Context(), env, o.config)
			if err != nil {
				return err
			}
			if err := print(env.Out, r); err != nil {
				return err
			}
			if len(r.Matches) > 0 && !r.Tolerated {
				return &codedError{ExitMatch, errReported}
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "text", "Output format: text or json")
	return cmd
}

func check(ctx context.Context, env Env, path string) (report, error) {
	file, err := readConfig(ctx, env, path)
	if err != nil {
		return report{}, err
	}
	c := file.Config
	found, err := hits(ctx, env, match.New(c))
	return report{
		File: path, Hash: c.Hash(), Commands: len(c.MatchCommands), Substrings: len(c.MatchArgvSubstrings),
		Warnings: append(warnings(c), file.Warnings...), Matches: found, Tolerated: deskIsFree(ctx, env, file),
	}, err
}

func warnings(c reclaim.Config) []string {
	w := []string{}
	if c.Inert() {
		w = append(w, "both lists are empty: no process can match")
	}
	for _, s := range c.BroadSubstrings() {
		w = append(w, fmt.Sprintf("match_argv_substrings: %q also matches unrelated processes that have it in their arguments", s))
	}
	return w
}

// readConfig reads a configuration and returns an error where the agent would refuse it. A missing
// file has its own explanation.
func readConfig(ctx context.Context, env Env, path string) (config.Snapshot, error) {
	file, err := config.Read(path, func(c reclaim.Config) error { return checkInit(ctx, env, c) })
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("there is no configuration file %s, so no process can match; use --config to select another file", path)
	}
	if err != nil {
		return file, &codedError{ExitUsage, err}
	}
	return file, nil
}

// checkInit returns an error if PID 1 matches: the machine would leave the cluster each time it
// joins.
func checkInit(ctx context.Context, env Env, c reclaim.Config) error {
	p, err := readProcess(ctx, env, 1)
	if err != nil {
		return nil // where processes cannot be seen, the agent doesn't match any
	}
	if v := match.New(c).Judge(p); v.Fits {
		return fmt.Errorf("%s: %q matches PID 1 (%q), so this machine would leave the cluster each time it joins; remove the entry",
			v.Rule.List, v.Rule.Entry, strings.Join(p.Argv, " "))
	}
	return nil
}

func encode[T any](out io.Writer, v T) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

func printReport(out io.Writer, r report) error {
	fmt.Fprintf(out, "%s: valid, %d commands, %d argument substrings (%s)\n", r.File, r.Commands, r.Substrings, r.Hash)
	for _, w := range r.Warnings {
		fmt.Fprintf(out, "warning: %s\n", w)
	}
	for _, m := range r.Matches {
		fmt.Fprintf(out, "match: PID %d %q by %s %q\n", m.PID, m.Comm, m.List, m.Entry)
	}
	if r.Tolerated {
		fmt.Fprintln(out, toleratedNote)
	}
	_, err := fmt.Fprintf(out, "running processes that match: %d\n", len(r.Matches))
	return err
}
