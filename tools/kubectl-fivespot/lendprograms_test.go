package main

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

func lentPrograms(t *testing.T, flags ...string) (entries []string, notes string) {
	t.Helper()
	manifest, notes := lendOffline(t, flags...)
	var list v1alpha1.ScheduledMachineList
	require.NoError(t, yaml.Unmarshal([]byte(manifest), &list))
	require.Len(t, list.Items, 1, notes)
	return list.Items[0].Spec.KillIfCommands, notes
}

func TestLend_ReadsPastedLists(t *testing.T) {
	for name, value := range map[string]string{
		"commas":                  "comm:idea,steam",
		"lines":                   "comm:idea\r\nsteam\r\n",
		"spreadsheet cells":       "comm:idea\tsteam",
		"YAML in brackets":        " [comm:idea, steam, ] ",
		"YAML block":              "- comm:idea  # an IDE, by name\r\n    - 'steam'",
		"YAML with its key":       "  killIfCommands: [comm:idea, steam]   # pods, never the program",
		"YAML block with its key": "killIfCommands:\n- comm:idea\n- steam",
		"without the first dash":  "comm:idea  # an IDE, by name\n    - steam  # games",
		"without line breaks":     "- comm:idea  # an IDE    - steam  # games",
		"JSON":                    `["comm:idea","steam"]`,
		"indented JSON":           "\"killIfCommands\": [\n\t\"comm:idea\",\n\t\"steam\"\n]",
		"typographic quotes":      "\ufeff[“comm:idea”,\u00a0“steam”]",
		"quotes around the list":  "'[comm:idea, steam]'",
		"a space after comm":      "[comm: idea, steam]",
		"a block with that space": "- comm: idea\n- steam",
	} {
		t.Run(name, func(t *testing.T) {
			entries, notes := lentPrograms(t, "--programs", value)
			require.Equal(t, []string{"comm:idea", "steam"}, entries)
			require.Empty(t, notes)
		})
	}
}

func TestLend_KeepsTheItemsOfAList(t *testing.T) {
	entries, _ := lentPrograms(t, `--programs=["C:\\Games", "/opt/a,b"]`, "--programs=[yes, 010]", "--programs=--type=gpu")
	require.Equal(t, []string{`C:\Games`, "/opt/a,b", "yes", "010", "--type=gpu"}, entries)
}

func TestLend_WarnsOfListsThatItCannotRead(t *testing.T) {
	for _, value := range []string{
		"[idea, steam", "[idea],[steam]", "[idea steam]", "[idea; steam]", "{idea,steam}", "(idea, steam)", "idea|steam", "[st]team",
		`[\"idea\",\"steam\"]`, "`comm:idea,comm:code`", "-idea\n-steam", "killIfCommands:",
	} {
		_, notes := lentPrograms(t, "--programs", value)
		require.Contains(t, notes, "Warning: ", value)
	}
}

func TestLend_WarnsOfLostEntries(t *testing.T) {
	for warning, values := range map[string][]string{
		"is ignored as a comment": {
			"comm:idea # the IDE, comm:blender", "idea # the IDE; steam", "idea # the IDE steam # games", "idea # the IDE, steam\r\nblender",
			"comm:idea # IDE com.intellij.idea.Main", "comm:idea # IDE /reaper SteamLaunch",
			"- idea #IDE, steam", "[comm:idea] # the IDE comm:blender", "- idea # the IDE, comm:blender\n- steam",
		},
		"is treated as one program; if these are several programs": {
			"com.intellij.idea.Main comm:idea", "steam com.intellij.idea.Main", "com.intellij.idea.Main /reaper SteamLaunch",
			"/reaper SteamLaunch comm:idea", "/opt/matlab/ steam", "steam /opt/matlab/", "/opt/idea blender",
		},
	} {
		for _, value := range values {
			_, notes := lentPrograms(t, "--programs", value)
			require.Contains(t, notes, warning, value)
		}
	}
}

func TestLend_DoesNotWarnOfValidEntries(t *testing.T) {
	for _, value := range []string{
		"-jar", "-jar,-server", "java\n-jar", "- java\n- -jar", "/reaper SteamLaunch", "/opt/My App/", "java -jar /opt/a.jar",
		"python3 /opt/render.py", "/usr/bin/python3 /usr/bin/lutris",
		"flatpak run org.blender.Blender", "comm:idea # the IDE", "- comm:idea # an IDE - comm:code # an editor", `["/opt/a #1", "comm:idea"]`,
	} {
		_, notes := lentPrograms(t, "--programs="+value)
		require.Empty(t, notes, value)
	}
}

// The sample, from which lend takes its other defaults, lists different programs.
func TestLend_KeepsItsReleasedProgramsAndSuggestsBetterOnes(t *testing.T) {
	entries, notes := lentPrograms(t)
	require.Equal(t, []string{"idea", "steam"}, entries)
	suggested := regexp.MustCompile(`--programs '(.*)'`).FindStringSubmatch(notes)
	require.NotNil(t, suggested, notes)

	ofSample, notes := lentPrograms(t, "--like=../../deploy/samples/scheduledmachine.yaml")
	require.Empty(t, notes)
	entries, notes = lentPrograms(t, "--programs", suggested[1])
	require.Equal(t, ofSample, entries)
	require.Empty(t, notes)
}

// The sample has newer API versions. The file is the output of 1.7.1.
func TestLend_KeepsItsReleasedManifest(t *testing.T) {
	released, err := os.ReadFile("testdata/lend-1.7.1.yaml")
	require.NoError(t, err)
	manifest, _ := dryRun(t, "", "ws-1", "--address=ws-1.test", "--ssh-secret=key", "--timezone=UTC", "--namespace=team-a")
	require.Equal(t, string(released), manifest)
}
