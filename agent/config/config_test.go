package config

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/logbuffer"
)

const (
	java = "match_commands = ['java']\n"
	idea = "match_commands = ['idea']\n"
	bad  = "match_commands = ['/usr/bin/java']\n"
)

// followed is a running File with its updates and log.
type followed struct {
	*File
	t    *testing.T
	path string
	log  *logbuffer.Buffer
}

func follow(t *testing.T, path string) followed {
	t.Helper()
	log := &logbuffer.Buffer{}
	f := New(path, refuseInit, slog.New(slog.NewTextHandler(log, nil)))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); f.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done })
	return followed{File: f, t: t, path: path, log: log}
}

// followEvents is follow for virtual time, in which inotify cannot be used.
func followEvents(t *testing.T, path string, events <-chan fsnotify.Event) followed {
	f := New(path, refuseInit, slog.New(slog.DiscardHandler))
	go f.follow(t.Context(), &directory{events: events})
	return followed{File: f, t: t, path: path}
}

// refuseInit refuses a configuration with the command init.
func refuseInit(c reclaim.Config) error {
	if slices.Contains(c.MatchArgvSubstrings, "init") {
		return errors.New("matches PID 1")
	}
	return nil
}

func TestFile_SkipsWhatCheckRefusesUnlessNothingIsLeft(t *testing.T) {
	path := filepath.Join(t.TempDir(), "reclaim.toml")
	replace(t, path, java)
	f := follow(t, path)
	f.wantCommand("java")
	replace(t, path, "match_argv_substrings = ['init']\n")
	s := f.next()
	require.ErrorContains(t, s.Fault, "matches PID 1")
	require.Equal(t, []string{"java"}, s.Config.MatchCommands)

	replace(t, path, idea+"match_argv_substrings = ['init']\n")
	f.wantCommand("idea")
	require.Contains(t, f.log.String(), ":2: matches PID 1 (skipped)")
}

func TestRead_StopsAtTheLimit(t *testing.T) {
	_, err := Read("/dev/zero", refuseInit)
	require.ErrorContains(t, err, "/dev/zero: more than the limit")
}

func TestFile_ReportsWhoWroteTheListInForce(t *testing.T) {
	f := New(filepath.Join(t.TempDir(), "reclaim.toml"), refuseInit, slog.New(slog.DiscardHandler))
	own := func(text string) bool {
		write(t, f.path, text)
		f.load()
		return f.current.Own
	}
	require.False(t, own(reclaim.ConfigHeader+"team-a/ws-1\n"+java))
	require.True(t, own(java))
	require.True(t, own(bad))
}

func (f followed) next() Snapshot {
	f.t.Helper()
	select {
	case s := <-f.Updates():
		return s
	case <-time.After(time.Minute):
		require.FailNow(f.t, "no update")
		return Snapshot{}
	}
}

func (f followed) wantCommand(command string) {
	f.t.Helper()
	s := f.next()
	require.NoError(f.t, s.Fault)
	require.True(f.t, s.Present)
	require.Equal(f.t, []string{command}, s.Config.MatchCommands)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
}

func replace(t *testing.T, path, text string) {
	t.Helper()
	write(t, path+".new", text)
	require.NoError(t, os.Rename(path+".new", path))
}

func TestFile_DetectsEveryKindOfReplacement(t *testing.T) {
	for name, change := range map[string]func(t *testing.T, path string){
		"written in place": func(t *testing.T, path string) {
			t.Helper()
			write(t, path, idea)
		},
		"renamed over": func(t *testing.T, path string) {
			t.Helper()
			replace(t, path, idea)
		},
		"removed and made again": func(t *testing.T, path string) {
			t.Helper()
			require.NoError(t, os.Remove(path))
			write(t, path, idea)
		},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "reclaim.toml")
			write(t, path, java)
			f := follow(t, path)
			f.wantCommand("java")
			change(t, path)
			s := f.next()
			for s.Config.Inert() { // on a busy machine, the change can take longer than readDelay
				s = f.next()
			}
			require.NoError(t, s.Fault)
			require.Equal(t, []string{"idea"}, s.Config.MatchCommands)
		})
	}
}

