package reclaim

import (
	"errors"
	"regexp"
	"strings"
)

var (
	// patternSyntax matches globs and regular expressions. Brackets only count in a single word,
	// because servers have titles such as "gunicorn: worker [shop]".
	patternSyntax = regexp.MustCompile(`[*?|]|\.\+|^\^|\$$|^\S*[][{}]\S*$`)
	// listSyntax matches an item of a YAML list, and lists that are separated by spaces.
	listSyntax = regexp.MustCompile(`^- |^\[[^:]*\s[^:]*\]$|\scomm:`)
	// options matches from the first option or value on. Separators are ordinary there, as in
	// "--features=a,b".
	options = regexp.MustCompile(`((^| )-\S|=).*`)
)

// CheckLiteral returns an error if an entry of spec.killIfCommands is a pattern or a list. Entries are
// matched literally, so it would miss the owner's program. An entry with '/' is accepted, because
// arguments such as /opt/app/lib/* occur, and so is the Windows path of a program under Wine.
func CheckLiteral(entry string) error {
	switch name, _ := splitEntry(entry); {
	case strings.Contains(entry, "/"), strings.Contains(entry, `:\`):
	case listSyntax.MatchString(name), strings.ContainsAny(options.ReplaceAllString(name, ""), ",;"):
		return errors.New(about(entry, "is a list, but is matched as one name; write each program as a separate entry"))
	case patternSyntax.MatchString(name):
		return errors.New(about(entry, "is a pattern, but is matched literally; write each program as a separate entry, as comm:NAME or as a fixed part of its arguments"))
	}
	return nil
}
