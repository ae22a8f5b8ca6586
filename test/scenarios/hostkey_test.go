package scenarios

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const keyMismatch = "Ready=False/" + v1beta1.ReasonHostKeyMismatch

func (d hostFixture) recordedKey() string { return d.SM().Annotations[v1beta1.HostKeyAnnotation] }

func (d hostFixture) ownKey() string { return d.Name + ":22 ssh-ed25519 " + d.Key().Fingerprint }

func (d hostFixture) setKey(value string) {
	d.annotate(d.SM(), v1beta1.HostKeyAnnotation, strconv.Quote(value))
}

func (d hostFixture) endLoan() {
	d.t.Helper()
	d.spec(specClosed + "," + specNoGrace)
	d.awaitOut(v1beta1.PhaseInactive)
}

func TestHostKey_AnotherKeyKeepsTheMachineOutUntilItIsAccepted(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		require.Equal(t, d.ownKey(), d.recordedKey())
		first := d.Key().Fingerprint
		d.endLoan()
		d.Break(sim.OtherHostKey)
		d.spec(specOpen)
		d.awaitKeptOut(v1beta1.ReasonHostKeyMismatch, first)
		require.Nil(t, d.WorkerConfig())

		d.setKey(regexp.MustCompile(`host-key=(.*)' --field-manager=5spot`).FindStringSubmatch(d.SM().Status.Message)[1])
		d.AwaitLent(time.Minute)
		require.Equal(t, d.ownKey(), d.recordedKey())
	})
}

func TestHostKey_MustBeProvedOnlyIfItIsRecorded(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.NoKeyExchange)
		d.add("").AwaitLent(time.Minute)
		require.Empty(t, d.recordedKey())
		d.endLoan()
		d.setKey(d.ownKey())
		d.spec(specOpen)
		d.awaitKeptOut(v1beta1.ReasonHostKeyMismatch, "proves no host key")
		d.Repair(sim.NoKeyExchange)
		d.AwaitLent(2 * time.Minute)
	})
}

func TestHostKey_RemovesAMachineThatHasNotJoined(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.endLoan()
		d.Start(sim.Program)
		d.spec(specOpen)
		d.awaitCondition("Ready=False/HostRefuses", "")
		d.w.Pass(10*time.Minute + 45*time.Second) // between two attempts of k0smotron
		d.Break(sim.OtherHostKey)
		d.w.Await("the Machine is deleted", 31*time.Second, d.machineDeleted)
		d.Close(sim.Program)
		d.awaitKeptOut(v1beta1.ReasonHostKeyMismatch, d.Key().Fingerprint)
		require.True(t, d.Clean())
	})
}

// During the first minutes of a join, only the waking probes the host, after the steps of the state.
func TestHostKey_RemovesAMachineWhoseJoinHasJustBegun(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.SetUpTime = 4 * time.Minute
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.awaitCondition("Ready=False/WaitingForInfrastructure", "")
		d.setKey(d.ownKey())
		d.Break(sim.OtherHostKey)
		d.w.KillLeader()
		d.await("the Machine is deleted", d.machineDeleted)
	})
}

func TestHostKey_IsThatOfTheHostWhichHasJoined(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.addRefusing("")
		d.w.Pass(10 * time.Minute)
		require.Empty(t, d.recordedKey())
		d.Break(sim.OtherHostKey)
		d.w.Pass(time.Minute)
		d.w.KillLeader()
		d.Close(sim.Program)
		d.AwaitLent(5 * time.Minute)
		require.Equal(t, d.ownKey(), d.recordedKey())
	})
}

func TestHostKey_DoesNotAffectALoanOrItsEnd(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"schedule":    hostFixture.endLoan,
		"reclaim":     func(d hostFixture) { d.reclaim() },
		"kill switch": func(d hostFixture) { d.spec(specKill); d.awaitOut(v1beta1.PhaseTerminated) },
		"deletion":    func(d hostFixture) { d.delete(); d.awaitOut("") },
	}, func(t *testing.T, d hostFixture, end func(hostFixture)) {
		recorded := d.recordedKey()
		d.Break(sim.OtherHostKey)
		d.staysIn()
		require.Equal(t, recorded, d.recordedKey())
		end(d)
	})
}

func TestHostKey_AnEditedAddressStartsAfresh(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.endLoan()
		d.Break(sim.OtherHostKey)
		d.Move("ws-9")
		d.spec(specOtherHost + "," + specOpen)
		d.AwaitLent(time.Minute)
		require.Equal(t, "ws-9:22 ssh-ed25519 "+d.Key().Fingerprint, d.recordedKey())
	})
}

func TestHostKey_AnOperatorsValueIsCheckedFirstAndKept(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		given := "ssh-ed25519 " + d.Key().Fingerprint
		d.add(specClosed).setKey(given)
		d.Break(sim.OtherHostKey)
		d.spec(specOpen)
		d.awaitKeptOut(v1beta1.ReasonHostKeyMismatch, given)
		d.Repair(sim.OtherHostKey)
		d.AwaitLent(2 * time.Minute)
		require.Equal(t, given, d.recordedKey())
	})
}

func TestHostKey_IsRecordedAgainAndARefusalBlocksNothing(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		allow := d.forbid("patch ScheduledMachine")
		d.annotate(d.SM(), v1beta1.HostKeyAnnotation, "null") // as kubectl replace does
		d.staysIn()
		require.Equal(t, v1beta1.PhaseActive, d.Phase())
		allow()
		d.await("it is recorded", func() bool { return d.recordedKey() == d.ownKey() })
	})
}

func TestHostKey_ASilentHostIsWoken(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.w.Lent(d.Name, sim.WakeOnLAN)
		d.endLoan()
		d.Sleep()
		d.Break(sim.OtherHostKey)
		d.spec(specOpen)
		d.await("the host is on", d.On)
		d.awaitCondition(keyMismatch, "")
	})
}
