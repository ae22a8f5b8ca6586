package deploy

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// With postBuild, Flux replaces ${name} by nothing, or stops the Kustomization in strict mode. It
// leaves $name alone.
func TestManifests_SurviveTheSubstitutionOfFlux(t *testing.T) {
	variable, files := regexp.MustCompile(`\$\{[^}]*\}`), 0
	require.NoError(t, filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".yaml", ".json", ".sh"}, filepath.Ext(path)) {
			return err
		}
		files++
		text, err := os.ReadFile(path)
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			if !strings.Contains(document, "kustomize.toolkit.fluxcd.io/substitute: disabled") {
				assert.Empty(t, variable.FindAllString(document, -1), path)
			}
		}
		return err
	}))
	require.NotZero(t, files)
}
