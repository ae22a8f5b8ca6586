package hostscripts

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A single file cannot be checked for unset variables, because other files set them.
func TestAssembledScripts_UseNoUnsetVariable(t *testing.T) {
	t.Parallel()
	for name, script := range entryPoints(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check := exec.CommandContext(t.Context(), need(t, "shellcheck"),
				"--norc", "--shell=sh", "--enable=check-unassigned-uppercase", "--include=SC2153,SC2154,SC1072,SC1073", "-")
			check.Stdin = strings.NewReader(script)
			output, err := check.CombinedOutput()
			require.NoError(t, err, string(output))
		})
	}
}

// entryPoints returns each program as a host gets it, after the files that it includes. That code has
// no comments, and so no directive that turns a check off.
func entryPoints(t *testing.T) map[string]string {
	t.Helper()
	shipped := map[string]string{}
	for _, file := range JoinFiles(Join{}) {
		shipped[path.Base(file.Path)] = file.Content
	}
	programs := map[string]string{"clean-up command": strings.Split(CleanUpCommands("ws-1")[0], "'")[1]}
	for _, name := range scriptNames(t) {
		if source, _ := scripts.ReadFile(name); strings.HasPrefix(string(source), "#!") {
			programs[name] = assembled(name)
		}
	}
	include := regexp.MustCompile(`\. "\$(?:here|record)/(\w+\.sh)"`)
	for name, program := range programs {
		for _, match := range include.FindAllStringSubmatch(program, -1) {
			require.Contains(t, shipped, match[1], "included by %s", name)
			programs[name] = shipped[match[1]] + programs[name]
		}
	}
	return programs
}

func TestJoinFiles_AreAtMostTenScripts(t *testing.T) {
	t.Parallel()
	files := JoinFiles(Join{MACAddress: "02:00:00:00:00:01"})
	scripts := slices.DeleteFunc(files, func(file File) bool { return path.Ext(file.Path) != ".sh" })
	require.LessOrEqual(t, len(scripts), 10)
}

// The shell itself is the reference: it must run the same lines in the same order for the sources, which
// include each other, as for the assembled script.
func TestAssembled_RunsLibrariesWhereTheyAreIncluded(t *testing.T) {
	t.Parallel()
	trace := func(source func(name string) string, names []string) string {
		h := newHost(t, os.Getenv("PATH"))
		for _, name := range names {
			h.write(t, "run/"+name, source(name))
		}
		h.write(t, "run/clean.sh", cleanUpCode())
		h.write(t, "run/data", "isolation Full\n") // without a machine, so the join ends after its includes
		status, output := h.sh(t, "-x", h.root+"/run/join.sh", h.root)
		require.Equal(t, StatusUnchecked, status, output)
		assignments := regexp.MustCompile(`(?m)^\+ \w+=.*`).FindAllString(output, -1)
		return strings.ReplaceAll(strings.Join(assignments, "\n"), h.root, "")
	}
	got := trace(assembled, uploadedScripts())
	require.Contains(t, got, "isolation=Full")
	require.Equal(t, trace(code, scriptNames(t)), got)
}

func scriptNames(t *testing.T) []string {
	t.Helper()
	names, err := fs.Glob(scripts, "*.sh")
	require.NoError(t, err)
	return names
}

func TestReadme_NamesEachScriptAndStateFile(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("README.md")
	require.NoError(t, err)
	stateFile := regexp.MustCompile(`\$(?:record|here)/([a-z][a-z0-9.-]*)`)
	for _, name := range scriptNames(t) {
		require.Contains(t, string(readme), "`"+name+"`")
		for _, match := range stateFile.FindAllStringSubmatch(code(name), -1) {
			require.Contains(t, string(readme), "`"+match[1], "used by %s", name)
		}
	}
}
