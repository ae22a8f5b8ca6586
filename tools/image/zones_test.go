package main

import (
	"archive/tar"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-containerregistry/pkg/v1/mutate"
)

func textFile(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }

// zoneFile returns a TZif file (RFC 8536) with one abbreviation of three letters and no transitions.
func zoneFile(abbreviation string) *fstest.MapFile {
	zeros := func(n int) string { return strings.Repeat("\x00", n) }
	return textFile("TZif" + zeros(35) + "\x01" + zeros(3) + "\x04" + zeros(6) + abbreviation + zeros(1))
}

func computerWith(version string) fstest.MapFS {
	return fstest.MapFS{
		zoneIndex: textFile("# version " + version + "\nZ America/Vancouver -7 - MST\nZ CET 1 - CET\nZ Etc/UTC 0 - UTC\n" +
			"L Canada/Pacific Chained\nL America/Vancouver Canada/Pacific\nL Etc/UTC Zulu\n"),
		"America/Vancouver": zoneFile("MST"), "localtime": zoneFile("OWN"), "Etc/UTC": zoneFile("OWN"),
	}
}

func goWith(version string) fstest.MapFS {
	return fstest.MapFS{"lib/time/update.bash": textFile("CODE=2020a\nDATA=" + version + "\n")}
}

func TestNewerZones_ChoosesAndPrintsTheVersion(t *testing.T) {
	for name, tt := range map[string]struct {
		dir, goroot fstest.MapFS
		want        string
		copies      bool
	}{
		"newer":           {computerWith("2026a"), goWith("2025c"), "2026a", true},
		"with a suffix":   {computerWith("2026f-dirty"), goWith("2026c"), "2026f", true},
		"the same":        {computerWith("2025c"), goWith("2025c"), "2025c", false},
		"older":           {computerWith("2025b"), goWith("2025c"), "2025c", false},
		"unknown":         {computerWith("unknown"), goWith("2025c"), "2025c", false},
		"no files":        {nil, goWith("2025c"), "2025c", false},
		"only the index":  {fstest.MapFS{zoneIndex: computerWith("2026a")[zoneIndex]}, goWith("2025c"), "2025c", false},
		"Go's is unknown": {computerWith("2025b"), nil, "2025b", true},
		"both unknown":    {nil, nil, "unknown", false},
	} {
		var log strings.Builder
		got, err := newerZones(tt.dir, tt.goroot, &log)
		check(t, err)
		if got.version != tt.want || (len(got.files) > 0) != tt.copies || !strings.Contains(log.String(), "rules "+tt.want) {
			t.Errorf("%s: version %s, %d files, output %q", name, got.version, len(got.files), &log)
		}
	}
}

func TestNewerZones_AddsAliasesButNotTheLocalZone(t *testing.T) {
	dir, log := computerWith("2026f"), &strings.Builder{}
	got, err := newerZones(dir, goWith("2025c"), log)
	check(t, err)
	rules := zoneFile("MST").Data
	want := map[string][]byte{"America/Vancouver": rules, "Canada/Pacific": rules, "Chained": rules, zoneIndex: dir[zoneIndex].Data}
	if !reflect.DeepEqual(got.files, want) || !strings.Contains(log.String(), "keep Go's rules: CET\n") {
		t.Errorf("files %v, output %q", slices.Sorted(maps.Keys(got.files)), log)
	}
}

func TestNewerZones_RefusesAFileThatIsNoZone(t *testing.T) {
	dir := computerWith("2026f")
	dir["CET"] = textFile("text")
	if _, err := newerZones(dir, goWith("2025c"), io.Discard); err == nil {
		t.Error("the file was accepted")
	}
}

// The controller does not run as root, and silently uses Go's rules for a zone that it cannot read.
func TestImage_ZonesAreReadableByEveryUser(t *testing.T) {
	rules := zones{"2026f", map[string][]byte{"Canada/Pacific": zoneFile("MST").Data}}
	image, err := description{zones: rules}.image(binary{"amd64", "go.mod"})
	check(t, err)
	got, archive := map[string]os.FileMode{}, tar.NewReader(mutate.Extract(image))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		check(t, err)
		got[strings.TrimSuffix(header.Name, "/")] = header.FileInfo().Mode()
	}
	const directory = os.ModeDir | 0o755
	want := map[string]os.FileMode{
		"go.mod": 0o755, "usr": directory, "usr/share": directory, zoneDir: directory,
		zoneDir + "/Canada": directory, zoneDir + "/Canada/Pacific": 0o644,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got the modes %v, want %v", got, want)
	}
}

func TestImage_IsReproducibleFromItsOwnZones(t *testing.T) {
	rules, err := newerZones(computerWith("2026f"), goWith("2025c"), io.Discard)
	check(t, err)
	first, err := description{zones: rules}.image(binary{"amd64", "go.mod"})
	check(t, err)
	unpack := exec.CommandContext(t.Context(), "tar", "-xf", "-")
	unpack.Dir, unpack.Stdin = t.TempDir(), mutate.Extract(first)
	check(t, unpack.Run())

	rules, err = newerZones(os.DirFS(unpack.Dir+"/usr/share/zoneinfo"), goWith("2025c"), io.Discard)
	check(t, err)
	second, err := description{zones: rules}.image(binary{"amd64", "go.mod"})
	check(t, err)
	want, err := first.ConfigFile() // it has the digest of the layer
	check(t, err)
	got, err := second.ConfigFile()
	check(t, err)
	if !reflect.DeepEqual(got, want) || got.Config.Labels[zoneLabel] != "2026f" {
		t.Errorf("got %+v, want %+v with the version 2026f", got, want)
	}
}
