package scenarios

import (
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

// loseAddress suspends the host until its Node is silent, and returns the computer that gets its address.
func (d hostFixture) loseAddress() hostFixture {
	d.Sleep()
	d.Move("asleep")
	d.w.Pass(2 * time.Minute)
	printer := d.other("printer")
	printer.Move(d.Name)
	return printer
}

func (d hostFixture) holdsVolume() bool {
	return !d.machineDeleted() && !d.nodeGone() && !childcluster.NodeOf(d.Node()).OutOfService
}

// obey sets an annotation as the command in a condition's message does.
func (d hostFixture) obey(condition, annotation string) {
	d.t.Helper()
	command := regexp.MustCompile(`annotate --overwrite sm ws-1 '?` + annotation + `=([^']*?)'? --field-manager`)
	found := command.FindStringSubmatch(d.Condition(condition).Message)
	require.NotNil(d.t, found, d.Condition(condition).Message)
	d.annotate(d.SM(), annotation, strconv.Quote(found[1]))
}

func TestOtherComputer_FreesNoVolume(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"during the loan":     func(hostFixture) {},
		"the schedule closes": func(d hostFixture) { d.spec(specClosed) },
		"deletion":            hostFixture.delete,
		"kill switch":         func(d hostFixture) { d.spec(specKill) },
		"kill switch at the start of the controller": func(d hostFixture) {
			d.w.StopController()
			d.spec(specKill)
			d.w.StartController(sim.Flags{})
		},
		"an old request": func(d hostFixture) {
			d.w.Allow(sim.RuleNodeGone, sim.RuleOneEvent)
			d.annotateNode(reclaim.AnnotationRequestedAt, time.Now().Add(-2*time.Minute).UTC().Format(time.RFC3339))
			d.request()
		},
	}, func(t *testing.T, d hostFixture, end func(hostFixture)) {
		d.runJobPod("writer", claimedDisk)
		printer := d.loseAddress()
		end(d)
		d.w.Always("the Node keeps its volume", 30*time.Minute, d.holdsVolume)
		d.awaitCondition("HostAway=True/HostAway", printer.Key().Fingerprint)
		require.Regexp(t, "^Wake the real host", d.Condition(v1beta1.ConditionHostAway).Message)
		require.Nil(t, d.SM().Status.Refusal)

		d.w.ChildDown()
		d.w.StartController(sim.Flags{})
		d.w.Always("it keeps it while the Node cannot be read", 20*time.Minute, d.holdsVolume)
		d.w.ChildUp()
		printer.Break(sim.NoKeyExchange)
		d.w.Always("it keeps it if no key is proved", 30*time.Minute, d.holdsVolume)
	})
}

func TestOtherComputer_FreesNoVolumeOfAHostThatSleptDuringAnOutage(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.w.StopController()
		d.loseAddress()
		d.spec(specKill)
		d.w.StartController(sim.Flags{})
		d.w.Always("the Node keeps its volume", 10*time.Minute, d.holdsVolume)
	})
}

func TestOtherComputer_TheWaitForVolumesCanBeEnded(t *testing.T) {
	ways := map[string]func(hostFixture){
		"host-off":    func(d hostFixture) { d.obey(v1beta1.ConditionHostAway, v1beta1.HostOffAnnotation) },
		"abandon":     func(d hostFixture) { d.obey(v1beta1.ConditionHostAway, v1beta1.AbandonAnnotation) },
		"the new key": func(d hostFixture) { d.obey(v1beta1.ConditionHostAway, v1beta1.HostKeyAnnotation) },
		"the flag":    func(d hostFixture) { d.w.StartController(sim.Flags{AssumeHostOffAfter: 10 * time.Minute}) },
		"no key":      func(d hostFixture) { d.annotate(d.SM(), v1beta1.HostKeyAnnotation, "null") },
		"no Node":     func(d hostFixture) { require.NoError(d.t, d.w.Child.Delete(d.t.Context(), d.Node().DeepCopy())) },
		"the host":    func(d hostFixture) { d.Move(d.Name); d.PowerOn() },
	}
	for name, spec := range map[string]string{"closed": specClosed, "kill switch": specKill} {
		t.Run(name, func(t *testing.T) {
			eachLent(t, specNoGrace, ways, func(t *testing.T, d hostFixture, end func(hostFixture)) {
				d.runJobPod("writer", claimedDisk)
				d.loseAddress()
				d.spec(spec)
				d.w.Always("the Node keeps its volume", 15*time.Minute, d.holdsVolume)
				require.Equal(t, v1beta1.ReasonHostAway, blocked(d.Host))
				end(d)
				d.w.Await("the Machine is deleted", 7*time.Minute, d.machineDeleted)
			})
		})
	}
}

func TestOtherComputer_HostOffFreesTheVolumeAtOnceDuringTheLoan(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.loseAddress()
		d.w.Pass(15 * time.Minute)
		d.obey(v1beta1.ConditionHostAway, v1beta1.HostOffAnnotation)
		d.await("the volume is released", func() bool { return !d.holdsVolume() })
	})
}

func TestOtherKey_DelaysNoRemovalThatIsSafe(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"a Node without volumes": func(d hostFixture) { d.loseAddress(); d.spec(specKill) },
		"a kubelet that reports": func(d hostFixture) {
			d.runJobPod("writer", claimedDisk)
			d.w.Pass(2 * time.Minute) // a new connection may follow an outage
			d.Break(sim.OtherHostKey)
			d.spec(specKill)
		},
		"a fresh request": func(d hostFixture) {
			d.w.Allow(sim.RuleNodeGone)
			d.runJobPod("writer", claimedDisk)
			d.loseAddress()
			d.request()
		},
	}, func(_ *testing.T, d hostFixture, end func(hostFixture)) {
		end(d)
		d.w.Await("the Machine is deleted", 20*time.Second, d.machineDeleted)
	})
}

func TestDeletedNode_EndsTheWaitForVolumes(t *testing.T) {
	eachLent(t, specNoGrace, map[string]string{"open": "", "closed": specClosed, "kill switch": specKill}, func(t *testing.T, d hostFixture, spec string) {
		d.runJobPod("writer", claimedDisk)
		d.Sleep()
		d.w.Pass(2 * time.Minute)
		d.spec(spec)
		d.await("the host may write", func() bool { return d.SM().Status.HostMayWrite })
		require.NoError(t, d.w.Child.Delete(t.Context(), d.Node().DeepCopy()))
		d.await("the wait is over", func() bool { return !d.SM().Status.HostMayWrite })
		d.awaitCondition("HostAway=True/HostAway", "or for 7 days")
	})
}

func TestOtherComputer_FreesNoVolumeIfTheDrainTimesOutDuringAnOutage(t *testing.T) {
	withLent(t, specNoGrace, func(_ *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.blockEvictions()
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/Draining", "pods left")
		d.w.StopController()
		d.loseAddress()
		d.w.Pass(time.Hour)
		d.w.StartController(sim.Flags{})
		d.w.Always("the Node keeps its volume", 10*time.Minute, d.holdsVolume)
	})
}
