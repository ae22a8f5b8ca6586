package reclaimer

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestKeepCommand_WorksWithAndWithoutTheDirectory(t *testing.T) {
	root := t.TempDir()
	for range 2 {
		command := exec.Command("sh", "-c", strings.NewReplacer("sudo ", "", " /", " ./").Replace(KeepCommand))
		command.Dir = root
		out, err := command.CombinedOutput()
		require.NoError(t, err, string(out))
		require.FileExists(t, filepath.Join(root, reclaim.KeepPath))
	}
}
