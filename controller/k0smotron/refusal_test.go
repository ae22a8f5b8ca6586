package k0smotron

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoinRefusal_NamesOneCauseAndWhoEndsIt(t *testing.T) {
	for needsPerson, causes := range map[bool]map[int]string{
		false: {75: "killIfCommands", 76: "/etc/5spot/keep", 103: "battery", 104: "owner's programs"},
		true: {
			77: "did not pass", 105: "disk", 106: "cannot save and restore", 107: "cannot test", 108: "kubelet's port",
			109: "already has a k0s", 110: "/var/lib/kubelet", 111: "other files", 112: "memoryReserve", 113: "mount namespace",
			114: "hides a file", 115: "Linux 5.5", 116: "writable", 117: "earlier loan", 118: "standard program", 119: "without their ports",
		},
	} {
		for status, cause := range causes {
			reason, refused := JoinRefusal("Process exited with status " + strconv.Itoa(status))
			require.True(t, refused, status)
			require.Equal(t, needsPerson, reason.NeedsPerson(), reason)
			require.Contains(t, reason.Message(), cause)
			for other := range refusals() {
				if other != reason {
					require.NotContains(t, other.Message(), cause)
				}
			}
		}
	}
	require.Contains(t, FirewallUntested.Message(), "is missing, fails or is too old")
	require.True(t, HostNotWritable.NeedsPerson())
	require.False(t, JoinRefusalReason("").NeedsPerson())
}

func TestFailedPast_RecognizesTheMessageOfEarlierReleases(t *testing.T) {
	const stored = "The host already has a k0s that was not installed for this machine. " +
		"Remove that k0s, or correct the address in spec.infrastructureSpec"
	for status, past := range map[int]bool{75: false, 109: false, 103: true, 110: true} {
		require.Equal(t, past, FailedPast("Process exited with status "+strconv.Itoa(status), stored), status)
	}
}

func TestCurrentMessage_ChangesOnlyOutdatedAdvice(t *testing.T) {
	require.Equal(t, PortInUse.Message(), CurrentMessage("A program on the host uses the kubelet's port. Stop that program, or set --port"))
	for reason := range refusals() {
		require.Equal(t, reason.Message(), CurrentMessage(reason.Message()))
	}
	for _, other := range []string{"", "The host", "An annotation is ignored. " + FirewallAtRisk.Message()} {
		require.Equal(t, other, CurrentMessage(other))
	}
}
