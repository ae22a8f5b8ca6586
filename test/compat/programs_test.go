package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/compat/released"
)

const shellTool = "tools/reclaim-on-match.sh"

// commands lists the commands, flags, defaults and variables of all programs, by running them.
func commands(t *testing.T, tree released.Tree) []string {
	skipIfShort(t)
	facts := find(goSource(t, tree, "agent"), `env\.Getenv\("(NODE_NAME|POD_\w+|DAEMONSET\w*|RUNTIME_\w+)"\)`, "agent reads $1")
	for _, directory := range []string{"agent", "controller", "tools/kubectl-fivespot"} {
		if len(files(t, tree, directory, ".go")) == 0 {
			continue
		}
		program := tree.Build(t, directory)
		facts = append(facts, help(t, tree, program)...)
		_, code := try(t, tree, "", program, "--no-such-flag")
		facts = append(facts, fmt.Sprintf("%s exits with %d after an unknown flag", filepath.Base(program), code))
		if directory == "controller" {
			facts = append(facts, variables(t, tree, program)...)
		}
	}
	for _, flag := range find(tree.Run(t, shellTool, "--help"), `(?m)^  (--[a-z-]+)`, "$1") {
		if out, _ := try(t, tree, "", shellTool, flag, "--help", "--help"); strings.HasPrefix(out, "Usage:") {
			facts = append(facts, "shell tool "+flag)
		}
	}
	return append(facts, find(tree.Read(t, shellTool), `\b(config=/\S+|INTERVAL_MS=\d+)`, "shell tool default $1")...)
}

// help lists what the help of a command and of its subcommands shows.
func help(t *testing.T, tree released.Tree, program string, args ...string) []string {
	name := strings.TrimSpace(filepath.Base(program) + " " + strings.Join(args, " "))
	text := helpPage(t, tree, program, args...)
	facts := slices.Concat([]string{name},
		find(text, `(?m)^  (?:-\w,|   ) (--[\w-]+(?: \w+)?).*?( \(default [^ ]*\))?$`, name+" $1$2"),
		find(text, `(?m)^  (-\w), (--[\w-]+)`, name+" $1 is $2"))
	_, list, _ := strings.Cut(text, "Available Commands:")
	list, _, _ = strings.Cut(list, "\n\n")
	for _, command := range find(list, `(?m)^  (\S+)`, "$1") {
		if command == "completion" || command == "help" { // defined by cobra
			facts = append(facts, name+" "+command)
			continue
		}
		facts = append(facts, help(t, tree, program, slices.Concat(args, []string{command})...)...)
	}
	return slices.DeleteFunc(facts, func(fact string) bool { return strings.HasSuffix(fact, "--help") })
}

// helpPage returns the help of a command with each flag on one line. If the page refers to the root
// page for global flags, it adds the ones that the command accepts, according to its completion.
func helpPage(t *testing.T, tree released.Tree, program string, args ...string) string {
	text := tree.Run(t, program, slices.Concat(args, []string{"--help"})...)
	text = regexp.MustCompile(`\n {10,}`).ReplaceAllString(text, " ")
	if !strings.Contains(text, "for all global flags") {
		return text
	}
	offered, _ := try(t, tree, "", program, slices.Concat([]string{"__complete"}, args, []string{"--"})...)
	root, lines := helpPage(t, tree, program), []string{text}
	for _, flag := range find(offered, `(?m)^--[\w-]+`, "$0") {
		lines = append(lines, regexp.MustCompile(`(?m)^  (?:-\w,|   ) `+flag+` .*`).FindString(root))
	}
	return strings.Join(lines, "\n")
}

// variables lists those whose wrong value the controller reports. The ones of string flags are read
// by the same code.
func variables(t *testing.T, tree released.Tree, program string) (facts []string) {
	for _, flag := range find(tree.Run(t, program, "--help"), `(?m)^      --([\w-]+)`, "$1") {
		variable := "FIVESPOT_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
		if out, _ := try(t, tree, variable+"=?", program, "--kubeconfig=no-such-file"); strings.Contains(out, variable) {
			facts = append(facts, "controller reads "+variable)
		}
	}
	return facts
}

// try returns the output and the exit code of a command that may fail.
func try(t *testing.T, tree released.Tree, variable, program string, args ...string) (string, int) {
	cmd := tree.Command(t, program, args...)
	cmd.Env = append(os.Environ(), variable)
	out, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", err)
	return string(out), cmd.ProcessState.ExitCode()
}

// metrics lists what the controller's metrics package registers.
func metrics(t *testing.T, tree released.Tree) []string {
	skipIfShort(t)
	probe := released.Current(t).Read(t, "test/compat/testdata/metrics/main.go")
	if strings.Contains(goSource(t, tree, "controller/metrics"), "func Census(") { // its name in the first release
		probe = strings.ReplaceAll(probe, "RegisterState", "Census")
	}
	file := filepath.Join(t.TempDir(), "main.go")
	require.NoError(t, os.WriteFile(file, []byte(probe), 0o644))
	out := tree.Run(t, "go", "run", file)
	return slices.Concat(
		find(out, `fqName: "(\w+)".*variableLabels: (\{.*?\})`, "$1$2"),
		find(out, `(?m)^fivespot_.*`, "$0"),
		find(goSource(t, tree, "controller"), `\.(?:Reconciler|Wrap)\(("\w+")`, "label controller=$1"))
}
