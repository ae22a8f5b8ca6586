package match

import (
	"bytes"
	"strings"
	"testing"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestCase12_TheAgentNeverMatchesItself(t *testing.T) {
	m := New(reclaim.Config{MatchArgvSubstrings: []string{"intellij"}})
	p := Process{Comm: "renamed", Argv: []string{"renamed", "run", "--config", "/x/intellij.toml"}}
	require.True(t, m.Judge(p).Fires(), "another process does")

	p.Self = true
	require.Equal(t, Verdict{Rule: Rule{ListSubstrings, "intellij"}, Fits: true, Ignored: IgnoredSelf}, m.Judge(p))
}

func TestCase10_ShortSubstringsAreBroad(t *testing.T) {
	c := reclaim.Config{
		MatchCommands:       []string{"go"}, // compared as a whole: short is fine
		MatchArgvSubstrings: []string{"vim", "idea", "/opt/x", "steamwebhelper"},
	}
	require.Equal(t, []string{"vim", "idea"}, c.BroadSubstrings())
}

func TestCase14_NoEntryMatchesAProcessWithoutArguments(t *testing.T) {
	m := New(reclaim.Config{MatchArgvSubstrings: []string{"x", ""}, MatchCommands: []string{""}})
	require.False(t, m.Judge(Process{}).Fits)
	require.False(t, m.MayMatchComm(nil))
	require.False(t, m.MayMatchArgs(nil))
}

func TestVantage_PodsOfARuntimeOutsideSystemd(t *testing.T) {
	require.True(t, Vantage{}.pod(cgroups(t, "0::/kubepods-besteffort-podX.slice:cri-containerd:1")))
	require.False(t, Vantage{}.pod(cgroups(t, "0::/kubepods-backup/a:b:c")))
}

func TestVantage_EachHierarchyHasItsOwnDepth(t *testing.T) {
	v := NewVantage(cgroups(t, "9:name=systemd:/../../init.scope", "4:memory:/"))
	require.True(t, v.pod(cgroups(t, "9:name=systemd:/../podB")))
	require.False(t, v.pod(cgroups(t, "9:name=systemd:/../../user.slice")))
	require.False(t, v.pod(cgroups(t, "4:memory:/user.slice")))
	require.True(t, v.pod(cgroups(t, "9:name=systemd:/../../user.slice", "4:memory:/kubepods/burstable")))
}

func TestArgv_JoinAndSplitAgree(t *testing.T) {
	for cmdline, want := range map[string][]string{
		"":                                  nil,
		"\x00":                              {""},
		"java\x00-jar\x00":                  {"java", "-jar"},
		"a\x00\x00b\x00":                    {"a", "", "b"},
		"a title set by the program itself": {"a title set by the program itself"},
		"a\x00\x00":                         {"a", ""},
	} {
		require.Equal(t, want, SplitArgv([]byte(cmdline)), "%q", cmdline)
		require.Equal(t, strings.Join(want, " "), string(JoinArgv([]byte(cmdline))), "%q", cmdline)
	}
}

// FuzzSearch compares the result with a search for one pattern after the other.
func FuzzSearch(f *testing.F) {
	f.Add([]byte("java\x00-jar"), []byte("-j"), []byte("r"))
	f.Add([]byte("x"), []byte("x"), []byte("xx"))
	f.Fuzz(func(t *testing.T, text, a, b []byte) {
		if len(a) == 0 || len(b) == 0 {
			return
		}
		require.Equal(t, bytes.Contains(text, a) || bytes.Contains(text, b), newSearch([][]byte{a, b}).in(text))
	})
}

func FuzzArgv(f *testing.F) {
	f.Add([]byte("java\x00-jar\x00"))
	f.Fuzz(func(t *testing.T, cmdline []byte) {
		require.Equal(t, strings.Join(SplitArgv(cmdline), " "), string(JoinArgv(bytes.Clone(cmdline))))
	})
}

// FuzzCgroup checks that any path is accepted, and that names below the top-level cgroup, which the
// owner can choose, do not change the result.
func FuzzCgroup(f *testing.F) {
	f.Add("/../../podB/ctr2", "/../../..")
	f.Add("/kubepods/besteffort/podX/c", "/")
	f.Add("/system.slice/containerd.service/kubepods-podX.slice:cri-containerd:1", "")
	f.Fuzz(func(t *testing.T, path, pid1 string) {
		v, own := NewVantage([]procfs.Cgroup{{Path: pid1}}), []procfs.Cgroup{{Path: path}}
		v.pod(own)
		v.machinery("java", own)

		if levelsUp(components(path)) == 0 {
			below := []procfs.Cgroup{{Path: "/user.slice/" + path}}
			require.False(t, Vantage{}.pod(below), "%q", path)
			require.False(t, Vantage{}.machinery("java", below), "%q", path)
		}
	})
}
