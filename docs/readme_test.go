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
	opening, _, _ := strings.Cut(readWhole(t, "../README.md"), "\n## ")
	for _, name := range []string{"make demo", "make test", "reclaim-on-match.sh", "bats", "5spot-reclaim-agent", "Deployment"} {
		assert.Contains(t, opening, name)
	}
}
