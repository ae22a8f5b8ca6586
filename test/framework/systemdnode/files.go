package systemdnode

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// packageDir returns the directory of start.sh.
func packageDir() string {
	return filepath.Join(controlplane.Root(), "test", "framework", "systemdnode")
}

// Files returns the state of every file below these directories of the node: its mode, and its hash
// or link target.
func (n *Node) Files(dirs ...string) map[string]string {
	n.t.Helper()
	found := map[string]string{}
	for _, dir := range dirs {
		require.NoError(n.t, describeTree(found, n.Root(), dir))
	}
	return found
}

// describeTree adds the state of every file below dir, a directory within root. It omits files that
// are deleted meanwhile, because tests call it while an uninstallation is running.
func describeTree(found map[string]string, root, dir string) error {
	return filepath.WalkDir(filepath.Join(root, dir), func(path string, entry fs.DirEntry, err error) error {
		var state string
		if err == nil {
			state, err = describe(path, entry)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		found[strings.TrimPrefix(path, filepath.Clean(root))] = state
		return err
	})
}

func describe(path string, entry fs.DirEntry) (string, error) {
	info, err := entry.Info()
	if err != nil {
		return "", err
	}
	switch {
	case info.Mode().IsRegular():
		content, err := os.ReadFile(path)
		return fmt.Sprintf("%s %x", info.Mode(), sha256.Sum256(content)), err
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(path)
		return "-> " + target, err
	}
	return info.Mode().String(), nil
}
