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
	// separatorBesidePath matches the lists that are ordinary in an option, as in "--paths=/a,/b".
	separatorBesidePath = regexp.MustCompile(`[,;] *~?/|/,|, *[A-Za-z]:\\`)
	// finalStar matches a star that stands for the content of a directory.
	finalStar = regexp.MustCompile(`[/\\]\*$`)
	// classPath matches the signs of a Java class path, whose stars reach the program unexpanded: its
	// option, a directory for jars, or a separator other than the colon of a drive letter.
	classPath = regexp.MustCompile(`(^| )(-cp|-classpath|--class-path) |(^|[/\\ ])(lib|libs|jars|java)[/\\]\*$|(^|[^A-Za-z ]|\S\S)[:;]\S`)
	// homeSyntax matches what a shell replaces with a home directory before the program starts.
	homeSyntax = regexp.MustCompile(`(^| )(~[\w.-]*|"?\$\{?HOME\}?"?)/|/\$\{?USER\}?/`)
	// unexpanded matches the parts of real arguments that look like patterns: the wildcard of a Java
	// class path, the value of an option, a URL, and the prefix of a long Windows path.
	unexpanded = regexp.MustCompile(`[/\\:;]\*($|[:; "'])|=\S*|://\S*|\\\\\?\\`)
)

// operatorSyntax matches the prefixes with which other tools ask for an exact or a negated match. "=" is
// not among them, because it can be part of an option.
var operatorSyntax = regexp.MustCompile(`(?i)^!|^comm[= ]|^(cmd|command|exact|exe|name|proc|process):`)

// How an entry asks for the command name only, in spec.killIfCommands and in reclaim.toml.
const (
	nameInSpec = NamePrefix + "NAME"
	nameInFile = "a name in " + keyCommands
)

// checkLiteral returns an error if an entry of spec.killIfCommands relies on syntax that entries do not
// have. They are matched literally, so it would miss the owner's program.
func checkLiteral(entry string) error {
	name, _ := splitEntry(entry)
	text := cmp.Or(name, Bare(entry))
	fault := syntaxFault(text, nameInSpec)
	if _, nameOnly := NameOnly(entry); nameOnly && optionAfterName.MatchString(text) {
		fault = cmp.Or(fault, doubtArguments)
	}
	if fault == "" {
		return nil
	}
	return errors.New(about(entry, fault))
}

// syntaxFault returns the syntax on which a text relies and the remedy, or an empty string. It is an
// error in spec.killIfCommands, and a warning in reclaim.toml. byName is nameInSpec or nameInFile.
func syntaxFault(text, byName string) string {
	switch {
	case isList(text):
		return "is a list, but is matched as one name; write each program as a separate entry"
	case isPattern(text):
		return "is a pattern, but is matched literally; write each program as a separate entry, as " + byName + " or as a fixed part of its arguments"
	case homeSyntax.MatchString(text):
		return "is matched literally, without expanding the home directory; give the rest of the path, or " + byName
	case operatorSyntax.MatchString(text):
		return doubtOperator + byName
	case isStarredDirectory(text):
		return "is a pattern, but is matched literally; drop the star, because the directory alone matches every path below it"
	}
	return ""
}

// hasPath reports whether a text has a path, also that of a Windows program under Wine.
func hasPath(text string) bool { return strings.Contains(text, "/") || strings.Contains(text, `:\`) }

func isList(text string) bool {
	if hasPath(text) {
		return pathListSyntax.MatchString(text) || separatorBesidePath.MatchString(beforeOptions(text))
	}
	return listSyntax.MatchString(text) || strings.ContainsAny(beforeOptions(text), ",;")
}

func beforeOptions(text string) string { return options.ReplaceAllString(text, "") }

// isStarredDirectory reports whether a text ends in DIR/*, and is neither a class path nor the value of an option.
func isStarredDirectory(text string) bool {
	return finalStar.MatchString(text) && !classPath.MatchString(text) && !strings.Contains(text, "=")
}

func isPattern(text string) bool {
	if hasPath(text) {
		return pathPatternSyntax.MatchString(unexpanded.ReplaceAllString(text, " "))
	}
	return patternSyntax.MatchString(text)
}
