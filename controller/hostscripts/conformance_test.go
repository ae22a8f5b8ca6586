package hostscripts

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/pelletier/go-toml/v2"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/table"
)

// TestJoinScript_MatchesConformanceTable skips pods and components of the node, because none of
// them run before the machine has joined. With -short it runs only the rows of numbered cases.
func TestJoinScript_MatchesConformanceTable(t *testing.T) {
	t.Parallel()
	rows, err := table.Read("../../testdata/conformance/table.tsv")
	require.NoError(t, err)
	nodeService := regexp.MustCompile(`k0s|kubelet|containerd|5spot`)
	onEachShell(t, func(t *testing.T, path string) {
		for _, row := range rows {
			startedByNode := row["rule"] == "machinery" && nodeService.MatchString(row["cgroup"]) && !reclaim.IsMachinery(row["comm"])
			if row["rule"] == "pod" || row["kind"] == "exiting" || startedByNode {
				continue
			}
			if testing.Short() && row["case"] == "-" {
				continue
			}
			h := newHost(t, path)
			h.write(t, "run/data", data(Join{Machine: "ws-1"}, configOf(t, row)))
			h.write(t, "run/clean.sh", cleanUpCode())
			h.write(t, "run/join.sh", assembled("join.sh"))
			h.addProcess(t, row)
			status, output := h.sh(t, filepath.Join(h.root, "run/join.sh"), h.root, "check-programs")
			want := map[string]int{"match": StatusProgramRuns, "no": 0}[row["verdict"]]
			require.Equal(t, want, status, "%s\n%s", row["name"], output)
		}
	})
}

func configOf(t *testing.T, row table.Row) reclaim.Config {
	t.Helper()
	var config reclaim.Config
	text := "match_commands = " + row["commands"] + "\nmatch_argv_substrings = " + row["substrings"]
	require.NoError(t, toml.Unmarshal([]byte(text), &config))
	return config
}

// addProcess adds the process of a row to /proc.
func (h host) addProcess(t *testing.T, row table.Row) {
	t.Helper()
	value := func(column string) string {
		text, err := table.Bytes(row[column])
		require.NoError(t, err)
		return text
	}
	status := map[string]string{
		"process":        "State:\tS (sleeping)\nPPid:\t17\nThreads:\t1\n",
		"zombie":         "State:\tZ (zombie)\nPPid:\t17\nThreads:\t1\n",
		"headless":       "State:\tZ (zombie)\nPPid:\t17\nThreads:\t2\n",
		"kernel-thread":  "State:\tS (sleeping)\nPPid:\t2\nThreads:\t1\n",
		"kernel-helper":  "State:\tS (sleeping)\nPPid:\t18\nThreads:\t1\n",
		"child-of-pid-2": "State:\tS (sleeping)\nPPid:\t2\nThreads:\t1\n",
	}[row["kind"]]
	require.NotEmpty(t, status, row["kind"])
	h.write(t, "proc/17/status", "State:\tS (sleeping)\nPPid:\t1\nThreads:\t1\n")
	h.write(t, "proc/18/status", "State:\tS (sleeping)\nPPid:\t2\nThreads:\t1\n")
	h.write(t, "proc/9004711/status", "Name:\tx\n"+status)
	h.write(t, "proc/9004711/comm", value("comm")+"\n")
	h.write(t, "proc/9004711/cmdline", value("argv"))
	h.write(t, "proc/9004711/cgroup", value("cgroup")+"\n")
	h.write(t, "proc/2/stat", "2 (kthreadd) S 0 0 0 0 -1 2129984 0\n")
	if row["kind"] == "child-of-pid-2" {
		h.write(t, "proc/2/stat", "2 (init-systemd(Ub) S 1 0 0 0 -1 4194304 0\n")
	}
	if exe := value("exe"); exe != "" && exe != "-" {
		require.NoError(t, os.Symlink(exe, filepath.Join(h.root, "proc/9004711/exe")))
	}
}
