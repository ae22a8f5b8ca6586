package installer

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/agent/installer/hostfs"
)

// readyTimeout is the age of the last report from which the installer counts as hanging. It reports
// in every round.
const readyTimeout = 2 * time.Minute

// writeReady stores the result of a round for Ready: an empty file, or the error.
func writeReady(files Files, fault error) error {
	text := ""
	if fault != nil {
		text = strings.ReplaceAll(fault.Error(), "\n", "; ") + "\n"
	}
	return files.Replace(readyPath, strings.NewReader(text), textMode)
}

// Ready implements the readiness probe. It returns the error that the installer last reported, or
// nil if the agent is installed and running.
func Ready(files Files, now time.Time) error {
	f, err := files.Stat(readyPath)
	if err != nil {
		return err
	}
	if f.Kind == hostfs.Nothing {
		return errors.New("the installer has not checked this host yet")
	}
	text, err := files.Read(readyPath)
	switch {
	case err != nil:
		return err
	case now.Sub(f.Written).Abs() > readyTimeout:
		return fmt.Errorf("the installer has not reported since %s and seems to hang: delete this pod", f.Written.UTC().Format(time.RFC3339))
	case len(text) > 0:
		return errors.New(strings.TrimSuffix(string(text), "\n"))
	}
	return nil
}
