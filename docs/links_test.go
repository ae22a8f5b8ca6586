package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLinks_Resolve(t *testing.T) {
	count, known := 0, anchorCache{}
	for _, page := range pages(t) {
		for _, target := range links(t, page) {
			count++
			known.check(t, page, target)
		}
	}
	require.NotZero(t, count)
}

// Every page is then two clicks from the README.
func TestIndex_ListsEveryPage(t *testing.T) {
	require.Contains(t, links(t, "../README.md"), "../docs/README.md")
	listed := append(links(t, "README.md"), "README.md")
	for _, page := range sources(t, "*.md", "*/*.md") {
		assert.Contains(t, listed, page)
	}
}

// Messages, alerts and manifests send users to pages of the manual, and to other files.
func TestPrintedPaths_Resolve(t *testing.T) {
	const printedPath = `(?:^|[^/\w]|\\n)((?:docs/[\w/-]+|SECURITY|CONTRIBUTING|CHANGELOG)\.md(?:#[\w-]+)?)`
	const otherFile = `(?:^|[^/\w.$}-])((?:deploy|hack|tools)/[\w./-]*\w)`
	count, known := 0, anchorCache{}
	check := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text := readWhole(t, path)
		for _, target := range append(submatches(printedPath, text), submatches(otherFile, text)...) {
			count++
			known.check(t, path, filepath.Join("..", target))
		}
		return nil
	}
	for root := range strings.FieldsSeq("Makefile agent api cmd controller demo deploy hack internal systemd test tools") {
		require.NoError(t, filepath.WalkDir(filepath.Join("..", root), check))
	}
	require.NotZero(t, count)
}

// pages returns the Markdown files of the repository.
func pages(t *testing.T) []string {
	t.Helper()
	besideCode, err := filepath.Glob("../controller/*/*.md")
	require.NoError(t, err)
	return append(besideCode, sources(t, "*.md", "*/*.md", "../*.md", "../testdata/*.md", "../testdata/*/*.md")...)
}

// links returns the targets of a page's links within the repository, relative to this directory.
func links(t *testing.T, page string) (targets []string) {
	t.Helper()
	for _, link := range submatches(`\]\(([^) ]+)\)`, read(t, page)) {
		switch {
		case strings.HasPrefix(link, "#"):
			targets = append(targets, page+link)
		case !strings.Contains(link, "://"):
			targets = append(targets, filepath.Join(filepath.Dir(page), link))
		}
	}
	return targets
}

// anchorCache holds the anchors of the pages that were read, by path.
type anchorCache map[string]map[string]int

// check fails the test unless the file of a target exists, and its anchor if it has one.
func (c anchorCache) check(t *testing.T, source, target string) {
	t.Helper()
	file, anchor, _ := strings.Cut(target, "#")
	if _, err := os.Stat(file); err != nil {
		t.Errorf("%s refers to %s: no such file", source, target)
		return
	}
	if anchor == "" {
		return
	}
	if c[file] == nil {
		c[file] = anchors(t, file)
	}
	if c[file][anchor] == 0 {
		t.Errorf("%s refers to %s: no such anchor", source, target)
	}
}
