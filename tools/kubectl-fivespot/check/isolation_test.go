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
		{"", "address", "warning .*set spec.hostIsolation"},
		{"hostIsolation: Mounts,", "address", "warning .*set spec.hostIsolation"},
		{"hostIsolation: Files,", "address", "ok "},
		{"hostIsolation: Full,", "address", "ok "},
		{"hostIsolation: Full,", "pool", "warning .*applies only to"},
	} {
		sm := fromYAML[machine](t, fmt.Sprintf(spec, tt.field, tt.remote))
		require.Regexp(t, tt.want, fmt.Sprint(isolation(&sm)), "%+v", tt)
	}
}
