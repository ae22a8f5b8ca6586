package k0smotron

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoinRefusal_NamesOneCauseAndWhoEndsIt(t *testing.T) {
	messages := map[string]bool{"": true}
	for needsPerson, causes := range map[bool]map[int]JoinRefusalReason{
		false: {75: ProgramRuns, 76: KeptByOwner, 103: OnBattery, 104: MemoryInUse},
		true: {
			77: HostUnchecked, 105: DiskFull, 106: FirewallAtRisk, 107: FirewallUntested, 108: PortInUse,
			109: OtherK0s, 110: OtherKubelet, 111: ForeignFiles, 112: ReserveTooLarge, 113: NoMountNamespace,
			114: PathHidden, 115: NoNftables, 116: WriteFailed, 117: ResetFailed, 118: ToolMissing, 119: FirewallUnlisted,
		},
	} {
		for status, want := range causes {
			reason, refused := JoinRefusal("Process exited with status " + strconv.Itoa(status))
			require.True(t, refused, status)
			require.Equal(t, want, reason)
			require.Equal(t, needsPerson, reason.NeedsPerson(), reason)
			require.NotContains(t, messages, reason.Message(), "%s has a message of its own", reason)
			messages[reason.Message()] = true
		}
	}
	require.True(t, HostNotWritable.NeedsPerson())
	require.False(t, JoinRefusalReason("").NeedsPerson())
}

func TestFailedPast_FollowsTheOrderOfTheChecks(t *testing.T) {
	for status, past := range map[int]bool{0: false, 1: true, 75: false, 109: false, 103: true, 110: true, 143: false} {
		require.Equal(t, past, FailedPast("Process exited with status "+strconv.Itoa(status), OtherK0s), status)
	}
}

func TestMessage_SaysThatNoKubeRouterLiftsAFirewallRefusal(t *testing.T) {
	require.Contains(t, FirewallAtRisk.Message(), "no version of kube-router")
	require.Contains(t, FirewallUnlisted.Message(), "any version of kube-router")
}

func TestMessage_NamesEachCauseOfASharedStatus(t *testing.T) {
	for reason, remedies := range map[JoinRefusalReason][]string{
		FirewallAtRisk:   {"sudo ufw allow 179,10250/tcp", "docs/start/workstation.md#firewalld-and-ufw", "another table"},
		PortInUse:        {"--port", "metricsPort to 0", "50051"},
		FirewallUnlisted: {"Upgrade iptables", "5spot.finos.org/firewall-saved=never"},
		WriteFailed:      {"/etc", "spec.bootstrapSpec.spec.files", ".NAME.5spot"},
	} {
		for _, remedy := range remedies {
			require.Contains(t, reason.Message(), remedy)
		}
	}
}