// In a mounted ConfigMap, the file is a link to ..data/reclaim.toml, and ..data is a link that is
// replaced by a rename.
func TestFile_DetectsAReplacedSymlink(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"..one": java, "..two": idea} {
		require.NoError(t, os.Mkdir(filepath.Join(dir, name), 0o755))
		write(t, filepath.Join(dir, name, "reclaim.toml"), text)
	}
	require.NoError(t, os.Symlink("..one", filepath.Join(dir, "..data")))
	require.NoError(t, os.Symlink("..data/reclaim.toml", filepath.Join(dir, "reclaim.toml")))
	f := follow(t, filepath.Join(dir, "reclaim.toml"))
	f.wantCommand("java")

	require.NoError(t, os.Symlink("..two", filepath.Join(dir, "..data_tmp")))
	require.NoError(t, os.Rename(filepath.Join(dir, "..data_tmp"), filepath.Join(dir, "..data")))
	f.wantCommand("idea")
}

func TestFile_IsInertWhileMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "not-yet", "reclaim.toml")
		f := followEvents(t, path, nil)
		s := f.next()
		require.NoError(t, s.Fault)
		require.False(t, s.Present)
		require.True(t, s.Config.Inert())

		require.NoError(t, os.Mkdir(filepath.Dir(path), 0o755))
		write(t, path, java)
		f.wantCommand("java")

		require.NoError(t, os.RemoveAll(filepath.Dir(path)))
		require.False(t, f.next().Present)
		require.NoError(t, os.Mkdir(filepath.Dir(path), 0o755))
		write(t, path, idea)
		f.wantCommand("idea")
	})
}

func TestDirectory_IsWatchedWhileItExists(t *testing.T) {
	dir := watchDirectory(filepath.Join(t.TempDir(), "not-yet"), slog.New(slog.DiscardHandler))
	defer dir.close()
	for range 2 {
		require.False(t, dir.ensure())
		require.NoError(t, os.Mkdir(dir.path, 0o755))
		require.True(t, dir.ensure())
		require.NoError(t, os.Remove(dir.path))
		require.True(t, (<-dir.events).Has(fsnotify.Remove))
	}
}

func TestFile_DoesNotReadATruncatedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, events := filepath.Join(t.TempDir(), "reclaim.toml"), make(chan fsnotify.Event)
		write(t, path, java)
		f := followEvents(t, path, events)
		f.wantCommand("java")
		write(t, path, "")
		events <- fsnotify.Event{}
		synctest.Sleep(readDelay / 2)
		write(t, path, idea)
		f.wantCommand("idea")
	})
}

func TestFile_KeepsTheLastValidConfiguration(t *testing.T) {
	path := filepath.Join(t.TempDir(), "reclaim.toml")
	write(t, path, java)
	f := follow(t, path)
	f.wantCommand("java")

	replace(t, path, bad)
	s := f.next()
	require.ErrorContains(t, s.Fault, path+":1: match_commands:")
	require.Equal(t, []string{"java"}, s.Config.MatchCommands)
	require.Equal(t, 1, strings.Count(f.log.String(), "configuration refused"))

	replace(t, path, java)
	f.wantCommand("java")
}

func TestFile_IsInertIfTheFirstFileIsInvalid(t *testing.T) {
	path := filepath.Join(t.TempDir(), "reclaim.toml")
	write(t, path, bad)
	s := follow(t, path).next()
	require.Error(t, s.Fault)
	require.False(t, s.Present)
	require.True(t, s.Config.Inert())
}

func TestFile_WarnsAboutAnEmptyConfiguration(t *testing.T) {
	path := filepath.Join(t.TempDir(), "reclaim.toml")
	write(t, path, "")
	f := follow(t, path)
	s := f.next()
	require.True(t, s.Present)
	require.True(t, s.Config.Inert())
	require.Contains(t, f.log.String(), "both lists are empty")
}

// SIGHUP must work without an inotify event: here the file is behind a link, whose target is not
// watched.
func TestFile_ReloadsImmediately(t *testing.T) {
	elsewhere := filepath.Join(t.TempDir(), "real.toml")
	write(t, elsewhere, java)
	path := filepath.Join(t.TempDir(), "reclaim.toml")
	require.NoError(t, os.Symlink(elsewhere, path))
	f := follow(t, path)
	f.wantCommand("java")

	write(t, elsewhere, idea)
	f.Reload()
	f.wantCommand("idea")
}

func TestFile_PublishesOnlyChanges(t *testing.T) {
	path := filepath.Join(t.TempDir(), "reclaim.toml")
	write(t, path, java)
	f := follow(t, path)
	f.wantCommand("java")

	replace(t, path, "# a comment\n"+java)
	replace(t, path, idea)
	f.wantCommand("idea")
	require.Equal(t, 2, strings.Count(f.log.String(), "configuration loaded"))
}
