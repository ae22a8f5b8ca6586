package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func lentPrograms(t *testing.T, flags ...string) (entries []string, notes string) {
	t.Helper()
	manifest, notes := lendOffline(t, flags...)
	var list v1beta1.ScheduledMachineList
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
		"[idea steam]", "(idea, steam)", `[\"idea\",\"steam\"]`, "`comm:idea,comm:code`", "-idea\n-steam", "killIfCommands:",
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
			"steam com.intellij.idea.Main", "com.intellij.idea.Main /reaper SteamLaunch",
			"/opt/matlab/ steam", "steam /opt/matlab/", "/opt/idea blender",
		},
	} {
		for _, value := range values {
			_, notes := lentPrograms(t, "--programs", value)
			require.Contains(t, notes, warning, value)
		}
	}
}

func TestLend_RefusesPathsAndPrefixesThatCannotMatch(t *testing.T) {
	for _, entry := range []string{
		"comm:/usr/bin/idea", "~/bin/idea", "/opt/idea-*/bin/idea", "^/usr/bin/code$", "/usr/bin/idea|/usr/bin/code", "name:idea", "comm:java -jar",
		"/reaper SteamLaunch comm:idea",
	} {
		manifest, notes := lendOffline(t, "--programs=comm:code,"+entry)
		require.Empty(t, manifest, entry)
		require.Contains(t, notes, `the program "`+entry)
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

func TestLend_NeedsProgramsForANewMachine(t *testing.T) {
	api := withModel(t)
	const flags = " --ssh-secret=ws-1-ssh --cluster-name=child --k0s-version=1.34.1"
	var suggested []string
	for _, mode := range []string{"none", "client", "server"} {
		_, err := run(t, api, strings.Fields("lend ws-2 --address=ws-2.test --dry-run="+mode+flags)...)
		require.ErrorContains(t, err, "ws-2 needs --programs")
		suggested = regexp.MustCompile(`--programs '(.*)'`).FindStringSubmatch(err.Error())
	}
	require.Equal(t, 1, decode[statusResult](t, api, "status").Phases["Pending"])
	entries, notes := lentPrograms(t, "--programs", suggested[1])
	require.Contains(t, entries, "comm:code")
	require.Empty(t, notes)

	out, err := run(t, api, strings.Fields("lend ws-1 --address=ws-1.test:2222"+flags)...)
	require.NoError(t, err)
	require.Contains(t, out, "unchanged")
}

func TestLend_RefusesEntriesThatCannotMatch(t *testing.T) {
	for _, flag := range []string{
		"--programs=[idea, steam", "--programs=[idea],[steam]", "--programs={idea,steam}", "--programs=idea|steam", "--programs=comm:idea,studio*",
		"--programs=[idea; steam]", "--programs=[st]team",
		"--programs=com.intellij.idea.Main comm:idea", "--programs=comm:/bin/code", "--programs=kubelet", like(t, `"comm:idea"`, `"idea*"`),
	} {
		manifest, notes := lendOffline(t, flag)
		require.Empty(t, manifest, flag)
		require.Regexp(t, `^the program "`, notes, flag)
	}
}
