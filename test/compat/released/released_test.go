package released

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckout_IgnoresAutoCRLF(t *testing.T) {
	t.Setenv("GIT_CONFIG_COUNT", "1")
	t.Setenv("GIT_CONFIG_KEY_0", "core.autocrlf")
	t.Setenv("GIT_CONFIG_VALUE_0", "true")
	firstLine, _, _ := strings.Cut(Checkout(t, Commits()[0]).Read(t, "tools/reclaim-on-match.sh"), "\n")
	require.Equal(t, "#!/usr/bin/env bash", firstLine)
}
