package match

import (
	"regexp"
	"slices"

	"github.com/prometheus/procfs"
)

// updateUnit matches the units with which Debian, Ubuntu, Fedora and RHEL update a host. Their
// arguments name packages and keyrings, so a daily check would match "steam" or "firefox". snapd
// mounts a new revision and runs its hooks in units of their own. The names are complete, because a
// prefix would also match the owner's "dnf-automatic-mirror".
var updateUnit = regexp.MustCompile(`^((` +
	`apt-(daily|daily-upgrade|listchanges|news)|unattended-upgrades|esm-cache|ua-timer|update-notifier-(download|motd)|` +
	`dnf5?-(makecache|automatic(-download|-install|-notifyonly)?)|dnf5daemon-server|rhsmcertd|rpm-ostreed(-automatic)?|` +
	`packagekit|flatpak-system-helper|fwupd(-refresh)?|snapd` +
	`)\.service|snap-[^/]+\.mount|snap\.[^/.]+\.hook\.[^/]+\.scope)$`)

// isAvahi reports whether a unit is the mDNS responder. It shows the host name in its arguments, so
// "idea" would always match on a host named ideacentre.
func isAvahi(unit string) bool { return unit == "avahi-daemon.service" }

// inSystemUnit reports whether a process belongs to a system unit of the host that is wanted. A unit
// of the same name in a user's systemd or in a container is the owner's.
func (v Vantage) inSystemUnit(cgroups []procfs.Cgroup, wanted func(unit string) bool) bool {
	return slices.ContainsFunc(cgroups, func(cgroup procfs.Cgroup) bool {
		path, _ := v.absolute(cgroup)
		return len(path) > 1 && path[0] == "system.slice" && wanted(path[1])
	})
}
