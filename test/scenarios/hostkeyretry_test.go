package scenarios

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/test/sim"
)

// addKnown adds a machine whose key is recorded.
func (d hostFixture) addKnown(edits ...func(*v1beta1.ScheduledMachine)) {
	d.w.Add(d.Name, openAtNight, func(sm *v1beta1.ScheduledMachine) {
		sm.Annotations = map[string]string{v1beta1.HostKeyAnnotation: d.ownKey()}
		for _, edit := range edits {
			edit(sm)
		}
	})
}

// refuseAndLeave has a known host refuse for a while and leave. It returns the computer that gets its
// address just before k0smotron's next attempt.
func (d hostFixture) refuseAndLeave(refusesFor time.Duration, meanwhile func()) hostFixture {
	isAboutStorms := func(rule sim.Rule) bool { return rule == sim.RuleFewProbes || rule == sim.RuleSteadyStatus }
	d.w.Allow(slices.DeleteFunc(sim.Rules(), isAboutStorms)...) // the others follow the host with the machine's name
	d.Start(sim.Program)
	d.addKnown()
	d.w.Pass(refusesFor)
	meanwhile()
	colleague := d.other("colleague")
	d.Move("home")
	colleague.Move(d.Name)
	d.annotate(d.RemoteMachine(), "example.org/retry", `"now"`)
	d.w.Await("k0s is installed on the other computer", time.Minute, func() bool { return !colleague.Clean() })
	return colleague
}

func (d hostFixture) requireRemoved(colleague hostFixture) {
	d.t.Helper()
	d.w.Await("the Machine is deleted", 2*time.Minute, d.machineDeleted)
	d.await("nothing is left", func() bool { return d.Machine() == nil && d.w.Node(d.Name) == nil && colleague.Clean() })
	d.awaitCondition(keyMismatch, colleague.Key().Fingerprint)
	d.staysOut()
}

func TestRetry_LendsNoOtherComputer(t *testing.T) {
	each(t, map[string]time.Duration{"early": 100 * time.Second, "late": 10*time.Minute + 45*time.Second}, func(_ *testing.T, d hostFixture, _ string, after time.Duration) {
		colleague := d.refuseAndLeave(after, func() {})
		d.w.Await("the Machine is deleted before a Node registers", 3*time.Second, d.machineDeleted)
		d.requireRemoved(colleague)
	})
}

func TestRetry_RemovesAComputerThatHasJoinedBetweenTwoProbes(t *testing.T) {
	each(t, map[string]func(d, colleague hostFixture){
		"at once": func(_, _ hostFixture) {},
		"after a restart during the removal": func(d, colleague hostFixture) {
			allow := d.answer("delete Machine", sim.Answer{Refuse: errors.New("unavailable")})
			d.w.Pass(10 * time.Second)
			colleague.Sleep()
			allow()
			d.awaitCondition("HostAway=True/HostAway", "")
			d.w.KillLeader()
			d.spec(specOtherHost) // the corrected address must not cancel the removal
			d.w.Pass(10 * time.Second)
			colleague.PowerOn()
			d.w.Await("the Machine is deleted", time.Minute, d.machineDeleted)
			d.spec(`"infrastructureSpec":{"spec":{"address":"ws-1"}}`)
		},
	}, func(_ *testing.T, d hostFixture, _ string, then func(d, colleague hostFixture)) {
		colleague := d.refuseAndLeave(10*time.Minute, d.w.StopController)
		d.await("its Node has registered", func() bool { return d.w.Node(d.Name) != nil })
		d.w.Pass(10 * time.Second)
		d.w.StartController(sim.Flags{})
		then(d, colleague)
		d.requireRemoved(colleague)
	})
}

func TestRetry_LendsNoOtherComputerWithoutAScheduledMachine(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		colleague := d.refuseAndLeave(10*time.Minute, func() { d.forceDelete(); d.w.Pass(5 * time.Second) })
		d.await("the other computer is clean", func() bool { return d.Machine() == nil && d.w.Node(d.Name) == nil && colleague.Clean() })
	})
}

func TestFailedExchange_SparesAMachineAloneThatIsSetUp(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.SetUpTime = 20 * time.Second
		d.addKnown()
		d.w.Pass(5 * time.Second)
		d.forceDelete()
		d.w.Pass(5 * time.Second)
		d.Break(sim.NoKeyExchange)
		d.w.Always("the Machine stays", 10*time.Minute, func() bool { return !d.machineDeleted() })
	})
}

