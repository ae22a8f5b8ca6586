// Package docs tests that the documentation explains every name that users see, and that its links
// work. No test depends on the wording of a sentence.
package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Users search for the name that kubectl or Alertmanager shows, and other pages link to it.
func TestNames_HaveOneAnchor(t *testing.T) {
	for page, names := range map[string][]string{
		"on-call.md": slices.Concat(alerts(t),
			constants(t, "../api/v1beta1/*.go", "Reason"),
			constants(t, "../api/v1beta1/*.go", "Condition"),
			constants(t, "../controller/status/verdict.go", ""),
			constants(t, "../controller/emergency/refuse.go", "")),
		"reference/agent.md": constants(t, "../agent/installer/refusal.go", "Reason"),
	} {
		anchors := anchors(t, page)
		for _, name := range names {
			assert.Equal(t, 1, anchors[strings.ToLower(name)], "anchors for %s in %s", name, page)
		}
	}
}

func TestReference_HasEveryFlagAndKey(t *testing.T) {
	quoted := submatches("`(?:5spot.finos.org/)?([a-z-]+)`", read(t, "reference/flags.md"))
	const flag = `(?:[fF]lags|Flags\(\))\.\w+VarP?\(&[\w.]+, "([\w-]+)"`
	for _, pattern := range []string{"../controller/manager/*.go", "../agent/cli/*.go"} {
		var flags []string
		for _, path := range sources(t, pattern) {
			flags = append(flags, submatches(flag, read(t, path))...)
		}
		require.NotEmpty(t, flags, pattern)
		for _, name := range flags {
			assert.Contains(t, quoted, "--"+name, "flags.md lacks a flag")
		}
	}
	keys := submatches(`(?m)^5spot\.finos\.org/([a-z-]+)$`, strings.Join(constants(t, "../api/*/*.go", ""), "\n"))
	require.NotEmpty(t, keys)
	for _, key := range keys {
		assert.Contains(t, quoted, key, "flags.md lacks an annotation, label or taint")
	}
}

func TestExamples_UseOneAPIVersion(t *testing.T) {
	for _, path := range append(pages(t), sources(t, "../deploy/samples/*.yaml")...) {
		for _, version := range submatches(`apiVersion: 5spot\.finos\.org/(\w+)`, readWhole(t, path)) {
			assert.Equal(t, "v1beta1", version, path)
		}
	}
}

func TestMakeTargets_Exist(t *testing.T) {
	targets := submatches(`(?m)^([a-z-]+):`, readWhole(t, "../Makefile"))
	for _, page := range pages(t) {
		commands := regexp.MustCompile("(?s)```sh\n.*?```|`make [^`]*`").FindAllString(readWhole(t, page), -1)
		for _, target := range submatches("(?m)^`?make ([a-z][a-z-]*)", strings.Join(commands, "\n")) {
			assert.Contains(t, targets, target, page)
		}
	}
}

// sources returns the files that match the patterns, without tests.
func sources(t *testing.T, patterns ...string) (paths []string) {
	t.Helper()
	for _, pattern := range patterns {
		matches, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, matches, pattern)
		paths = append(paths, matches...)
	}
	return slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") })
}

// constants returns the values of the string constants whose names have the prefix, in the Go files
// that match the pattern.
func constants(t *testing.T, pattern, prefix string) []string {
	t.Helper()
	var values []string
	collect := func(node ast.Node) bool {
		spec, ok := node.(*ast.ValueSpec)
		if !ok || !strings.HasPrefix(spec.Names[0].Name, prefix) {
			return true
		}
		for _, value := range spec.Values {
			if literal, ok := value.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, err := strconv.Unquote(literal.Value)
				require.NoError(t, err)
				values = append(values, text)
			}
		}
		return true
	}
	for _, path := range sources(t, pattern) {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		require.NoError(t, err)
		ast.Inspect(file, collect)
	}
	require.NotEmpty(t, values, pattern)
	return values
}

func alerts(t *testing.T) []string {
	t.Helper()
	rules, err := os.ReadFile("../deploy/monitoring/rules.yaml")
	require.NoError(t, err)
	names := submatches(`(?m)^ *- alert: (\w+)$`, string(rules))
	require.NotEmpty(t, names)
	require.Equal(t, strings.Fields(strings.ToLower(strings.Join(names, " "))), submatches(`runbook_url: docs/on-call.md#(\w+)`, string(rules)))
	return names
}

// anchors counts the anchors of a page: those of its headings, as GitHub derives them, and those in
// HTML.
func anchors(t *testing.T, page string) map[string]int {
	t.Helper()
	text := read(t, page)
	found := map[string]int{}
	for _, heading := range submatches(`(?m)^#+ (.+)$`, text) {
		slug := regexp.MustCompile(`[^\p{L}\p{N}_ -]`).ReplaceAllString(strings.ToLower(heading), "")
		found[strings.ReplaceAll(slug, " ", "-")]++
	}
	for _, id := range submatches(`<a id="([^"]+)">`, text) {
		found[id]++
	}
	return found
}

// read returns a page without its code blocks, whose comments look like headings.
func read(t *testing.T, page string) string {
	t.Helper()
	return regexp.MustCompile("(?ms)^ *```.*?^ *```$").ReplaceAllString(readWhole(t, page), "")
}

func readWhole(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func submatches(expression, text string) []string {
	var found []string
	for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
