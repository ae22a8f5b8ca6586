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
	"sigs.k8s.io/yaml"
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

// Deleting a CRD deletes its objects, and with them the owners' opt-outs and holds.
func TestCRDs_AreNeverPruned(t *testing.T) {
	files, err := filepath.Glob("*/*.yaml")
	require.NoError(t, err)
	crds := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		var object struct {
			Kind     string
			Metadata struct{ Annotations map[string]string }
		}
		require.NoError(t, yaml.Unmarshal(text, &object), file)
		if object.Kind == "CustomResourceDefinition" {
			crds++
			assert.Equal(t, "disabled", object.Metadata.Annotations["kustomize.toolkit.fluxcd.io/prune"], file)
			assert.Equal(t, "Prune=false,Delete=false", object.Metadata.Annotations["argocd.argoproj.io/sync-options"], file)
		}
	}
	require.NotZero(t, crds)
}
