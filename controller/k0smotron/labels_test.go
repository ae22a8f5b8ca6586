package k0smotron

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKubeletLabels_FindsLabelsInBothFlags(t *testing.T) {
	for args, want := range map[string]map[string]string{
		"--labels=rack=4,node-role.kubernetes.io/worker=": {"rack": "4", "node-role.kubernetes.io/worker": ""},
		"--kubelet-extra-args=--node-labels=rack=4":       {"rack": "4"},
		"${GPU:+--labels=gpu=}":                           {"gpu": Computed},
		"--labels=rack=4 --taints=infra:NoExecute":        {"rack": "4"},
	} {
		sm := manifest(t, samplePrefix+"server.yaml")
		sm.Spec.BootstrapSpec.Spec.Raw = fmt.Appendf(nil, `{"args":[%q]}`, args)
		require.Equal(t, want, KubeletLabels(sm), args)
	}
}
