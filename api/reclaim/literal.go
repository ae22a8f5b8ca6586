package reclaim

import (
	"cmp"
	"errors"
	"regexp"
	"strings"
)

// Syntax in an entry that is not a path.
var (
	// patternSyntax matches globs and regular expressions. Brackets only count in a single word,
	// because servers have titles such as "gunicorn: worker [shop]".
	patternSyntax = regexp.MustCompile(`[*?|]|\.\+|^\^|\$$|^\S*[][{}]\S*$`)
	// listSyntax matches an item of a YAML list, and lists that are separated by spaces.
	listSyntax = regexp.MustCompile(`^- |^\[[^:]*\s[^:]*\]$|\scomm:`)
	// options matches from the first option or value on. Separators are ordinary there, as in
	// "--features=a,b".
	options = regexp.MustCompile(`((^| )-\S|=).*`)
	// optionAfterName matches the option in "java -jar", but not the dash in "Cut - Studio".
	optionAfterName = regexp.MustCompile(` -\S`)
)

// Syntax in an entry with a path. Directories can have brackets and commas in their names.
var (
	pathPatternSyntax = regexp.MustCompile(`[*?|]|\.\+|^\^|\$$|\{[^{}]*,[^{}]*\}`)
	pathListSyntax    = regexp.MustCompile(`^- |[,;] +/|[\s,;]comm:`)
	// homeSyntax matches what a shell replaces with a home directory before the program starts.
	homeSyntax = regexp.MustCompile(`(^| )(~[\w.-]*|"?\$\{?HOME\}?"?)/|/\$\{?USER\}?/`)
	// unexpanded matches the parts of real arguments that look like patterns: the wildcard of a Java
	// class path, the value of an option, a URL, and the prefix of a long Windows path.
	unexpanded = regexp.MustCompile(`[/\\:;]\*($|[:; "'])|=\S*|://\S*|\\\\\?\\`)
)

// operatorSyntax matches the prefixes with which other tools ask for an exact or a negated match. "=" is
// not among them, because it can be part of an option.
var operatorSyntax = regexp.MustCompile(`(?i)^!|^comm[= ]|^(cmd|command|exact|exe|name|proc|process):`)

// checkLiteral returns an error if an entry of spec.killIfCommands relies on syntax that entries do not
// have. They are matched literally, so it would miss the owner's program.
func checkLiteral(entry string) error {
	name, _ := splitEntry(entry)
	text := cmp.Or(name, Bare(entry))
	_, nameOnly := NameOnly(entry)
	var fault string
	switch {
	case isList(text):
		fault = "is a list, but is matched as one name; write each program as a separate entry"
	case isPattern(text):
		fault = "is a pattern, but is matched literally; write each program as a separate entry, as comm:NAME or as a fixed part of its arguments"
	case homeSyntax.MatchString(text):
		fault = "is matched literally, without expanding the home directory; give the rest of the path, or comm:NAME"
	case operatorSyntax.MatchString(text):
		fault = doubtForeign
	case nameOnly && optionAfterName.MatchString(text):
		fault = doubtArguments
	default:
		return nil
	}
	return errors.New(about(entry, fault))
}

// hasPath reports whether a text has a path, also that of a Windows program under Wine.
func hasPath(text string) bool { return strings.Contains(text, "/") || strings.Contains(text, `:\`) }

func isList(text string) bool {
	if hasPath(text) {
		return pathListSyntax.MatchString(text)
	}
	return listSyntax.MatchString(text) || strings.ContainsAny(options.ReplaceAllString(text, ""), ",;")
}

func isPattern(text string) bool {
	if hasPath(text) {
		return pathPatternSyntax.MatchString(unexpanded.ReplaceAllString(text, " "))
	}
	return patternSyntax.MatchString(text)
}
