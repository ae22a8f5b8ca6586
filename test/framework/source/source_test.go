package source

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckout_IgnoresSettingsForCRLF(t *testing.T) {
	attributes := filepath.Join(t.TempDir(), "attributes")
	require.NoError(t, os.WriteFile(attributes, []byte("* text=auto\n"), 0o600))
	t.Setenv("GIT_CONFIG_COUNT", "3")
	for i, setting := range [][2]string{{"core.autocrlf", "true"}, {"core.eol", "crlf"}, {"core.attributesFile", attributes}} {
		t.Setenv(fmt.Sprint("GIT_CONFIG_KEY_", i), setting[0])
		t.Setenv(fmt.Sprint("GIT_CONFIG_VALUE_", i), setting[1])
	}
	firstLine, _, _ := strings.Cut(Checkout(t, PreviousRelease).Read(t, "tools/reclaim-on-match.sh"), "\n")
	require.Equal(t, "#!/usr/bin/env bash", firstLine)
}
