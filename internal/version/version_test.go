package version

import (
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGet_PrefersLinkerValues(t *testing.T) {
	version, commit, date = "v0.1.0", "23d80ac", "2026-12-17T11:40:00Z"
	t.Cleanup(func() { version, commit, date = "dev", "", "" })
	require.Equal(t, Build{Version: "v0.1.0", Commit: "23d80ac", Date: "2026-12-17T11:40:00Z", Go: runtime.Version()}, Get())
}

func TestBuild_ReadsCommitFromBuildInfo(t *testing.T) {
	b := Build{Version: "dev", Go: "go1.27.3"}
	b.fromBuildInfo(&debug.BuildInfo{Main: debug.Module{Version: "v0.2.0"}, Settings: []debug.BuildSetting{
		{Key: "vcs", Value: "git"}, {Key: "vcs.revision", Value: "23d80ac"}, {Key: "vcs.time", Value: "2026-12-17T11:40:00Z"},
	}})
	require.Equal(t, "version: v0.2.0\ncommit:  23d80ac\ndate:    2026-12-17T11:40:00Z\ngo:      go1.27.3\n", b.String())
}

func TestBuild_PrintsUnknownForMissingValues(t *testing.T) {
	require.Equal(t, "version: dev\ncommit:  unknown\ndate:    unknown\ngo:      go1.27.3\n", Build{Version: "dev", Go: "go1.27.3"}.String())
}
