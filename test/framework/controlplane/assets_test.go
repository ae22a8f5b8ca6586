package controlplane

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuild_CreatesTheDirectory(t *testing.T) {
	program := filepath.Join(t.TempDir(), "bin", "idler")
	require.NoError(t, Build(t.Context(), program, "./bats/idler"))
	require.FileExists(t, program)
}