func TestRestoredLoan_DoesNotDependOnTheKey(t *testing.T) {
	eachLent(t, "", map[string]func(hostFixture){
		"the ScheduledMachine": func(d hostFixture) { d.recreate(d.SM()) },
		"a Machine that is not mapped yet": func(d hostFixture) {
			d.annotate(d.Machine(), "cluster.x-k8s.io/paused", `""`)
			d.recreate(d.SM(), d.WorkerConfig(), d.RemoteMachine(), d.Machine())
		},
	}, func(_ *testing.T, d hostFixture, restore func(hostFixture)) {
		d.Break(sim.OtherHostKey)
		d.w.StopController()
		restore(d)
		d.w.StartController(sim.Flags{})
		d.staysIn()
	})
}

// plantProbes has each probe of the SSH port pass through a function, which may change its result.
func plantProbes(through func(hostprobe.Key, bool) (hostprobe.Key, bool)) sim.Options {
	return sim.Options{Plant: func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) {
		probe, readKey := r.Hosts.Probe, r.Hosts.ReadKey
		r.Hosts.Probe = func(ctx context.Context, address string) bool {
			_, answers := through(hostprobe.Key{}, probe(ctx, address))
			return answers
		}
		r.Hosts.ReadKey = func(ctx context.Context, address, preferred string) (hostprobe.Key, bool) {
			return through(readKey(ctx, address, preferred))
		}
	}}
}

func TestJoin_SurvivesProbesThatFailUnderLoad(t *testing.T) {
	for name, tt := range map[string]struct {
		answers   bool
		registers time.Duration
	}{"no key": {true, 0}, "no key, and a slow kubelet": {true, 8 * time.Minute}, "no answer": {false, 0}} {
		t.Run(name, func(t *testing.T) {
			busy := false
			withOptions(t, plantProbes(func(key hostprobe.Key, answers bool) (hostprobe.Key, bool) {
				if busy {
					return hostprobe.Key{}, tt.answers
				}
				return key, answers
			}), func(t *testing.T, d hostFixture) {
				d.Break(sim.NoRegistration)
				d.addKnown()
				d.await("there is a Machine", func() bool { return d.Machine() != nil })
				busy = true
				d.w.Always("the join goes on", 20*time.Second+tt.registers, func() bool {
					return !d.machineDeleted() && d.Condition(v1beta1.ConditionHostAway).Reason == ""
				})
				d.Repair(sim.NoRegistration)
				d.AwaitLent(time.Minute)
				d.staysIn()
				require.Nil(t, d.SM().Status.Refusal)
			})
		})
	}
}

// By default, sshguard blocks an address at its 15th probe.
func TestJoin_ProbesThreeTimes(t *testing.T) {
	for name, tt := range map[string]struct{ setUp, registers time.Duration }{
		"quick": {5 * time.Second, 0}, "a slow set-up": {4 * time.Minute, 0}, "a slow kubelet": {5 * time.Second, 4 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			probes := 0
			withOptions(t, plantProbes(func(key hostprobe.Key, answers bool) (hostprobe.Key, bool) {
				probes++
				return key, answers
			}), func(t *testing.T, d hostFixture) {
				d.SetUpTime = tt.setUp
				d.Break(sim.NoRegistration)
				d.addKnown()
				d.w.Pass(tt.registers)
				d.Repair(sim.NoRegistration)
				d.AwaitLent(5 * time.Minute)
				d.w.Pass(time.Hour)
				require.Equal(t, 3, probes, "before the Machine, after the set-up, and when the Node has registered")
			})
		})
	}
}

func TestJoin_ThatIsSlowIsProbedTwiceAMinute(t *testing.T) {
	probes := 0
	withOptions(t, plantProbes(func(key hostprobe.Key, answers bool) (hostprobe.Key, bool) {
		probes++
		return key, answers
	}), func(t *testing.T, d hostFixture) {
		d.SetUpTime = 8 * time.Minute
		d.addKnown()
		d.AwaitLent(10 * time.Minute)
		require.Less(t, probes, 15)
	})
}

func TestRetry_NoEditCancelsTheRemovalOfAnotherComputer(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the recorded key in another form": func(d hostFixture) { d.setKey("ssh-ed25519 " + d.Key().Fingerprint) },
		"disabling and enabling": func(d hostFixture) {
			d.spec(specDisabled)
			d.w.Pass(5 * time.Second)
			d.spec(`"schedule":{"enabled":true}`)
		},
	}, func(_ *testing.T, d hostFixture, _ string, edit func(hostFixture)) {
		colleague := d.refuseAndLeave(10*time.Minute, d.w.StopController)
		d.await("its Node has registered", func() bool { return d.w.Node(d.Name) != nil })
		d.w.Pass(10 * time.Second)
		allow := d.answer("delete Machine", sim.Answer{Refuse: errors.New("unavailable")})
		d.w.StartController(sim.Flags{})
		d.w.Pass(10 * time.Second)
		colleague.Sleep()
		allow()
		d.awaitCondition("HostAway=True/HostAway", "")
		edit(d)
		d.w.Pass(10 * time.Second)
		colleague.PowerOn()
		d.requireRemoved(colleague)
	})
}
