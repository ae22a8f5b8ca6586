// Package loglevel is the flag --log-level of the agent and the controller.
package loglevel

import (
	"errors"
	"log/slog"
	"strings"

	"github.com/spf13/pflag"
)

// AddFlag adds --log-level, which sets level.
func AddFlag(flags *pflag.FlagSet, level *slog.Level) {
	flags.Var((*value)(level), "log-level", "Lowest level to log: debug, info, warn or error")
}

type value slog.Level

func (v *value) Type() string   { return "string" }
func (v *value) String() string { return strings.ToLower(slog.Level(*v).String()) }

// Set accepts names only. Below debug, client-go would log the bodies of requests, including Secrets.
func (v *value) Set(text string) error {
	level, known := map[string]slog.Level{
		"debug": slog.LevelDebug, "info": slog.LevelInfo, "": slog.LevelInfo,
		"warn": slog.LevelWarn, "warning": slog.LevelWarn, "error": slog.LevelError,
	}[strings.ToLower(strings.Trim(text, " \t\r\n\"'"))]
	if !known {
		return errors.New("choose debug, info, warn or error")
	}
	*v = value(level)
	return nil
}
