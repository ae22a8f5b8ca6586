package check

import "5spot.finos.org/node-reclaim/controller/k0smotron"

// isolation warns about machines whose pods can read the owner's files. Files instead of Full is how
// a platform allows the owner's networks.
func isolation(sm *machine) []Finding {
	switch {
	case !k0smotron.GetsJoinCheck(sm):
		return warning("spec.hostIsolation applies only to hosts that k0smotron provisions over SSH", "isolate the pods yourself; see docs/concepts/isolation.md")
	case !sm.Spec.HostIsolation.HidesFiles():
		return warning("pods can reach the owner's files and networks", "set spec.hostIsolation to Full; see docs/concepts/isolation.md")
	}
	return ok("the owner's files are hidden")
}
