package reclaim

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// maxStateBytes limits the length of AnnotationAgentState. The agent writes about 150 bytes, and at
// most 2,000 more for AlreadyRunning.
const maxStateBytes = 4096

// Limits of AgentState.AlreadyRunning. In JSON, one byte may take six.
const (
	maxAlreadyRunning = 5
	maxShortEntry     = 64
)

// ShortEntries returns the first five entries, each printable and at most 64 bytes long.
func ShortEntries(entries []string) []string {
	var short []string
	for _, entry := range entries[:min(len(entries), maxAlreadyRunning)] {
		short = append(short, cut(CleanReason(entry), maxShortEntry))
	}
	return short
}

// Interval returns the time between two changes of RenewedAt.
func (s AgentState) Interval() time.Duration {
	if s.SlowRenewal {
		return SlowRenewInterval
	}
	return RenewInterval
}

// Timeout returns the time without a change of RenewedAt after which the agent counts as not armed.
func (s AgentState) Timeout() time.Duration { return s.Interval() + RenewTimeout - RenewInterval }

// MarshalJSON also writes the mode under its deprecated key.
func (s AgentState) MarshalJSON() ([]byte, error) {
	type fields AgentState
	s.Rung = cmp.Or(replacePrefix(s.Mode, "poll", "sweep"), s.Rung)
	return json.Marshal(fields(s))
}

func replacePrefix(s, from, to string) string {
	if rest, found := strings.CutPrefix(s, from); found {
		return to + rest
	}
	return s
}

// ParseAgentState parses AnnotationAgentState. The node can write any text, so a value that the
// agent cannot have written is an error, and strings are made printable. Unknown keys of a newer
// agent are ignored.
func ParseAgentState(text string) (AgentState, error) {
	if len(text) > maxStateBytes {
		return AgentState{}, fmt.Errorf("%d bytes long, at most %d are read", len(text), maxStateBytes)
	}
	var s AgentState
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return AgentState{}, errors.New("not JSON")
	}
	for _, field := range []*string{&s.State, &s.Mode, &s.Rung, &s.ConfigHash, &s.Version, &s.RenewedAt} {
		*field = CleanReason(*field)
	}
	s.Mode = cmp.Or(s.Mode, replacePrefix(s.Rung, "sweep", "poll"))
	s.AlreadyRunning = ShortEntries(s.AlreadyRunning)
	switch s.State {
	case StateInert, StateArmed, StateRequesting, StateRequested, StateStandby:
		return s, nil
	}
	return AgentState{}, fmt.Errorf("unknown state %q", s.State)
}
