package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// zoneDir is where Go looks for a zone before it uses the rules that the program embeds.
	zoneDir = "usr/share/zoneinfo"
	// zoneIndex has the version of the rules, and names all zones and aliases.
	zoneIndex = "tzdata.zi"
	zoneLabel = "org.finos.5spot.tzdata.version"
)

// zones are the time zone rules of an image.
type zones struct {
	version string
	// files is the content of zoneDir. It is empty if the embedded rules apply.
	files map[string][]byte
}

// newerZones returns the newer of the rules in dir and those that the Go in goroot embeds, and prints
// their version. An unknown version counts as the older one. Given an image's zoneDir, it returns the
// same rules again, which hack/verify-release.sh relies on.
func newerZones(dir, goroot fs.FS, log io.Writer) (zones, error) {
	// A file that cannot be read leaves its version unknown.
	index, _ := fs.ReadFile(dir, zoneIndex)
	script, _ := fs.ReadFile(goroot, "lib/time/update.bash")
	ofFiles, ofGo := versionAfter("# version ", index), versionAfter("DATA=", script)
	chosen := zones{version: cmp.Or(ofGo, "unknown")}
	if ofFiles > ofGo {
		files, err := readZones(dir, zoneNames(index), log)
		if err != nil {
			return zones{}, err
		}
		if len(files) > 0 {
			files[zoneIndex] = index
			chosen = zones{ofFiles, files}
		}
	}
	fmt.Fprintf(log, "image: time zone rules %s (Go: %s, this computer: %s)\n",
		chosen.version, cmp.Or(ofGo, "unknown"), cmp.Or(ofFiles, "unknown"))
	return chosen, nil
}

// versionAfter returns a version such as 2026f from the line that starts with prefix, or "".
func versionAfter(prefix string, text []byte) string {
	if found := regexp.MustCompile(`(?m)^` + prefix + `(\d{4}[a-z]+)`).FindSubmatch(text); found != nil {
		return string(found[1])
	}
	return ""
}

// zoneNames maps each zone and alias of the index to its zone. A listing of the directory would include
// localtime, and lack the aliases that some distributions package separately, such as Canada/Pacific.
func zoneNames(index []byte) map[string]string {
	names := map[string]string{}
	for line := range strings.Lines(string(index)) {
		switch fields := strings.Fields(line); {
		case len(fields) > 2 && fields[0] == "Z":
			names[fields[1]] = fields[1]
		case len(fields) > 2 && fields[0] == "L" && fs.ValidPath(fields[2]):
			names[fields[2]] = fields[1]
		}
	}
	for name := range names {
		for range len(names) { // an alias may name another alias
			names[name] = cmp.Or(names[names[name]], names[name])
		}
	}
	// UTC never changes, and a mount on /etc/localtime in a container replaces its file.
	maps.DeleteFunc(names, func(_, zone string) bool { return zone == "Etc/UTC" })
	return names
}

// readZones returns the file of each name, and prints the names that have none.
func readZones(dir fs.FS, names map[string]string, log io.Writer) (map[string][]byte, error) {
	files := map[string][]byte{}
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		content, err := fs.ReadFile(dir, names[name])
		if errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, name)
			continue
		}
		if err == nil {
			_, err = time.LoadLocationFromTZData(name, content)
		}
		if err != nil {
			return nil, fmt.Errorf("reading the time zone %s: %w; reinstall tzdata, or set TZDIR", name, err)
		}
		files[name] = content
	}
	if len(missing) > 0 {
		fmt.Fprintln(log, "image: these time zones have no file, and keep Go's rules:", strings.Join(missing, " "))
	}
	return files, nil
}
