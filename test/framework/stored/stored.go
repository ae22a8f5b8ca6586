// Package stored gives tests the data that earlier releases have stored. See
// testdata/stored/README.md.
package stored

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Names returns the paths of all fixtures below Directory. They are listed in a file, so that a
// missing fixture fails its test.
func Names(t *testing.T) []string {
	t.Helper()
	return strings.Fields(string(Read(t, "index.txt")))
}

// Read returns a fixture, for example "1.1.0/crd.yaml".
func Read(t *testing.T, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(Directory(t), name))
	require.NoError(t, err)
	return data
}

// Each runs a subtest for each fixture whose path matches a pattern of path.Match.
func Each(t *testing.T, pattern string, test func(t *testing.T, name string)) {
	t.Helper()
	found := false
	for _, name := range Names(t) {
		matches, err := path.Match(pattern, name)
		require.NoError(t, err)
		if matches {
			found = true
			t.Run(name, func(t *testing.T) { test(t, name) })
		}
	}
	require.True(t, found, "no fixture matches %s", pattern)
}

// Before2 reports whether a fixture is that of a release before 2.0.0.
func Before2(name string) bool { return strings.HasPrefix(name, "1.") }

// Directory returns the path of testdata/stored. It does not use controlplane.Root, whose package
// would add Kubernetes' libraries to the tests of the agent and of the host scripts.
func Directory(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	require.NoError(t, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	return filepath.Join(dir, "testdata", "stored")
}
