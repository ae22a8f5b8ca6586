package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExtendBootstrap_AnyCommandMayStartAVPN(t *testing.T) {
	for version, fields := range map[string][]string{
		"v1beta1": {"preStartCommands", "postStartCommands"},
		"v1beta2": {"preK0sCommands", "postK0sCommands"},
	} {
		for _, field := range fields {
			require.Contains(t, uploadsFor(version, map[string]any{field: []any{"tailscale up"}}), "\nnode-ip unknown\n", field)
			require.NotContains(t, uploadsFor(version, map[string]any{field: []any{"true"}}), "\nnode-ip unknown\n", field)
		}
	}
}
