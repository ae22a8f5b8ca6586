package reclaim

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDoubt_WarnsOfListSyntaxAndKeepsTheEntry(t *testing.T) {
	for _, entry := range []string{"[idea", "steam]", "a|b", "comm:a|b", "/opt/a|/opt/b", "[Ss]team", "/opt/{a,b}/", "(idea", "- idea"} {
		require.Contains(t, Doubt(entry), "looks like a list", entry)
		config := ConfigFor([]string{entry})
		require.Contains(t, config.Entries(), strings.TrimPrefix(entry, NamePrefix))

		text, err := config.Encode()
		require.NoError(t, err)
		loaded, warnings, err := Load("reclaim.toml", text, nil)
		require.NoError(t, err)
		require.Equal(t, config.Entries(), loaded.Entries())
		require.Len(t, warnings, len(config.Entries()), entry)
	}
	for _, entry := range []string{`\Program Files (x86)\`, "g++", "-jar app.jar"} {
		require.Empty(t, Doubt(entry))
	}
}
