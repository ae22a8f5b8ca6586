package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/controller/schedule"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// localZone returns the IANA name of the user's time zone. known is false if it returns the system's
// zone instead of the one in TZ, or UTC instead of the system's, as on Windows.
func localZone() (name string, known bool) {
	for i, source := range []string{cmp.Or(strings.TrimPrefix(os.Getenv("TZ"), ":"), "/etc/localtime"), "/etc/localtime"} {
		if link, err := os.Readlink(source); err == nil && filepath.IsAbs(source) && !strings.Contains(source, "zoneinfo/") {
			source = link
		}
		name = regexp.MustCompile(`^(.*zoneinfo/)?(posix/|right/)?`).ReplaceAllString(source, "")
		if _, err := schedule.ParseZone("TZ", name); err == nil && name != "" {
			return name, i == 0
		}
	}
	return "UTC", false
}

// hasLocalZone reports whether the local zone shows where the user is. Jump hosts and containers have
// UTC wherever they are.
func hasLocalZone() bool {
	name, known := localZone()
	return known && !regexp.MustCompile(`^(Etc/)?(UTC|UCT|Universal|Zulu|Greenwich|GMT([+-]?0)?|Factory)$`).MatchString(name)
}

// checkZones returns an error if a new machine with an owner would get a time zone that is only a guess.
func checkZones(machines []*lend.Machine) error {
	if hasLocalZone() {
		return nil
	}
	var names []string
	for _, m := range machines {
		if sm, err := m.Typed(); err == nil && !m.Exists && m.HasDefaultZone && sm.Spec.HasOwner() {
			names = append(names, sm.Name)
		}
	}
	if names == nil {
		return nil
	}
	return fmt.Errorf("%s could be lent at the wrong hours, because this computer's time zone is UTC or unknown; "+
		"give --timezone with the owner's zone, for example America/New_York or UTC", some(names))
}

// zoneNotes warns if a host gets the local zone instead of one from the template.
func (o *lendOptions) zoneNotes(hosts []inventory.Host, model lend.Model) []string {
	lacksZone := func(h inventory.Host) bool { return h.Timezone == "" }
	if o.like == "" || !model.NeedsZone() || !hasLocalZone() || !slices.ContainsFunc(hosts, lacksZone) {
		return nil
	}
	local, _ := localZone()
	if model.DefaultZone(local) != local {
		return []string{"Warning: " + model.GetName() + " has no timezone and runs in UTC, and so do its copies; give --timezone for another zone."}
	}
	return []string{"Warning: the template has no timezone, so the schedule uses yours, " + local + "; give --timezone for another one."}
}

// describeZones returns a sentence with the time zones of the new machines, or "".
func describeZones(machines []*lend.Machine) string {
	var zones []string
	for _, m := range machines {
		if zone := m.Field("schedule.timezone"); zone != "" && !m.Exists && !slices.Contains(zones, zone) {
			zones = append(zones, zone)
		}
	}
	if zones == nil {
		return ""
	}
	sentence := "Time zone: " + strings.Join(zones, ", ") + "."
	if local, _ := localZone(); !slices.Equal(zones, []string{local}) {
		sentence += " The table has this computer's time."
	}
	return sentence
}
