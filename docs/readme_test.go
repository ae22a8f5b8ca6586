package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// `make readme` writes both the demo's output and the picture.
func TestReadme_ShowsOneRunOfTheDemo(t *testing.T) {
	shown := submatches(`(?m)^  Node gone +(\d+) ms`, readWhole(t, "../README.md"))
	require.Len(t, shown, 1)
	assert.Equal(t, shown, submatches(`>Node gone<.*>(\d+) ms<`, read(t, "timeline.svg")))
}

func TestReadme_NamesEachPart(t *testing.T) {
	readme := readWhole(t, "../README.md")
	opening, _, _ := strings.Cut(readme, "\n## ")
	assert.Contains(t, opening, "make demo")
	assert.Contains(t, opening, "make test")
	parts := submatches(`(?s)\n## The four parts\n(.*?)\n## `, readme)
	require.Len(t, parts, 1)
	for _, name := range []string{"reclaim-on-match.sh", "bats", "5spot-reclaim-agent", "Deployment"} {
		assert.Contains(t, parts[0], name)
	}
}
