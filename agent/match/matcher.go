package match

import (
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// The two lists of reclaim.toml, as in Rule.List.
const (
	ListCommands   = "match_commands"
	ListSubstrings = "match_argv_substrings"
)

// commBytes is the length to which the kernel cuts a command name: TASK_COMM_LEN without the NUL.
const commBytes = 15

// Rule is the entry of the configuration that a process matches.
type Rule struct{ List, Entry string }

// command is a name that an entry of match_commands stands for.
type command struct{ entry, name string }

// Matcher matches processes against one configuration. It is immutable and safe for concurrent use.
type Matcher struct {
	config   reclaim.Config
	commands []command
	// comms are the entries of match_commands, cut to commBytes.
	comms map[string]bool
	// scripts finds an argument that is the path of a script in match_commands.
	scripts    *search
	substrings *search
}

// New prepares a configuration. An empty entry, which reclaim.Parse skips, matches nothing.
func New(c reclaim.Config) *Matcher {
	m := &Matcher{config: c, comms: map[string]bool{}}
	var scripts, substrings [][]byte
	for _, entry := range c.MatchCommands {
		for _, name := range slices.Compact([]string{entry, reclaim.Bare(entry)}) {
			if name != "" {
				m.commands = append(m.commands, command{entry, name})
				m.comms[cutComm(name)] = true
				scripts = append(scripts, []byte("/"+name+"\x00"))
			}
		}
	}
	for _, entry := range c.MatchArgvSubstrings {
		if entry != "" {
			substrings = append(substrings, []byte(entry))
		}
	}
	m.scripts, m.substrings = newSearch(scripts), newSearch(substrings)
	return m
}

// Config returns the configuration of the Matcher.
func (m *Matcher) Config() reclaim.Config { return m.config }

// MayMatchComm reports whether a process with this command name has to be judged.
func (m *Matcher) MayMatchComm(comm []byte) bool { return m.comms[string(comm)] || renamed(comm) }

// ReadsArgs reports whether a process with this command name may match by its arguments. Reading
// them is half of the cost of checking a process.
func (m *Matcher) ReadsArgs(comm []byte) bool {
	return len(m.substrings.patterns) > 0 || len(m.scripts.patterns) > 0 && interpreter(comm)
}

// MayMatchArgs reports whether a process with these arguments has to be judged. cmdline is the
// content of /proc/PID/cmdline and is modified.
func (m *Matcher) MayMatchArgs(cmdline []byte) bool {
	return m.scripts.in(cmdline) || m.substrings.in(JoinArgv(cmdline))
}

// rule returns the first entry that p matches: commands before substrings, each in the order of the
// file.
func (m *Matcher) rule(p Process) (Rule, bool) {
	for _, c := range m.commands {
		if p.runs(c.name) {
			return Rule{ListCommands, c.entry}, true
		}
	}
	args := strings.Join(p.Argv, " ")
	for _, s := range m.substrings.patterns {
		if strings.Contains(args, string(s)) {
			return Rule{ListSubstrings, string(s)}, true
		}
	}
	return Rule{}, false
}
