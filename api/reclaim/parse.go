package reclaim

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

// Keys of reclaim.toml.
const (
	keyCommands   = "match_commands"
	keySubstrings = "match_argv_substrings"
	keyInterval   = "poll_interval_ms"
)

// MaxEntries limits both lists together, because each entry costs time at every program start. 100
// killIfCommands result in 200 entries. Further ones are skipped.
const MaxEntries = 200

// MaxFileBytes limits the size of a configuration. 100 entries of 256 characters in both lists take
// less than 300 KB, however they are quoted. Without the limit, write access to the ConfigMap could
// make any node read a large file again and again.
const MaxFileBytes = 512 << 10

// maxWarnings limits the warnings about single entries of one file.
const maxWarnings = 20

// Parse is Load without warnings and without a check for one host.
func Parse(file string, data []byte) (Config, error) {
	c, _, err := Load(file, data, nil)
	return c, err
}

// Load parses a configuration. An entry that cannot be used is skipped with a warning, so that the
// others still protect the owner. If no entry is left, that is an error. check may be nil; it is
// called with a Config for each entry, which is skipped if it returns an error.
//
// file is only used in errors and warnings, which have the form file:line: key: cause; remedy.
func Load(file string, data []byte, check func(Config) error) (c Config, warnings []string, err error) {
	if len(data) > MaxFileBytes {
		return Config{}, nil, fmt.Errorf("%s: more than the limit of %d bytes; shorten the lists", file, MaxFileBytes)
	}
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) {
		return Config{}, nil, fmt.Errorf("%s:1: the file is UTF-16; save it as UTF-8", file)
	}
	l := loader{file: file, check: check, config: emptyConfig(), written: emptyConfig()}
	if err := l.read(bytes.TrimPrefix(data, []byte("\ufeff"))); err != nil {
		return Config{}, nil, err
	}
	if l.firstSkipped != nil && l.config.Inert() {
		return Config{}, nil, l.firstSkipped
	}
	if l.firstSkipped != nil || l.full {
		l.written.PollIntervalMS = l.config.PollIntervalMS
		l.config.writtenHash = l.written.Hash()
	}
	if l.unreported > 0 {
		l.warnings = append(l.warnings, fmt.Sprintf("%s: %d more warnings", file, l.unreported))
	}
	return l.config, l.warnings, nil
}

// loader is the state of one call of Load.
type loader struct {
	file   string
	check  func(Config) error
	parser unstable.Parser
	// config has the entries in force, written has all.
	config, written Config
	firstSkipped    error
	// full is true once an entry was skipped because of MaxEntries.
	full       bool
	warnings   []string
	unreported int
}

// read checks the syntax tree first, because the library accepts keys in any case and reports a
// wrong element without its line.
func (l *loader) read(data []byte) error {
	l.parser.Reset(data)
	for l.parser.NextExpression() {
		if err := l.set(l.parser.Expression()); err != nil {
			return err
		}
	}
	if err := syntax(l.file, data); err != nil {
		return err
	}
	if err := l.parser.Error(); err != nil {
		return fmt.Errorf("%s: %w", l.file, err)
	}
	return nil
}

// syntax returns an error if data is not valid TOML. Duplicate keys are not.
func syntax(file string, data []byte) error {
	var anything map[string]any
	err := toml.Unmarshal(data, &anything)
	if at, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, column := at.Position()
		offset := offsetOf(data, line, column)
		// Text from web pages has no-break spaces, and editors do not show them.
		if bytes.HasPrefix(data[offset:], []byte("\u00a0")) {
			return fmt.Errorf("%s:%d: not valid TOML: a no-break space; replace it by a plain one", file, line)
		}
		if isUnquotedEntry(string(data), offset) {
			return fmt.Errorf("%s:%d: not valid TOML: entries need straight quotes, for example [\"java\"]", file, line)
		}
		return fmt.Errorf("%s:%d: not valid TOML: %s", file, line, strings.TrimPrefix(at.Error(), "toml: "))
	}
	if err != nil {
		return fmt.Errorf("%s: not valid TOML: %s", file, strings.TrimPrefix(err.Error(), "toml: "))
	}
	return nil
}

// offsetOf returns the offset of a position, which counts lines and bytes from 1.
func offsetOf(data []byte, line, column int) int {
	rest := data
	for range line - 1 {
		_, rest, _ = bytes.Cut(rest, []byte("\n"))
	}
	return min(len(data)-len(rest)+max(column-1, 0), len(data))
}

// isUnquotedEntry reports whether the offset is in a word that stands where a list or an entry belongs.
// The library reads such a word as a misspelled keyword or number. A key there means a missing bracket.
func isUnquotedEntry(text string, offset int) bool {
	start := strings.LastIndexAny(text[:offset], "=[, \t\n") + 1
	before, word := text[:start], text[start:]
	const latin1NoBreakSpace = "\xa0"
	if regexp.MustCompile(`^($|[\x00- "',\[\]#({]|//|\w+\s*=)`).MatchString(word) || strings.HasPrefix(word, latin1NoBreakSpace) {
		return false
	}
	isValidWith := func(end string) bool { return toml.Unmarshal([]byte(before+end), new(map[string]any)) == nil }
	isInList := isValidWith(`"",]`)
	isValue := regexp.MustCompile(`match_\w+\s*=\s*$`).MatchString(before) && isValidWith("[]")
	return (isInList || isValue) && !isValidWith("") // in a comment, any end is valid
}

