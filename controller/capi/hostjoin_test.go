package capi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

func TestBootstrap_HostIsolationLimitsDiskAndKeepsHash(t *testing.T) {
	sm := lent(t, "v1beta2", `{"args":["--kubelet-extra-args=--v=2"]}`, remoteMachine)
	sm.Spec.KillIfCommands, sm.Spec.MemoryReserve = nil, "0"
	before, err := Bootstrap(sm)
	require.NoError(t, err)
	sm.Spec.HostIsolation = v1beta1.HostIsolationFiles
	after, err := Bootstrap(sm)
	require.NoError(t, err)
	require.Equal(t, []any{`--kubelet-extra-args="` + hostscripts.CgroupFlags + " " + hostscripts.EvictionFlags + ` --v=2"`}, after.Object["spec"].(map[string]any)["args"])
	require.False(t, Outdated(before, after))
}

func TestBootstrap_DedicatedIPReplacesLeftOverObject(t *testing.T) {
	sm := lent(t, "v1beta2", noSpec, remoteMachine)
	shared, err := Bootstrap(sm)
	require.NoError(t, err)
	sm.Spec.HostNetworking = v1beta1.HostNetworkingDedicated
	dedicated, err := Bootstrap(sm)
	require.NoError(t, err)
	require.True(t, Outdated(shared, dedicated), "the host would join in the owner's network")
	require.Equal(t, dedicated.GetLabels()[v1beta1.MACAddressLabel], Machine(sm).GetLabels()[v1beta1.MACAddressLabel])
}
