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

// fluxVariables returns the expressions in YAML documents that Flux would substitute. With
// postBuild, Flux replaces ${name} by nothing. It stops the Kustomization in strict mode, or if it
// cannot parse an expression. It leaves $name alone.
func fluxVariables(documents string) (found []string) {
	variable := regexp.MustCompile(`\$\{[^}]*\}`)
	for document := range strings.SplitSeq(documents, "\n---\n") {
		if !strings.Contains(document, "kustomize.toolkit.fluxcd.io/substitute: disabled") {
			found = append(found, variable.FindAllString(document, -1)...)
		}
	}
	return found
}

func TestManifests_SurviveTheSubstitutionOfFlux(t *testing.T) {
	files := 0
	require.NoError(t, filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !slices.Contains([]string{".yaml", ".json", ".sh"}, filepath.Ext(path)) {
			return err
		}
		files++
		text, err := os.ReadFile(path)
		assert.Empty(t, fluxVariables(string(text)), path)
		return err
	}))
	require.NotZero(t, files)
}

// Users copy the examples of the README and the manual into their repositories.
func TestExamples_SurviveTheSubstitutionOfFlux(t *testing.T) {
	block, examples := regexp.MustCompile("(?s)```ya?ml.*?```"), 0
	for _, pattern := range []string{"../*.md", "../docs/*.md", "../docs/*/*.md"} {
		pages, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, pages, pattern)
		for _, page := range pages {
			text, err := os.ReadFile(page)
			require.NoError(t, err)
			for _, example := range block.FindAllString(string(text), -1) {
				examples++
				assert.Empty(t, fluxVariables(example), page)
			}
		}
	}
	require.NotZero(t, examples)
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
