package schedule

import (
	"archive/zip"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// embeddedArchive returns the zip file in the source of time/tzdata. GOROOT/lib/time has the same
// file, but some distributions package Go without that directory.
func embeddedArchive(t *testing.T) *zip.Reader {
	t.Helper()
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	require.NoError(t, err)
	source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "src/time/tzdata/zzipdata.go"))
	require.NoError(t, err)
	_, literal, _ := strings.Cut(string(source), "const zipdata =")
	data, err := strconv.Unquote(strings.TrimSpace(literal))
	require.NoError(t, err, "time/tzdata does not declare zipdata as one string")
	archive, err := zip.NewReader(strings.NewReader(data), int64(len(data)))
	require.NoError(t, err)
	return archive
}

// zonesOfGo returns the zones that time/tzdata embeds in the controller. Unlike the files of most
// systems, they describe the coming years by a rule instead of a list.
func zonesOfGo(t *testing.T) (zones []*time.Location) {
	t.Helper()
	archive := embeddedArchive(t)
	for _, file := range archive.File {
		data, err := fs.ReadFile(archive, file.Name)
		require.NoError(t, err)
		zone, err := time.LoadLocationFromTZData(file.Name, data)
		require.NoError(t, err)
		zones = append(zones, zone)
	}
	require.Greater(t, len(zones), 400)
	return zones
}

// TestSchedule_AgreesWithBruteForceInEveryZone searches from shortly before the end of each leap
// year until 2064, and from shortly before random changes of the offset.
func TestSchedule_AgreesWithBruteForceInEveryZone(t *testing.T) {
	t.Parallel()
	const step = 15 * time.Minute // all offsets are multiples of this
	for seed, zone := range zonesOfGo(t) {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		for year := 2028; year <= 2064; year += 4 {
			spec, covered := drawWindow(random)
			s := parsed(t, spec)
			s.zone = zone
			events := []time.Time{time.Date(year+1, 1, 1, 0, 0, 0, 0, time.UTC)}
			if change, _ := time.Date(year, 1, random.IntN(4*365), 0, 0, 0, 0, zone).ZoneBounds(); change.Year() >= 2026 {
				events = append(events, change)
			}
			for _, event := range events {
				from := event.Add(-time.Duration(random.IntN(200)) * step).Truncate(step)
				active, want := covered(from.In(zone)), from
				for covered(want.In(zone)) == active && want.Sub(from) < 15*24*time.Hour {
					want = want.Add(step)
				}
				next := s.NextStart
				if active {
					next = s.NextEnd
				}
				if got, found := next(from); found != (covered(want.In(zone)) != active) || found && !got.Equal(want) {
					t.Fatalf("%+v in %s from %s: next edge %s, want %s", spec, zone, from, got, want)
				}
			}
		}
	}
}

func TestNextStart_CrossesTheEndOfALeapYear(t *testing.T) {
	t.Parallel()
	s := parsed(t, excepted(window("UTC", "mon-sun", "0-23"), "2028-12-24/2029-01-02"))
	for _, s.zone = range zonesOfGo(t) {
		start, _ := s.NextStart(instant(t, "2026-12-25T18:00:00Z"))
		require.Equal(t, time.Date(2029, 1, 3, 0, 0, 0, 0, s.zone).UTC(), start, s.zone)
	}
}
