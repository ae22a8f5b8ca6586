package docs

import (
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

// Flux removes the fields of kubectl's own field managers. An owner's opt-out would last until the
// next synchronization.
func TestCommands_SurviveFlux(t *testing.T) {
	var files []string
	for _, pattern := range []string{"*.md", "*/*.md", "../*.md", "../controller/*/*.go", "../tools/kubectl-fivespot/*.go", "../tools/kubectl-fivespot/*/*.go"} {
		found, err := filepath.Glob(pattern)
		require.NoError(t, err)
		files = append(files, slices.DeleteFunc(found, func(file string) bool { return strings.HasSuffix(file, "_test.go") })...)
	}
	write := regexp.MustCompile(`kubectl .*\b(patch|annotate|label|edit|set env) .*\b(sm|scheduledmachine|deployment|cluster|secret)\b.*`)
	commands := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, command := range write.FindAllString(strings.ReplaceAll(string(text), "\\\n", ""), -1) {
			commands++
			assert.Contains(t, command, "--field-manager=5spot", file)
		}
	}
	require.Greater(t, commands, 10)
}

// Argo CD resets an owner's setting unless its path is listed. A rule by field manager is no
// substitute, and also hides changes in Git.
func TestArgoCD_IgnoresTheRuntimeFields(t *testing.T) {
	text, err := os.ReadFile("guides/gitops.md")
	require.NoError(t, err)
	var ignored []map[string]any
	for _, block := range submatches("(?s)```yaml\n(.*?)```", string(text)) {
		for document := range strings.SplitSeq(block, "\n---\n") {
			var application struct {
				Spec struct {
					IgnoreDifferences []map[string]any
					SyncPolicy        struct{ SyncOptions []string }
				}
			}
			require.NoError(t, yaml.Unmarshal([]byte(document), &application))
			if slices.Contains(application.Spec.SyncPolicy.SyncOptions, "RespectIgnoreDifferences=true") {
				ignored = append(ignored, application.Spec.IgnoreDifferences...)
			}
		}
	}
	require.Equal(t, []map[string]any{{"group": "5spot.finos.org", "kind": "ScheduledMachine", "jsonPointers": []any{
		"/spec/enabled", "/spec/killSwitch", "/spec/schedule/enabled", "/spec/schedule/except", "/spec/schedule/openUntil",
	}}}, ignored)
}
