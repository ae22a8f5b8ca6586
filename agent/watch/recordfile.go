package watch

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
)

// RecordFile stores the last Record across restarts of the agent. Otherwise a restart would count
// the processes that the Record exempts. Its directory must not outlive a boot, because PIDs do
// not.
type RecordFile struct {
	// Path of the file. If it is empty, nothing is stored.
	Path string
	Log  *slog.Logger
}

// Load returns the Record, or nil if there is none or it cannot be read.
func (f RecordFile) Load() *Record {
	if f.Path == "" {
		return nil
	}
	text, err := os.ReadFile(f.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var r Record
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		f.Log.Warn("reading the agent's saved state failed, running programs will trigger a reclaim", "error", err)
		return nil
	}
	return &r
}

// Save replaces the Record; nil removes it.
func (f RecordFile) Save(r *Record) {
	if f.Path == "" {
		return
	}
	if err := f.save(r); err != nil {
		f.Log.Warn("saving the agent's state for its next start failed", "error", err)
	}
}

func (f RecordFile) save(r *Record) error {
	if r == nil {
		if err := os.Remove(f.Path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	next := f.Path + ".next"
	if err := os.WriteFile(next, text, 0o600); err != nil {
		return err
	}
	return os.Rename(next, f.Path)
}
