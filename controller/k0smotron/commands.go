package k0smotron

import (
	"slices"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// HasOwnJoinCommands reports whether the bootstrap template has commands that run during a join.
func HasOwnJoinCommands(sm *v1alpha1.ScheduledMachine) bool {
	spec := specOf(sm.Spec.BootstrapSpec)
	return slices.ContainsFunc([]string{"preK0sCommands", "postK0sCommands", "preStartCommands", "postStartCommands"}, func(field string) bool {
		commands, _ := listOf(spec, field)
		return len(commands) > 0
	})
}
