package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestJoinRefusal(t *testing.T) {
	const failed = "failed to provision RemoteMachine: failed to run command: ssh session wait: Process exited with status "
	for message, want := range map[string]JoinRefusalReason{
		failed + "75":               ProgramRuns,
		failed + "76":               KeptByOwner,
		failed + "77. Reason was: ": HostUnchecked,
		"failed to provision RemoteMachine: failed to upload file: failed to open remote file for writing": HostNotWritable,
		failed + "1":   "",
		failed + "175": "",
		failed + "750": "",
		failed:         "",
		"":             "",
		"failed to provision RemoteMachine: failed to connect to host: dial tcp 192.0.2.75:76: connection refused": "",
	} {
		reason, refused := JoinRefusal(message)
		require.Equal(t, want, reason, message)
		require.Equal(t, want != "", refused, message)
	}
}

func TestJoinOf_RecognizesStandardKubeletDirectory(t *testing.T) {
	sm := &v1beta1.ScheduledMachine{}
	standard := func(args ...any) bool { return joinOf(sm, map[string]any{"args": args}).StandardKubeletDirectory }
	require.True(t, standard("--kubelet-root-dir=/var/lib/kubelet", "--debug"))
	require.True(t, standard("--kubelet-root-dir", `"/var/lib/kubelet/"`))
	require.True(t, standard("--kubelet-extra-args=--root-dir=/var/lib/kubelet"))
	require.False(t, standard("--kubelet-root-dir=/var/lib/kubelet-lent"))
}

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
		join := joinOf(&v1beta1.ScheduledMachine{}, map[string]any{"args": args})
		require.Equal(t, []any{test.directories, test.port, test.external}, []any{join.Directories, join.KubeletPort, join.ExternalRuntime})
	}
}

func TestLendWhileLocked_ReachesTheHostAndOutdatesItsCheck(t *testing.T) {
	sm := &v1beta1.ScheduledMachine{Spec: v1beta1.ScheduledMachineSpec{KillIfCommands: []string{"idea"}}}
	before := joinCheck(sm)
	sm.Spec.LendWhileLocked = true
	require.NotEqual(t, before, joinCheck(sm))
	require.True(t, joinOf(sm, map[string]any{}).LendWhileLocked)
}

func TestJoinOf_LeavesPortToWorkerProfile(t *testing.T) {
	for argument, want := range map[string]bool{
		"--debug":                                false,
		"--profile=desk":                         true,
		"--profile desk":                         true,
		"--kubelet-extra-args=--profiling=false": false,
	} {
		join := joinOf(&v1beta1.ScheduledMachine{}, map[string]any{"args": []any{argument}})
		require.Equal(t, want, join.PortInProfile, argument)
	}
	both := map[string]any{"args": []any{"--profile=desk", "--kubelet-extra-args=--port=10260"}}
	require.False(t, joinOf(&v1beta1.ScheduledMachine{}, both).PortInProfile, "the flag overrides the profile")
}

func TestJoinOf_KnowsOwnDiskThresholds(t *testing.T) {
	for argument, want := range map[string]bool{
		`--kubelet-extra-args="--eviction-hard=nodefs.available<5Gi"`: true,
		"--profile=desks": true,
		"--kubelet-extra-args=--eviction-soft=nodefs.available<5Gi": false,
	} {
		join := joinOf(&v1beta1.ScheduledMachine{}, map[string]any{"args": []any{argument}})
		require.Equal(t, want, join.OwnDiskThresholds, argument)
	}
}