// set applies one expression of the file.
func (l *loader) set(e *unstable.Node) error {
	if e.Kind != unstable.KeyValue {
		return l.errorAt(e, "a table is not expected here; the file has three keys: %s, %s, %s", keyCommands, keySubstrings, keyInterval)
	}
	key, first := keyOf(e)
	switch key {
	case keyCommands, keySubstrings:
		return l.setStrings(e.Value(), key, first)
	case keyInterval:
		return l.setInterval(e.Value(), first)
	}
	return l.errorAt(first, "unknown key %q; the keys are %s, %s and %s", cut(key, MaxReasonBytes), keyCommands, keySubstrings, keyInterval)
}

// setStrings applies an array. at is the last node whose position is known.
func (l *loader) setStrings(v *unstable.Node, key string, at *unstable.Node) error {
	if v.Kind != unstable.Array {
		return l.errorAt(at, "%s: want an array of strings, for example [\"java\"]", key)
	}
	for it := v.Children(); it.Next(); {
		n := it.Node()
		if n.Kind == unstable.Comment {
			continue
		}
		if n.Raw.Length > 0 {
			at = n
		}
		if n.Kind != unstable.String {
			return l.errorAt(at, "%s: every entry must be a quoted string, for example [\"java\"]", key)
		}
		l.addEntry(key, string(n.Data), at)
	}
	return nil
}

func (l *loader) addEntry(key, entry string, at *unstable.Node) {
	l.written.add(key, entry)
	if len(l.config.MatchCommands)+len(l.config.MatchArgvSubstrings) == MaxEntries {
		if !l.full {
			l.warn(at, fmt.Sprintf("%s: the two lists have more than %d entries; shorten them (skipped from %q on)", key, MaxEntries, cut(entry, maxShortEntry)))
		}
		l.full = true
		return
	}
	if err := l.refusal(key, entry); err != nil {
		if l.firstSkipped == nil {
			l.firstSkipped = l.errorAt(at, "%w", err)
		}
		l.warn(at, err.Error()+" (skipped)")
		return
	}
	l.config.add(key, entry)
	doubt := doubtSubstring(entry, nameInFile)
	if key == keyCommands {
		doubt = doubtCommand(entry, nameInFile)
	}
	if doubt == doubtCommandLine && bytes.Count(l.parser.Data(), l.parser.Raw(at.Raw)) > 1 {
		doubt = "" // the other list has it too, as ConfigFor writes it
	}
	if _, prefixed := NameOnly(entry); prefixed {
		doubt = doubtPrefix
	}
	if doubt != "" {
		l.warn(at, key+": "+about(entry, doubt))
	}
}

// refusal returns why an entry cannot be used, or nil.
func (l *loader) refusal(key, entry string) error {
	fault := checkSubstring(entry)
	if key == keyCommands {
		fault = checkCommand(entry)
	}
	if fault != "" {
		return errors.New(key + ": " + about(entry, fault))
	}
	if l.check == nil {
		return nil
	}
	var alone Config
	alone.add(key, entry)
	return l.check(alone)
}

func (c *Config) add(key, entry string) {
	if key == keyCommands {
		c.MatchCommands = append(c.MatchCommands, entry)
	} else {
		c.MatchArgvSubstrings = append(c.MatchArgvSubstrings, entry)
	}
}

func (l *loader) setInterval(v, at *unstable.Node) error {
	var holder struct {
		N int64 `toml:"n"`
	}
	if v.Kind != unstable.Integer || toml.Unmarshal(append([]byte("n = "), v.Data...), &holder) != nil {
		return l.errorAt(at, "%s: want a whole number of milliseconds, for example %d", keyInterval, DefaultPollIntervalMS)
	}
	if holder.N < MinPollIntervalMS || holder.N > MaxPollIntervalMS {
		return l.errorAt(at, "%s: %d is outside %d to %d milliseconds", keyInterval, holder.N, MinPollIntervalMS, MaxPollIntervalMS)
	}
	l.config.PollIntervalMS = holder.N
	return nil
}

func (l *loader) warn(at *unstable.Node, text string) {
	if len(l.warnings) == maxWarnings {
		l.unreported++
		return
	}
	l.warnings = append(l.warnings, l.errorAt(at, "%s", text).Error())
}

// errorAt returns an error with file and line. Finding the line takes time in proportion to the size
// of the file.
func (l *loader) errorAt(n *unstable.Node, format string, args ...any) error {
	if n.Raw.Length == 0 && n.Child() != nil {
		n = n.Child()
	}
	return fmt.Errorf("%s:%d: %w", l.file, l.parser.Shape(n.Raw).Start.Line, fmt.Errorf(format, args...))
}

// keyOf returns a dotted key as it is written, and its first part.
func keyOf(e *unstable.Node) (joined string, first *unstable.Node) {
	var parts []string
	for it := e.Key(); it.Next(); {
		if first == nil {
			first = it.Node()
		}
		parts = append(parts, string(it.Node().Data))
	}
	return strings.Join(parts, "."), first
}
