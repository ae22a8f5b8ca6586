package reclaim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfigFor_CommMatchesTheNameOnly(t *testing.T) {
	for entry, name := range map[string]string{
		"comm:code": "code", "comm: code": "code", "comm : code": "code", " comm:code\r": "code", "COMM:code": "code",
		`"comm:code"`: "code", "comm:“code”": "code", "\ufeffcomm:\u00a0code": "code",
		"comm:Code": "Code", "comm:R": "R", "comm:Web Content": "Web Content", "comm:tmux: server": "tmux: server",
	} {
		c := ConfigFor([]string{entry})
		require.Equal(t, []string{name}, c.MatchCommands, "%q", entry)
		require.Empty(t, c.MatchArgvSubstrings, "%q", entry)
		require.Empty(t, Doubt(entry), "%q", entry)
	}
}

func TestConfigFor_LeavesSimilarEntriesPlain(t *testing.T) {
	for _, entry := range []string{"comm", "rfcomm:0", "commit:", "=code", "!code", "name:code"} {
		require.Equal(t, []string{entry, entry}, ConfigFor([]string{entry}).Entries())
	}
}

func TestCheckEntry_RefusesCommWithoutAUsableName(t *testing.T) {
	for entry, want := range map[string]string{
		"comm:": "the name is missing", "comm: ''": "the name is missing", "comm:/usr/bin/code": "remove comm:",
		"comm:kubelet": "always runs", "comm:systemd": "always runs", "comm:a\nb": "one line",
	} {
		require.ErrorContains(t, CheckEntry(entry), want)
		require.Equal(t, ConfigFor([]string{"idea"}), ConfigFor([]string{entry, "idea"}))
	}
}

func TestDoubt_NamesTheCommForm(t *testing.T) {
	for _, entry := range []string{"=code", "= code", "'=code'", "!x", "!/opt/x", "^code$", "code$", "comm=code", "comm code", "Name:code", "exe:code", "comm:=code"} {
		require.Contains(t, Doubt(entry), "comm:NAME", entry)
	}
	require.Contains(t, Doubt("comm:java -jar app.jar"), "remove comm:")
	require.Contains(t, Doubt("comm:idea,code"), "is a list")
	require.Contains(t, Doubt("comm:studio*"), "is a pattern")
	for _, entry := range []string{"--type=renderer", "SteamLaunch AppId=", "sshd: kim", `C:\Games`} {
		require.Empty(t, Doubt(entry))
	}
}
