// Package source gives tests the working tree and the sources of the previous release.
package source

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// PreviousRelease is the commit from which the upgrade is tested: 2.0.5.
const PreviousRelease = "7ba82c95"

// Tree is a directory with the sources of one version.
type Tree string

// Current returns the working tree.
func Current(t *testing.T) Tree {
	t.Helper()
	return Tree(filepath.Dir(Tree(".").Run(t, "go", "env", "GOMOD")))
}

// Checkout returns the sources of a commit, with the dependencies of the working tree, so that only
// its own packages have to be compiled. Without the commit, it skips the test, or fails it in CI.
func Checkout(t *testing.T, commit string) Tree {
	t.Helper()
	current, tree := Current(t), Tree(t.TempDir())
	archive := current.Command(t, "git", "archive", "--output="+tree.Path("source.tar"), commit)
	if out, err := archive.CombinedOutput(); err != nil {
		stop := t.Skipf
		if os.Getenv("CI") != "" {
			stop = t.Fatalf
		}
		t.Logf("git archive: %v: %s", err, bytes.TrimSpace(out))
		stop("needs the git history (commit %s), which a source archive or shallow clone lacks", commit)
	}
	tree.Run(t, "tar", "--extract", "--file=source.tar")
	edit := []string{"mod", "edit", "-go=" + current.Run(t, "go", "list", "-m", "-f={{.GoVersion}}")}
	for _, m := range regexp.MustCompile(`(?m)^\t(\S+) (v\S+)`).FindAllStringSubmatch(current.Read(t, "go.mod"), -1) {
		edit = append(edit, "-require="+m[1]+"@"+m[2])
	}
	tree.Run(t, "go", edit...)
	require.NoError(t, os.WriteFile(tree.Path("go.sum"), []byte(tree.Read(t, "go.sum")+current.Read(t, "go.sum")), 0o644))
	return tree
}

// Path returns the absolute path of a file.
func (tree Tree) Path(file string) string { return filepath.Join(string(tree), file) }

// Read returns the content of a file.
func (tree Tree) Read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(tree.Path(file))
	require.NoError(t, err)
	return string(text)
}

// Command returns a command that runs in the tree.
func (tree Tree) Command(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = string(tree)
	return cmd
}

// Run returns the standard output of a command that has to succeed.
func (tree Tree) Run(t *testing.T, program string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := tree.Command(t, program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(t, err, "%s: %s", cmd, &stderr)
	return string(bytes.TrimSpace(out))
}

// Build compiles the main package in a directory, and returns the path of the program.
func (tree Tree) Build(t *testing.T, directory string) string {
	t.Helper()
	dir := t.TempDir()
	// Unlike go build, go run keeps the linked program in the build cache.
	tree.Run(t, "go", "run", "-buildvcs=false", "-ldflags=-s -w", "-exec=cp -t '"+dir+"'", "./"+directory)
	return filepath.Join(dir, filepath.Base(directory))
}
