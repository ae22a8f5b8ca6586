package reclaim

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDoubt_WarnsOfListSyntaxAndKeepsTheEntry(t *testing.T) {
	for _, entry := range []string{"[idea", "steam]", "a|b", "comm:a|b", "/opt/a|/opt/b", "[Ss]team", "/opt/{a,b}/", "(idea", "- idea",
		"/usr/bin/idea, code", "/usr/bin/idea,code", "/opt/[Ii]dea/", "--dir=/opt/*"} {
		require.Regexp(t, "a list|a pattern", Doubt(entry), entry)
		config := ConfigFor([]string{entry})
		require.Contains(t, config.Entries(), strings.TrimPrefix(entry, NamePrefix))

		text, err := config.Encode()
		require.NoError(t, err)
		loaded, warnings, err := Load("reclaim.toml", text, nil)
		require.NoError(t, err)
		require.Equal(t, config.Entries(), loaded.Entries())
		require.Len(t, warnings, len(config.Entries()), entry)
	}
	for _, entry := range []string{`\Program Files (x86)\`, "g++", "-jar app.jar", "/opt/app/lib/*", "-cp /opt/app/*", "--paths=/a,/b", "--features=a,b", "/Warhammer 40,000/"} {
		require.Empty(t, Doubt(entry))
	}
}

func TestLoad_WarnsOfTheSyntaxThatCheckEntryRefuses(t *testing.T) {
	for _, entry := range []string{"/opt/jetbrains/*", "/usr/bin/idea,/usr/bin/code", "idea,code", "/opt/idea-202?/", "code$", "$HOME/bin/idea", "name:idea"} {
		text, err := ConfigFor([]string{entry}).Encode()
		require.NoError(t, err)
		_, warnings, err := Load("reclaim.toml", text, nil)
		require.NoError(t, err)
		require.NotEmpty(t, warnings, entry)
		refusal := CheckEntry(entry)
		require.Error(t, refusal, entry)
		for _, warning := range warnings {
			require.Contains(t, warning, strings.Replace(refusal.Error(), nameInSpec, nameInFile, 1))
		}
	}
}
