package k0smotron

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSetsRoleLabel_FindsOnlyRoleLabels(t *testing.T) {
	for args, want := range map[string]bool{
		"--labels=rack=4,node-role.kubernetes.io/worker=":                    true,
		"--kubelet-extra-args=--node-labels=node-role.kubernetes.io/worker=": true,
		"${GPU:+--labels=node-role.kubernetes.io/gpu=}":                      true,
		"--labels=kubernetes.io/role=desk,a.node-role.kubernetes.io/b=":      false,
		"--labels=rack=4 --taints=node-role.kubernetes.io/infra:NoExecute":   false,
	} {
		sm := manifest(t, samplePrefix+"server.yaml")
		sm.Spec.BootstrapSpec.Spec.Raw = fmt.Appendf(nil, `{"args":[%q]}`, args)
		require.Equal(t, want, SetsRoleLabel(sm), args)
	}
}
