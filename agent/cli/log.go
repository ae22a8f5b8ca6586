package cli

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/internal/loglevel"
)

// logOptions are the flags of the commands that write a log.
type logOptions struct {
	format string
	level  slog.Level
}

func addLogFlags(cmd *cobra.Command) *logOptions {
	o := &logOptions{}
	cmd.Flags().StringVar(&o.format, "log-format", "text", "Log format: text or json")
	loglevel.AddFlag(cmd.Flags(), &o.level)
	return o
}

// logger returns a logger that writes one line per event. For systemd's journal it omits the time
// and prefixes the priority, so that `journalctl -p warning` works.
func (o logOptions) logger(env Env) (*slog.Logger, error) {
	out, options := env.Err, &slog.HandlerOptions{Level: o.level}
	if env.Journal {
		out, options.ReplaceAttr = priorities{env.Err}, withoutTime
	}
	switch o.format {
	case "text":
		return slog.New(slog.NewTextHandler(out, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(out, options)), nil
	}
	return nil, &codedError{ExitUsage, fmt.Errorf("--log-format %q: want text or json", o.format)}
}

func withoutTime(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && a.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return a
}

// priorities prefixes each line with its priority, as described in sd-daemon(3). Without a time, a
// line begins with its level.
type priorities struct{ io.Writer }

func (p priorities) Write(line []byte) (int, error) {
	priority := "<6>" // informational
	switch level := line[:min(len(line), len(`{"level":"ERROR`))]; {
	case bytes.Contains(level, []byte("ERROR")):
		priority = "<3>"
	case bytes.Contains(level, []byte("WARN")):
		priority = "<4>"
	case bytes.Contains(level, []byte("DEBUG")):
		priority = "<7>"
	}
	_, err := p.Writer.Write(append([]byte(priority), line...))
	return len(line), err
}
