package reclaim

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/pelletier/go-toml/v2"
)

// Bounds of poll_interval_ms, in milliseconds.
const (
	DefaultPollIntervalMS = 250
	MinPollIntervalMS     = 10
	MaxPollIntervalMS     = 60000
)

// Config is reclaim.toml. A process that matches it means that the workstation's owner is back.
type Config struct {
	// MatchCommands are compared with a process's command name, byte for byte.
	MatchCommands []string `toml:"match_commands"`
	// MatchArgvSubstrings are searched for in a process's arguments, joined by one space.
	MatchArgvSubstrings []string `toml:"match_argv_substrings"`
	// PollIntervalMS is the time between two sweeps of /proc, in milliseconds.
	PollIntervalMS int64 `toml:"poll_interval_ms"`

	// writtenHash is the hash of the file's values, if Load has skipped some of them.
	writtenHash string
}

// PollInterval is the time between two sweeps of /proc.
func (c Config) PollInterval() time.Duration {
	return time.Duration(c.PollIntervalMS) * time.Millisecond
}

// Inert reports whether there are no entries, so that no process can match.
func (c Config) Inert() bool { return len(c.MatchCommands) == 0 && len(c.MatchArgvSubstrings) == 0 }

// Encode writes the configuration as TOML. The result always parses back to c.
func (c Config) Encode() ([]byte, error) {
	var b bytes.Buffer
	if err := toml.NewEncoder(&b).SetArraysMultiline(true).Encode(c); err != nil {
		return nil, fmt.Errorf("encoding %s: %w", ConfigKey, err)
	}
	return b.Bytes(), nil
}

// Hash returns a hash of the values. It is equal for files that differ only in their format.
// It covers the entries that Load has skipped, so that the writer of a file and all versions of the
// agent agree on it.
func (c Config) Hash() string {
	if c.writtenHash != "" {
		return c.writtenHash
	}
	h := sha256.New()
	fmt.Fprintf(h, "%q %q %d", c.MatchCommands, c.MatchArgvSubstrings, c.PollIntervalMS)
	return hex.EncodeToString(h.Sum(nil))[:16]
}

func emptyConfig() Config {
	return Config{MatchCommands: []string{}, MatchArgvSubstrings: []string{}, PollIntervalMS: DefaultPollIntervalMS}
}
