// Package docs tests that the documentation explains every name that users see, and that its links
// work.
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

	"github.com/stretchr/testify/require"
)

// Users search for the name that kubectl or Alertmanager shows, and other pages link to it.
func TestNames_HaveOneAnchor(t *testing.T) {
	for page, names := range map[string][]string{
		"on-call.md": slices.Concat(alerts(t),
			constants(t, "../api/v1alpha1/reasons.go", "Reason"),
			constants(t, "../api/v1alpha1/status_types.go", "Condition"),
			constants(t, "../controller/emergency/refuse.go", ""),
			constants(t, "../api/v1alpha1/recovery.go", "Reason"),
			constants(t, "../api/v1alpha1/recovery.go", "Condition")),
		"installer.md": constants(t, "../agent/installer/refusal.go", "Reason"),
	} {
		anchors := anchors(t, page)
		for _, name := range names {
			require.Equal(t, 1, anchors[strings.ToLower(name)], "anchors for %s in %s", name, page)
		}
	}
}

// constants returns the values of the string constants of a Go file whose names have the prefix.
func constants(t *testing.T, path, prefix string) []string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	require.NoError(t, err)
	var values []string
	ast.Inspect(file, func(node ast.Node) bool {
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
	})
	require.NotEmpty(t, values, path)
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

func TestLinks_Resolve(t *testing.T) {
	pages, err := filepath.Glob("*.md")
	require.NoError(t, err)
	more, err := filepath.Glob("../*.md")
	require.NoError(t, err)
	links := 0
	for _, page := range append(pages, more...) {
		for _, link := range submatches(`\]\(([^) ]+)\)`, read(t, page)) {
			if strings.Contains(link, "://") {
				continue
			}
			links++
			file, anchor, _ := strings.Cut(link, "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
				require.FileExists(t, target, "%s links to %s", page, link)
			}
			if anchor != "" {
				require.Contains(t, anchors(t, target), anchor, "%s links to %s", page, link)
			}
		}
	}
	require.NotZero(t, links)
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
	text, err := os.ReadFile(page)
	require.NoError(t, err)
	return regexp.MustCompile("(?ms)^ *```.*?^ *```$").ReplaceAllString(string(text), "")
}

func submatches(expression, text string) []string {
	var found []string
	for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
