package installer

import (
	"io/fs"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/systemd"
)

// Paths on a host.
const (
	ProgramPath = "/usr/local/bin/5spot-reclaim-agent"
	UnitPath    = "/etc/systemd/system/" + systemd.UnitName
	// RecordPath is the record of the installed files. The agent checks whether it exists: without
	// an installer, a missing label has no meaning.
	RecordPath = "/var/lib/5spot-reclaim-agent/installed.json"

	machineIDPath = "/etc/machine-id"
	// lockPath is in the directory of the record, where only root can write. Otherwise any user
	// could hold the lock.
	lockPath = "/var/lib/5spot-reclaim-agent/lock"
	// serversPath exists only while KubeletServers runs.
	serversPath = "/var/lib/5spot-reclaim-agent/servers"
	// readyPath is in the pod's own volume, to which the host's users have no access.
	readyPath = "/run/5spot-installer/ready"

	programMode fs.FileMode = 0o755
	textMode    fs.FileMode = 0o644
)

// installed returns the agent's files in the order of their installation. Each is valid without the
// later ones.
func installed() []string { return []string{ProgramPath, reclaim.ConfigPath, UnitPath} }

// guardUnitPath exists from the join of a host with a guard until its clean-up.
const guardUnitPath = "/etc/systemd/system/5spot-guard.service"
