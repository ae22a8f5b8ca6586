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
)

// Flux removes the fields of kubectl's own field managers. An owner's opt-out would last until the
// next synchronization.
func TestCommands_SurviveFlux(t *testing.T) {
	var files []string
	for _, pattern := range []string{"*.md", "*/*.md", "../*.md", "../controller/*/*.go"} {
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
