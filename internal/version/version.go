// Package version describes the build of a program.
package version

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/internal/help"
)

// The linker sets these in `make build`; see the Makefile. With `go build` or `go install`, they
// come from the build info that Go records.
var (
	version = "dev"
	commit  string //nolint:gochecknoglobals // set by the linker
	date    string //nolint:gochecknoglobals // set by the linker
)

// Build identifies what a program was built from.
type Build struct {
	// Version is the release, or the output of `git describe`.
	Version string
	// Commit is the Git commit, and Date its date: RFC 3339, in UTC. Both are empty when unknown.
	Commit, Date string
	// Go is the toolchain's version.
	Go string
}

// Get returns the build of the running program.
func Get() Build {
	b := Build{Version: version, Commit: commit, Date: date, Go: runtime.Version()}
	if info, ok := debug.ReadBuildInfo(); ok && b.Commit == "" {
		b.fromBuildInfo(info)
	}
	return b
}

func (b *Build) fromBuildInfo(info *debug.BuildInfo) {
	if b.Version == "dev" && strings.HasPrefix(info.Main.Version, "v") { // otherwise "(devel)"
		b.Version = info.Main.Version
	}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			b.Commit = setting.Value
		case "vcs.time":
			b.Date = setting.Value
		}
	}
}

// AddTo adds the flag --version and the command version to a program.
func AddTo(root *cobra.Command) {
	root.Version = Get().Version
	root.Flags().Bool("version", false, "Print the version") // cobra's own flag would take -v, which means verbosity
	command := Command()
	command.Example = "  " + root.CommandPath() + " version --short"
	root.AddCommand(command)
}

// Command returns the version command that all programs have.
func Command() *cobra.Command {
	var short bool
	command := &cobra.Command{
		Use:   "version",
		Short: "Print the version, the commit and its date, and the Go version",
		Args:  help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			text := Get().String()
			if short {
				text = Get().Version + "\n"
			}
			_, err := fmt.Fprint(cmd.OutOrStdout(), text)
			return err
		},
	}
	command.Flags().BoolVar(&short, "short", false, "Print only the version number")
	return command
}

// String returns one line per field.
func (b Build) String() string {
	return fmt.Sprintf("version: %s\ncommit:  %s\ndate:    %s\ngo:      %s\n", b.Version, orUnknown(b.Commit), orUnknown(b.Date), b.Go)
}

func orUnknown(value string) string {
	if value == "" {
		return "unknown"
	}
	return value
}
