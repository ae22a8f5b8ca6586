package docs

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// shellBlocks returns the code blocks of a page that a reader pastes into a shell.
func shellBlocks(page string) []string {
	return submatches("(?ms)^ *```(?:sh|bash|zsh|shell)\n(.*?)^ *```$", page)
}

// hasComment reports whether a word outside quotes begins with "#".
func hasComment(commands string) bool {
	escapedOrQuoted := regexp.MustCompile(`(?s)\\.|'[^']*'|"(\\.|[^"\\])*"`)
	bare := escapedOrQuoted.ReplaceAllString(strings.ReplaceAll(commands, "\\\n", ""), "_")
	return regexp.MustCompile(`(^|[\s;&|(])#`).MatchString(bare)
}

// An interactive zsh, the default shell of macOS, passes the words of a comment on as arguments.
func TestShellBlocks_HaveNoComments(t *testing.T) {
	blocks := 0
	for _, page := range pages(t) {
		for _, block := range shellBlocks(readWhole(t, page)) {
			blocks++
			assert.False(t, hasComment(block), "%s: move the comment into the prose:\n%s", page, block)
		}
	}
	require.Greater(t, blocks, 80)
}

func TestShellBlocks_IncludeThoseInLists(t *testing.T) {
	page := "1. Run:\n\n   ```sh\n   make\n   ```\n\n```yaml\na: b # c\n```\n\n```bash\nls\n```\n"
	require.Equal(t, []string{"   make\n", "ls\n"}, shellBlocks(page))
}

func TestHasComment_IgnoresOtherUsesOfTheSign(t *testing.T) {
	for commands, want := range map[string]bool{
		"# first\nmake":                true,
		"make\n  # later":              true,
		"make demo  # the owner's":     true,
		"make;# no space":              true,
		"echo 'a' # b 'c'":             true,
		`echo "it's" # b's`:            true,
		"make \\\n# continued":         true,
		`[ $# = 3 ] && echo ${way#*:}`: false,
		"echo 'a\n# b'":                false,
		`echo "a \" # b" \# page#part`: false,
	} {
		assert.Equal(t, want, hasComment(commands), commands)
	}
}
