package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestExamples_ListProgramsWithoutWarnings(t *testing.T) {
	checked := 0
	for _, path := range sources(t, "../README.md", "*/*.md", "../deploy/samples/*.yaml") {
		text := readWhole(t, path)
		entries := strings.Split(strings.Join(submatches(`(?m)^(?:kubectl .*| *) --programs ([\w:,./-]+)`, text), ","), ",")
		for _, list := range submatches(`(?m)^ +killIfCommands:(.*\n(?: +- .*\n)*)`, text) {
			var listed []string
			require.NoError(t, yaml.Unmarshal([]byte(list), &listed), path)
			entries = append(entries, listed...)
			checked++
		}
		assert.Empty(t, reclaim.ConfigFor(entries).BroadSubstrings(), path)
		for _, entry := range entries {
			assert.Empty(t, reclaim.Doubt(entry), path)
		}
	}
	require.Greater(t, checked, 5)
}
