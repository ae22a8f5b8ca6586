package scenarios

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/test/sim"
)

// suspendedBy returns status.wake.suspendedBy.
func (d hostFixture) suspendedBy() k0smotron.JoinRefusalReason {
	return k0smotron.JoinRefusalReason(cmp.Or(d.SM().Status.Wake, &v1beta1.WakeStatus{}).SuspendedBy)
}

func TestRefusal_KeepsItsMachineAndEndsSoonAfterItsCause(t *testing.T) {
	for name, status := range map[string]int{
		"program": hostscripts.StatusProgramRuns, "keep": hostscripts.StatusKept, "battery": hostscripts.StatusOnBattery, "memory": hostscripts.StatusMemoryInUse,
	} {
		t.Run(name, func(t *testing.T) {
			withRefusals(t, func(t *testing.T, d hostFixture) {
				d.add("").Refusal = status
				d.awaitCondition("Ready=False/HostRefuses", "")
				d.monitor().staysQuiet(90 * time.Minute)
				d.Refusal = 0
				d.AwaitLent(3 * time.Minute)
				require.Equal(t, 1, d.Joins())
			})
		})
	}
}

func TestRefusal_HostThatItsOwnerKeepsIsNotWoken(t *testing.T) {
	for cause, o := range map[k0smotron.JoinRefusalReason]sim.Options{k0smotron.KeptByOwner: {}, k0smotron.UnknownCause: {NoFailureMessage: true}} {
		withOptions(t, o, func(t *testing.T, d hostFixture) {
			d.Break(sim.KeepFile)
			d.SuspendAfter = 20 * time.Minute
			d.Lock()
			d.w.Add(d.Name, sim.WakeOnLAN)
			d.awaitRefusal(cause)
			d.w.Pass(12 * time.Hour)
			require.Empty(t, d.Packets())

			d.PowerOn()
			d.spec(specClosed)
			d.awaitMachineGone()
			d.w.Pass(time.Minute)
			d.awaitCondition("WakeSuspended=True/KeptByOwner", "")
			require.Equal(t, cause, d.suspendedBy())
		})
	}
}

func TestUnknownCause_StatusSaysWhereToLook(t *testing.T) {
	withOptions(t, sim.Options{NoFailureMessage: true}, func(t *testing.T, d hostFixture) {
		d.Break(sim.NoLogin)
		d.add("").awaitRefusal(k0smotron.UnknownCause)
		require.Equal(t, k0smotron.UnknownCause.Message(), d.SM().Status.Message)
	})
}

// An unknown cause would suspend the waking, which a listed program does not.
func TestUnknownCause_IsNotAssumedBetweenTheTwoWritesOfAFailure(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		has := func(path ...string) bool {
			_, found, _ := unstructured.NestedFieldNoCopy(d.RemoteMachine().Object, path...)
			return found
		}
		d.Start(sim.Program)
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.await("the condition is written", func() bool { return d.RemoteMachine() != nil && has("status", "conditions") })
		readsBetween := 0
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.String() == "get RemoteMachine" && !has("status", "deprecated") {
				readsBetween++
			}
			return sim.Answer{}
		})
		d.annotate(d.SM(), "example.org/reconcile", `"now"`)
		d.w.Always("the cause is never unknown", time.Minute, func() bool {
			return d.Condition(v1beta1.ConditionWakeSuspended).Status == ""
		})
		require.NotZero(t, readsBetween)
		require.NotContains(t, fmt.Sprint(d.Events()), k0smotron.UnknownCause.Message())
		d.awaitRefusal(k0smotron.ProgramRuns)
	})
}

// loseFailureMessage shows the controller a failed join whose failureMessage is overdue.
func (d hostFixture) loseFailureMessage() {
	d.await("the RemoteMachine exists", func() bool { return d.RemoteMachine() != nil && d.Machine() != nil })
	d.setRemoteStatus(`"deprecated":null,"conditions":[{"type":"BootstrapExecSucceeded","status":"False","reason":"InternalError",` +
		`"message":"See the log","lastTransitionTime":"` + time.Now().Add(-time.Minute).UTC().Format(time.RFC3339) + `"}]`)
	d.annotate(d.SM(), "example.org/reconcile", `"now"`)
	d.awaitRefusal(k0smotron.UnknownCause)
	d.awaitCondition("WakeSuspended=True/KeptByOwner", "")
}

func TestUnknownCause_SuspendsWakingUntilAnotherCauseThanKeepIsKnown(t *testing.T) {
	for name, tt := range map[string]struct {
		status      int
		staysOn     time.Duration
		suspendedBy k0smotron.JoinRefusalReason
	}{
		"a listed program":         {hostscripts.StatusProgramRuns, 5 * time.Minute, ""},
		"a failed command":         {1, 5 * time.Minute, ""},
		"keep":                     {hostscripts.StatusKept, 5 * time.Minute, k0smotron.KeptByOwner},
		"a missing program":        {hostscripts.StatusToolMissing, 5 * time.Minute, k0smotron.UnknownCause},
		"a failed reset":           {hostscripts.StatusResetFailed, 5 * time.Minute, k0smotron.UnknownCause},
		"a check that was killed":  {143, 5 * time.Minute, k0smotron.UnknownCause},
		"the host stops answering": {hostscripts.StatusKept, 0, k0smotron.UnknownCause},
	} {
		t.Run(name, func(t *testing.T) {
			withDesk(t, func(t *testing.T, d hostFixture) {
				d.Refusal = tt.status
				d.w.Add(d.Name, sim.WakeOnLAN)
				d.loseFailureMessage()
				d.w.Pass(tt.staysOn)
				d.PowerOff()
				d.w.Pass(20 * time.Minute)
				require.Equal(t, tt.suspendedBy, d.suspendedBy())
				require.Equal(t, tt.suspendedBy == "", len(d.Packets()) > 0)
			})
		})
	}
}

func TestUnknownCause_StillSuspendsWakingAfterAFailedUpload(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.KeepFile)
		d.Break(sim.NoSudo) // the script that tests for the file does not reach the host
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.loseFailureMessage()
		d.w.Pass(5 * time.Minute)
		d.PowerOff()
		d.w.Pass(20 * time.Minute)
		require.Empty(t, d.Packets())
	})
}

func TestUnknownCause_DoesNotEndASuspensionForKeep(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Refusal = hostscripts.StatusKept
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.w.Pass(10 * time.Minute)
		d.loseFailureMessage()
		d.Refusal = hostscripts.StatusProgramRuns
		d.w.Pass(10 * time.Minute)
		d.awaitRefusal(k0smotron.ProgramRuns)
		require.Equal(t, k0smotron.KeptByOwner, d.suspendedBy())
	})
}
