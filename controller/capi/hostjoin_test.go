package capi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

func TestJoinOf_ReadsArgumentsOfK0s(t *testing.T) {
	for _, test := range []struct {
		args, directories []string
		port              string
		external          bool
	}{
		{nil, []string{"/var/lib/k0s"}, "10250", false},
		{[]string{"--data-dir", "/srv/k0s/", "--kubelet-root-dir='/my disk/k'"}, []string{"/srv/k0s", "/my disk/k"}, "10250", false},
		{[]string{"--data-dir=/a --data-dir=/b", "--kubelet-extra-args='--healthz-port=1 --port=10251'"}, []string{"/b"}, "10251", false},
		{[]string{`--data-dir="/srv/$(hostname)"`, "--cri-socket=remote:unix:///run/crio.sock"}, nil, "10250", true},
	} {
		var args []any
		for _, argument := range test.args {
			args = append(args, argument)
		}
		join := joinOf(lent(t, "v1beta2", noSpec, remoteMachine), map[string]any{"args": args})
		require.Equal(t, []any{test.directories, test.port, test.external}, []any{join.Directories, join.KubeletPort, join.ExternalRuntime})
	}
}

func TestBootstrap_HostIsolationLimitsDiskAndKeepsHash(t *testing.T) {
	sm := lent(t, "v1beta2", `{"args":["--kubelet-extra-args=--v=2"]}`, remoteMachine)
	sm.Spec.KillIfCommands, sm.Spec.MemoryReserve = nil, "0"
	before, err := Bootstrap(sm)
	require.NoError(t, err)
	sm.Spec.HostIsolation = v1alpha1.HostIsolationFiles
	after, err := Bootstrap(sm)
	require.NoError(t, err)
	require.Equal(t, []any{`--kubelet-extra-args="` + hostscripts.CgroupFlags + " " + hostscripts.DiskFlags + ` --v=2"`}, after.Object["spec"].(map[string]any)["args"])
	require.False(t, Outdated(before, after))
}
