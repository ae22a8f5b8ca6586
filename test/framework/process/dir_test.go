package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDir_EndsWithItsProcess(t *testing.T) {
	program := startAndKill(t, func() string {
		dir, err := NewDir("dir-test-")
		require.NoError(t, err)
		t.Cleanup(func() { _ = dir.Remove() }) // keeps the pipe from the garbage collector
		program := dir.Join("sleep")
		require.NoError(t, os.Symlink("/bin/sleep", program))
		require.NoError(t, exec.Command(program, "600").Start())
		return program
	})
	require.Eventually(t, func() bool { _, err := os.Stat(filepath.Dir(program)); return os.IsNotExist(err) },
		time.Minute, 10*time.Millisecond, "the directory still exists")
}

func TestDir_RemoveLeavesNothing(t *testing.T) {
	dir, err := NewDir("dir-test-")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(dir.Join("file"), nil, 0o600))
	require.NoError(t, dir.Remove())
	require.NoDirExists(t, dir.Join())
}
