package hostscripts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Each reconcile of a refusing host calls Hash.
func TestHash_IsComputedOnce(t *testing.T) {
	require.Equal(t, computeHash(), Hash())
	require.Zero(t, testing.AllocsPerRun(100, func() { Hash() }))
}
