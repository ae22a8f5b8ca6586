package installer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/stored"
)

func TestStoredRecord_IsReadWhole(t *testing.T) {
	stored.Each(t, "*/installed.json", func(t *testing.T, fixture string) {
		m, text := installedMachine(t), string(stored.Read(t, fixture))
		want := m.record()
		m.write(RecordPath, text)
		got, err := readRecord(m.files)
		require.NoError(t, err)
		want.entry(UnitPath).SHA256 = got.entry(UnitPath).SHA256 // the unit differs between releases
		require.Equal(t, want, got)
		require.NoError(t, writeRecord(m.files, *got))
		require.JSONEq(t, text, m.text(RecordPath))
	})
}

func TestStoredInstallation_IsUpgradedAndRemoved(t *testing.T) {
	restore := func() *machine {
		m := installedMachine(t)
		m.write(RecordPath, string(stored.Read(t, "1.0.0/installed.json")))
		m.write(UnitPath, string(stored.Read(t, "1.0.0/agent-unit.txt")))
		return m
	}
	upgraded := restore()
	upgraded.program = "program 2"
	require.NoError(t, upgraded.install(steam))
	upgraded.isComplete(steam)

	removed := restore()
	require.Equal(t, Removal{Found: true}, removed.uninstall())
	for _, path := range []string{ProgramPath, reclaim.ConfigPath, UnitPath, RecordPath} {
		require.NoFileExists(t, removed.files.Path(path))
	}
}
