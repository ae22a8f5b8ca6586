// Package released provides the sources of the released versions to tests.
package released

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Commits returns the commits of the versions 1.0.0 to 1.7.17, oldest first.
func Commits() []string {
	return []string{
		"1a674e5", "e7c6a12", "73200f6", "6916d6b", "75e50ae", "48f326d", "9440dd5", "7818451",
		"a05046b", "6708d41", "516fc46", "5167927", "7a01c69", "f72aa70", "bf91946", "4307a1f",
		"ed05694", "7b34c9d", "5dd0d35", "4e669f6", "78d00d2", "c3cda75", "1186124", "49afad3",
		"0cc283b",
	}
}

// UpgradeOrigins returns the commits from which upgrades are tested, oldest first: the first release,
// each release that introduced a stored format, and the newest. Each takes about a minute to test.
func UpgradeOrigins() []string {
	withNewFormat := []string{
		"e7c6a12", // ScheduledMachine v1alpha1, annotations, ConfigMaps, reclaim.toml, the installer's record
		"73200f6", // ScheduledMachine v1beta1, schedule objects, a lent host's record and commands
		"6916d6b", // status.wake, status.replacement, the host's record and units with isolation
		"75e50ae", // refusals in status.wake, the guard's second pipe
		"48f326d", // agent-seen, the pasted network script
		"9440dd5", // hostNetworking, comm: entries, AwaitingProgress, the refusals 103 to 118
		"7818451", // HostUnfit
		"516fc46", // join-spec on provider objects
		"5167927", // drainedAt without volumes
	}
	all := Commits()
	return slices.Compact(slices.Concat(all[:1], withNewFormat, all[len(all)-1:]))
}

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
	// Before 1.7.5, .gitattributes did not keep git from giving the scripts CRLF.
	archive := current.Command(t, "git", "-c", "core.autocrlf=false", "-c", "core.eol=lf", "archive", "--output="+tree.Path("source.tar"), commit)
	if out, err := archive.CombinedOutput(); err != nil {
		stop := t.Skipf
		if os.Getenv("CI") != "" {
			stop = t.Fatalf
		}
		t.Logf("git archive: %v: %s", err, bytes.TrimSpace(out))
		stop("needs the git history (commit %s), which a source archive or shallow clone lacks", commit)
	}
	tree.Run(t, "tar", "--extract", "--file=source.tar")
	edit := []string{"mod", "edit"}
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
