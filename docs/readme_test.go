package docs

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The sentence, the demo's output and the picture show one run. `make readme` writes all three.
func TestReadme_HasOneTiming(t *testing.T) {
	readme, err := os.ReadFile("../README.md")
	require.NoError(t, err)
	quoted := submatches(`\*\*(\d+) ms\*\*`, string(readme))
	require.Len(t, quoted, 1)
	assert.Equal(t, quoted, submatches(`(?m)^  Node gone +(\d+) ms`, string(readme)), "the demo's output")
	assert.Equal(t, quoted, submatches(`>Node gone<.*>(\d+) ms<`, read(t, "timeline.svg")), "the picture")
}
