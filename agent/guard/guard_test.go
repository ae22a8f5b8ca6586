package guard

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func withDirectoryOf(t *testing.T, path string) Guard {
	g := Guard{Root: t.TempDir()}
	require.NoError(t, os.MkdirAll(filepath.Dir(g.Root+path), 0o700))
	return g
}

func TestSignal_FailsAtOnceWithAnEarlierGuard(t *testing.T) {
	g := withDirectoryOf(t, pipePath)
	require.ErrorIs(t, g.Signal(t.Context(), "manual: lunch"), ErrNoGuard)
	require.NoFileExists(t, g.Root+pipePath)
}

func TestSignal_WaitsForAGuardThatRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := withDirectoryOf(t, pipePath)
		require.NoError(t, syscall.Mkfifo(g.Root+pipePath, 0o600))
		require.ErrorContains(t, g.Signal(t.Context(), "nobody reads"), "signalling 5spot-guard.service")

		result := make(chan error)
		go func() { result <- g.Signal(t.Context(), "manual: two\nlines") }()
		synctest.Sleep(30*time.Second + time.Millisecond)
		pipe, err := os.OpenFile(g.Root+pipePath, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		require.NoError(t, err)
		defer pipe.Close()
		require.NoError(t, <-result)
		text, err := io.ReadAll(pipe)
		require.NoError(t, err)
		require.Equal(t, "manual: two?lines\n", string(text))
	})
}

// The guard of 1.3.0 would also stop k0s before clean-up commands of the user.
func TestNodeDeleted_ReachesOnlyAGuardWithItsPipe(t *testing.T) {
	g := withDirectoryOf(t, pipePath)
	listen := func(path string) (read func() string) {
		require.NoError(t, syscall.Mkfifo(g.Root+path, 0o600))
		pipe, err := os.OpenFile(g.Root+path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		require.NoError(t, err)
		t.Cleanup(func() { pipe.Close() })
		return func() string {
			text, err := io.ReadAll(pipe)
			require.NoError(t, err)
			return string(text)
		}
	}
	requests := listen(pipePath)
	require.ErrorIs(t, g.NodeDeleted("uid-1"), ErrNoGuard)
	require.False(t, g.TakesDeletions())
	deletions := listen(deletedPath)
	require.True(t, g.TakesDeletions())
	require.NoError(t, g.NodeDeleted("uid-2"))
	require.Equal(t, "uid-2\n", deletions())
	require.Empty(t, requests())
}

func TestVeto_IsStoredUntilItIsLifted(t *testing.T) {
	g := withDirectoryOf(t, vetoPath)
	for _, veto := range []bool{false, true, true, false} {
		require.NoError(t, g.SetVeto(veto))
		require.Equal(t, veto, g.Vetoed())
	}
	require.NoError(t, Guard{Root: t.TempDir()}.SetVeto(true), "without a RuntimeDirectory")
}

func TestLent_FollowsTheRecord(t *testing.T) {
	g := withDirectoryOf(t, nodePath)
	require.False(t, g.Lent())
	require.NoError(t, os.WriteFile(g.Root+nodePath, []byte("uid-1\n"), 0o600))
	require.True(t, g.Lent())
	require.NoError(t, os.WriteFile(g.Root+leavingPath, nil, 0o600))
	require.False(t, g.Lent())
}
