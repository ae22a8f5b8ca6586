package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The test reads the sources, so that it also covers messages that no other test produces.
func TestSuggestedCommands_AreComplete(t *testing.T) {
	lines := sourceLines(t)
	for name, rule := range map[string]struct{ command, complete string }{
		"sudo on the host":  {`journalctl -|5spot-reclaim-agent status|k0s stop and|nft list ruleset`, `sudo (journalctl|nft|/usr/local/bin/)|\$\(system nft`},
		"namespace":         {`kubectl .*\b(sm|machines?|remotemachine|daemonset|return) `, ` -n `},
		"field manager":     {`kubectl .*(annotate|patch) .*\bsm `, `--field-manager=5spot`},
		"name of the Node":  {`kubectl (uncordon|describe node)`, `(uncordon|describe node) (" ?\+|%s)`},
		"the child cluster": {`kubectl .*(uncordon|describe node|daemonset)`, `in the child cluster`},
	} {
		t.Run(name, func(t *testing.T) {
			command, found := regexp.MustCompile(rule.command), false
			for _, line := range lines {
				if command.MatchString(line) {
					found = true
					assert.Regexp(t, rule.complete, line)
				}
			}
			require.True(t, found, "no message suggests such a command")
		})
	}
}

// sourceLines returns the lines of the controller's packages and scripts, without tests and comments.
func sourceLines(t *testing.T) (lines []string) {
	t.Helper()
	paths, err := filepath.Glob("../../controller/*/*.*")
	require.NoError(t, err)
	comment := regexp.MustCompile(`^\s*(//|#)`)
	for _, path := range paths {
		isSource := filepath.Ext(path) == ".go" || filepath.Ext(path) == ".sh"
		if !isSource || strings.HasSuffix(path, "_test.go") {
			continue
		}
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			if !comment.MatchString(line) {
				lines = append(lines, line)
			}
		}
	}
	return lines
}
