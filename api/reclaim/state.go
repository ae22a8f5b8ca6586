package reclaim

import (
	"encoding/json"
	"errors"
	"fmt"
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
	for _, field := range []*string{&s.State, &s.Mode, &s.ConfigHash, &s.Version, &s.RenewedAt} {
		*field = CleanReason(*field)
	}
	s.AlreadyRunning = ShortEntries(s.AlreadyRunning)
	switch s.State {
	case StateInert, StateArmed, StateRequesting, StateRequested, StateStandby:
		return s, nil
	}
	return AgentState{}, fmt.Errorf("unknown state %q", s.State)
}
