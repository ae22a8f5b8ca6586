package match

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/table"
)

// The shell tool is tested with the same table.
func TestMatcher_Conformance(t *testing.T) {
	for _, row := range conformanceRows(t) {
		t.Run(row.title(), func(t *testing.T) {
			verdict := New(row.config(t)).Judge(row.process(t))
			require.Equal(t, row.Row["verdict"] == "match", verdict.Fires(), "%+v", verdict)
			require.Equal(t, row.text(t, "rule"), format(verdict))
		})
	}
}

// The filters, which are applied to every process, must not reject one that matches.
func TestMatcher_FiltersNeverRejectAMatch(t *testing.T) {
	for _, row := range conformanceRows(t) {
		if row.Row["verdict"] != "match" {
			continue
		}
		t.Run(row.title(), func(t *testing.T) {
			m := New(row.config(t))
			comm, args := []byte(row.text(t, "comm")), []byte(row.text(t, "argv"))
			require.True(t, m.MayMatchComm(comm) || m.ReadsArgs(comm) && m.MayMatchArgs(args))
		})
	}
}

// Each entry that the manual recommends has to match a process of the table, by the same rule.
func TestManual_RecommendsEntriesOfTheTable(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/matching.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## Entries for common programs")
	section, _, _ = strings.Cut(section, "\n#")
	entries := regexp.MustCompile("(?m)^\\|[^|]*\\| `([^`]+)`").FindAllStringSubmatch(section, -1)
	require.NotEmpty(t, entries)
	for _, entry := range entries {
		m := New(reclaim.ConfigFor(entry[1:]))
		require.True(t, slices.ContainsFunc(conformanceRows(t), func(row conformanceRow) bool {
			_, reason, _ := strings.Cut(row.Row["rule"], ":")
			return slices.Contains(m.Config().Entries(), reason) && format(m.Judge(row.process(t))) == row.Row["rule"]
		}), entry[1])
	}
}

// format formats a verdict like the table.
func format(v Verdict) string {
	switch {
	case !v.Fits:
		return "none"
	case v.Fires() && v.Rule.List == ListCommands:
		return "command:" + v.Rule.Entry
	case v.Fires():
		return "argv:" + v.Rule.Entry
	}
	return map[Ignored]string{
		IgnoredZombie: "zombie", IgnoredKernelThread: "kernel-thread", IgnoredKernelHelper: "kernel-helper", IgnoredPod: "pod",
		IgnoredMachinery: "machinery", IgnoredUpdates: "machinery", IgnoredAvahi: "machinery",
	}[v.Ignored]
}

// conformanceRow is a row of the table. Its methods return unescaped cells.
type conformanceRow struct{ table.Row }

func conformanceRows(t *testing.T) []conformanceRow {
	t.Helper()
	rows, err := table.Read("../../testdata/conformance/table.tsv")
	require.NoError(t, err)
	var all []conformanceRow
	for _, row := range rows {
		all = append(all, conformanceRow{row})
	}
	return all
}

// title returns the name of the row with the numbers of its cases.
func (r conformanceRow) title() string {
	if r.Row["case"] == "-" {
		return r.Row["name"]
	}
	return "Case " + r.Row["case"] + " " + r.Row["name"]
}

func (r conformanceRow) text(t *testing.T, column string) string {
	t.Helper()
	text, err := table.Bytes(r.Row[column])
	require.NoError(t, err)
	return text
}

func (r conformanceRow) process(t *testing.T) Process {
	t.Helper()
	kind := r.Row["kind"]
	return Process{
		Comm:         r.text(t, "comm"),
		Argv:         SplitArgv([]byte(r.text(t, "argv"))),
		Exe:          r.text(t, "exe"),
		Cgroups:      cgroups(t, r.text(t, "cgroup")),
		Vantage:      NewVantage(cgroups(t, r.text(t, "pid1_cgroup"))),
		Ended:        kind == "zombie" || kind == "exiting",
		KernelThread: kind == "kernel-thread",
		KernelHelper: kind == "kernel-helper",
	}
}

// cgroups has procfs read the lines of /proc/PID/cgroup.
func cgroups(t *testing.T, lines ...string) []procfs.Cgroup {
	t.Helper()
	root := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(root, "1"), 0o750))
	require.NoError(t, os.WriteFile(filepath.Join(root, "1/cgroup"), []byte(strings.Join(lines, "\n")), 0o600))
	fs, err := procfs.NewFS(root)
	require.NoError(t, err)
	p, err := fs.Proc(1)
	require.NoError(t, err)
	all, err := p.Cgroups()
	require.NoError(t, err)
	return all
}

func (r conformanceRow) config(t *testing.T) reclaim.Config {
	t.Helper()
	c, err := reclaim.Parse(r.Row["name"], []byte("match_commands = "+r.Row["commands"]+"\nmatch_argv_substrings = "+r.Row["substrings"]+"\n"))
	require.NoError(t, err)
	return c
}
