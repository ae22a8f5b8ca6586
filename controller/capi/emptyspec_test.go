package capi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestInfrastructure_RefusesAnEmptySpecOnlyForARemoteMachine(t *testing.T) {
	for kind, refused := range map[string]bool{"RemoteMachine": true, "DockerMachine": false} {
		sm := &v1beta1.ScheduledMachine{}
		template := &sm.Spec.InfrastructureSpec
		template.APIVersion, template.Kind, template.Spec.Raw = "infrastructure.cluster.x-k8s.io/v1beta2", kind, []byte("{}")
		_, err := Infrastructure(sm)
		require.Equal(t, refused, err != nil, "%s: %v", kind, err)
	}
}
