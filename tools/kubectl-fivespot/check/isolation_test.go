package check

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIsolation_WarnsUnlessFilesAreHidden(t *testing.T) {
	const spec = `spec: {%s bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfig, spec: {}},
  infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {%s: a}}}`
	for _, tt := range []struct{ field, remote, want string }{
		{"", "address", "ok "},
		{"hostPriority: Normal,", "address", "ok "},
		{"hostPriority: Normal,", "pool", "ok "},
		{"hostIsolation: Mounts,", "address", "warning .*set spec.hostIsolation"},
		{"hostIsolation: Files,", "address", "ok "},
		{"hostIsolation: Full,", "address", "ok "},
		{"hostIsolation: None,", "pool", "warning .*applies only to"},
		{"", "pool", "error .*set spec.hostIsolation to None"},
	} {
		sm := fromYAML[machine](t, fmt.Sprintf(spec, tt.field, tt.remote))
		require.Regexp(t, tt.want, fmt.Sprint(isolation(&sm)), "%+v", tt)
	}
}
