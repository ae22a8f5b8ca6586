package hostprobe

import (
	"context"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestListens(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.True(t, Listens(t.Context(), listener.Addr().String()))
	require.NoError(t, listener.Close())
	require.False(t, Listens(t.Context(), listener.Addr().String()))
}

// Behind a gateway, the kubelet's port at the same address belongs to another computer.
func TestNotClean_DoesNotProbeTheKubeletOfAGateway(t *testing.T) {
	listens := func(context.Context, string) bool { return true }
	for port, want := range map[string]string{"22": v1beta1.ReasonKubeletRuns, "2201": ""} {
		sm := &v1beta1.ScheduledMachine{}
		sm.Status.LastKubeletPort = "10250"
		sm.Spec.InfrastructureSpec.APIVersion, sm.Spec.InfrastructureSpec.Kind = "infrastructure.cluster.x-k8s.io/v1beta1", "RemoteMachine"
		sm.Spec.InfrastructureSpec.Spec.Raw = []byte(`{"address":"gateway","port":` + port + `}`)
		reason, _, err := Hosts{Probe: listens, Kubelet: listens}.NotClean(t.Context(), sm, Verdict{})
		require.NoError(t, err)
		require.Equal(t, want, reason, port)
	}
}

func TestNotClean_DoesNotRepeatTheCallersProbe(t *testing.T) {
	sm := &v1beta1.ScheduledMachine{}
	sm.Spec.InfrastructureSpec = v1beta1.ObjectTemplate{APIVersion: "infrastructure.cluster.x-k8s.io/v1beta1", Kind: "RemoteMachine"}
	sm.Spec.InfrastructureSpec.Spec.Raw = []byte(`{"address":"ws-1"}`)
	hosts := Hosts{Probe: func(context.Context, string) bool { t.Error("probed"); return true }}
	for known, want := range map[Verdict]string{{Answers: true}: "", {Waiting: "it is off"}: v1beta1.ReasonHostSilent} {
		reason, _, err := hosts.NotClean(t.Context(), sm, known)
		require.NoError(t, err)
		require.Equal(t, want, reason)
	}
}
