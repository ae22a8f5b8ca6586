package docs

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// exampleLists returns each value of killIfCommands and --programs, by the path of its file.
func exampleLists(t *testing.T) map[string][][]string {
	t.Helper()
	lists := map[string][][]string{}
	for _, path := range sources(t, "../README.md", "*/*.md", "../deploy/samples/*.yaml") {
		text := readWhole(t, path)
		for _, list := range submatches(`(?m)^(?:kubectl .*| *) --programs ([\w:,./-]+)`, text) {
			lists[path] = append(lists[path], strings.Split(list, ","))
		}
		for _, list := range submatches(`(?m)^ +killIfCommands:(.*\n(?: +- .*\n)*)`, text) {
			var entries []string
			require.NoError(t, yaml.Unmarshal([]byte(list), &entries), path)
			lists[path] = append(lists[path], entries)
		}
	}
	require.Greater(t, len(lists), 5)
	require.Len(t, lists["../README.md"], 2, "the manifest and the lend command")
	return lists
}

func TestExamples_ListProgramsWithoutWarnings(t *testing.T) {
	for path, lists := range exampleLists(t) {
		entries := slices.Concat(lists...)
		assert.Empty(t, reclaim.ConfigFor(entries).BroadSubstrings(), path)
		for _, entry := range entries {
			assert.Empty(t, reclaim.Doubt(entry), path)
			assert.NoError(t, reclaim.CheckEntry(entry), path)
		}
	}
}

func TestMatching_RecommendsOnlyValidEntries(t *testing.T) {
	table, _, _ := strings.Cut(read(t, "reference/matching.md"), "## Test a list")
	entries := submatches("`([^`]+)`", strings.Join(submatches(`(?m)^(\|.*)$`, table), "\n"))
	require.Greater(t, len(entries), 30)
	for _, entry := range entries {
		if entry != "/" {
			assert.NoError(t, reclaim.CheckEntry(entry))
		}
	}
}

// installations returns the processes of each known way to install a program. A process is its command
// name, followed by its arguments. They are model-labelled, not captured from installations.
func installations() map[string]map[string][]string {
	ide := func(launcher, home string) []string {
		return []string{launcher, "fsnotifier " + home + "/bin/fsnotifier"}
	}
	const toolbox = "/home/u/.local/share/JetBrains/Toolbox/apps/"
	return map[string]map[string][]string{
		"JetBrains IDE": {
			"an archive, without the file watcher": {"idea /opt/idea/bin/idea"},
			"idea.sh, without the file watcher":    {"java /opt/idea/jbr/bin/java -Xmx2048m com.intellij.idea.Main"},

			"Toolbox":           ide("idea "+toolbox+"idea/bin/idea", toolbox+"idea"),
			"Snap":              ide("idea /snap/intellij-idea/1/bin/idea", "/snap/intellij-idea/1"),
			"Flatpak":           ide("idea /app/extra/bin/idea", "/app/extra"),
			"the AUR":           ide("intellij-idea-u intellij-idea-ultimate-edition", "/opt/intellij-idea-ultimate-edition"),
			"Nix":               ide(".idea-wrapped /nix/store/0a1b-idea/bin/idea", "/nix/store/0a1b-idea/idea"),
			"Toolbox (PyCharm)": ide("pycharm "+toolbox+"pycharm/bin/pycharm", toolbox+"pycharm"),
			"Nix (PyCharm)":     ide(".pycharm-wrappe /nix/store/0a1b-pycharm/bin/pycharm", "/nix/store/0a1b-pycharm/pycharm"),
		},
		"VS Code": {
			"a deb or rpm": {"code /usr/share/code/code"},
			"Flatpak":      {"code /app/extra/vscode/code"},
			"Arch Linux":   {"electron /usr/lib/electron42/electron /usr/lib/code/code.mjs"},
		},
		"Steam game": {
			"a package": {"reaper /home/u/.local/share/Steam/ubuntu12_32/reaper SteamLaunch AppId=10 -- /games/run.sh"},
			"Flatpak":   {"reaper /home/u/.var/app/com.valvesoftware.Steam/.local/share/Steam/ubuntu12_32/reaper SteamLaunch AppId=10"},
		},
		"Blender": {
			"an archive": {"blender /opt/blender-4.5/blender"},
			"Nix":        {".blender-wrappe blender"},
		},
	}
}

func reclaims(config reclaim.Config, processes ...string) bool {
	return slices.ContainsFunc(processes, func(process string) bool {
		words := strings.Fields(process)
		return match.New(config).Judge(match.Process{Comm: words[0], Argv: words[1:]}).Fires()
	})
}

func TestExamples_MatchEveryInstallationOfTheirPrograms(t *testing.T) {
	named := map[string]bool{}
	check := func(path string, config reclaim.Config) {
		for program, ways := range installations() {
			var missed []string
			for way, processes := range ways {
				if !reclaims(config, processes...) {
					missed = append(missed, way)
				}
			}
			if len(missed) < len(ways) {
				named[program] = true
				assert.Empty(t, missed, "%s: %s", path, program)
			}
		}
		assert.False(t, reclaims(config, "jetbrains-toolb /opt/jetbrains-toolbox --minimize", "steam steam -silent", "less less ideas.md"), path)
	}
	examples := exampleLists(t)
	delete(examples, "reference/matching.md") // its example shows the syntax
	for path, lists := range examples {
		for _, entries := range lists {
			check(path, reclaim.ConfigFor(entries))
		}
	}
	const sample = "../deploy/node-agent/reclaim.toml"
	config, err := reclaim.Parse(sample, []byte(readWhole(t, sample)))
	require.NoError(t, err)
	check(sample, config)
	require.Len(t, named, len(installations()))
}
