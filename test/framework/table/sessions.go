package table

import (
	"fmt"
	"slices"
	"strings"
)

// Session is a session of logind in the column "sessions" of desk.tsv.
type Session struct {
	User, Class, State string
	// From is the remote host, Via the PAM service, and Under the cgroup of the leader's parent.
	From, Via, TTY, Under string
	Locked, Idle          bool
}

// Sessions parses a cell such as "ada user locked, root user via=sudo".
func Sessions(cell string) []Session {
	var sessions []Session
	for text := range strings.SplitSeq(strings.TrimSuffix(cell, ","), ",") {
		words, values := strings.Fields(text), map[string]string{}
		for _, word := range words {
			key, value, _ := strings.Cut(word, "=")
			values[key] = value
		}
		sessions = append(sessions, Session{
			User: words[0], Class: words[1], State: map[bool]string{true: "closing", false: "active"}[slices.Contains(words, "closing")],
			From: values["from"], Via: values["via"], TTY: values["tty"], Under: values["under"],
			Locked: slices.Contains(words, "locked"), Idle: slices.Contains(words, "idle"),
		})
	}
	return sessions
}

// ProcFiles returns the files in /proc of the session's leader and its parent, by their paths below
// the root directory. Without Under there are none, as after the leader has exited.
func (s Session) ProcFiles(leader int) map[string]string {
	if s.Under == "" {
		return nil
	}
	parent := leader + 1<<23
	return map[string]string{
		fmt.Sprintf("proc/%d/status", leader): fmt.Sprintf("Name:\tsudo\nPid:\t%d\nPPid:\t%d\n", leader, parent),
		fmt.Sprintf("proc/%d/cgroup", parent): "0::/" + s.Under + "\n",
	}
}
