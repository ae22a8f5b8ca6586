package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/test/framework/stored"
	"5spot.finos.org/node-reclaim/test/sim"
)

// storedStatus returns the status of the ScheduledMachine in a fixture.
func storedStatus(t *testing.T, fixture string) v1beta1.ScheduledMachineStatus {
	t.Helper()
	var sm v1beta1.ScheduledMachine
	first, _, _ := strings.Cut(string(stored.Read(t, fixture)), "\n---\n")
	require.NoError(t, yaml.UnmarshalStrict([]byte(first), &sm))
	return sm.Status
}

// upgradeFrom restarts the controller with a status that an earlier release has stored.
func (d hostFixture) upgradeFrom(status v1beta1.ScheduledMachineStatus) {
	d.t.Helper()
	d.w.StopController()
	sm := d.SM().DeepCopy()
	sm.Status = *status.DeepCopy()
	require.NoError(d.t, d.w.Management.Status().Update(d.t.Context(), sm))
	d.w.StartController(sim.Flags{})
}

// upgradeWithOtherK0s upgrades from 1.7.0 with a host that has another k0s, and returns the time of the
// stored refusal. meanwhile runs between the refusal and the upgrade.
func (d hostFixture) upgradeWithOtherK0s(meanwhile func(hostFixture)) metav1.Time {
	d.t.Helper()
	d.add("").Refusal = hostscripts.StatusOtherK0s
	d.w.Pass(15 * time.Minute)
	meanwhile(d)
	d.w.Pass(5 * time.Minute)
	status := storedStatus(d.t, "1.7.0/objects/unfit.yaml")
	d.upgradeFrom(status)
	return meta.FindStatusCondition(status.Conditions, v1beta1.ConditionHostUnfit).LastTransitionTime
}

func (d hostFixture) requireRefusal(reason k0smotron.JoinRefusalReason, since metav1.Time) {
	d.t.Helper()
	refusal, unfit := d.SM().Status.Refusal, d.Condition(v1beta1.ConditionHostUnfit)
	require.NotNil(d.t, refusal)
	require.EqualValues(d.t, reason, refusal.Reason)
	require.Equal(d.t, "ws-1:22", refusal.Address)
	require.True(d.t, since.Equal(&refusal.Since) && since.Equal(&unfit.LastTransitionTime), "%v: %v, %v", since, refusal, unfit)
	require.Equal(d.t, reason.Message(), unfit.Message)
	require.Contains(d.t, d.Condition(v1beta1.ConditionReady).Message, reason.Message())
}

func TestStoredRefusal_KeepsItsTimeAndGetsTheCurrentAdvice(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the host still refuses": func(hostFixture) {},
		"the host sleeps":        func(d hostFixture) { d.Sleep() },
		"an earlier check fails": func(d hostFixture) { d.Refusal = hostscripts.StatusProgramRuns },
	}, func(_ *testing.T, d hostFixture, _ string, change func(hostFixture)) {
		since := d.upgradeWithOtherK0s(change)
		d.w.Always("it is reported", 30*time.Minute, d.isUnfit)
		d.requireRefusal(k0smotron.OtherK0s, since)
	})
}

func TestStoredRefusal_IsClearedByALaterCheck(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.upgradeWithOtherK0s(hostFixture.closeSchedule)
		d.w.Always("it is reported", 5*time.Minute, d.isUnfit)
		d.Refusal = hostscripts.StatusOnBattery
		d.spec(specOpen)
		d.awaitRefusal(k0smotron.OnBattery)
		d.awaitCondition("HostUnfit=/", "")
		require.Nil(t, d.SM().Status.Refusal)
	})
}

// The host is off, so only the stored message can tell the reason.
func TestStoredRefusal_KeepsEachReason(t *testing.T) {
	type refusal struct {
		Reason  k0smotron.JoinRefusalReason
		Message string
	}
	var refusals []refusal
	require.NoError(t, yaml.Unmarshal(stored.Read(t, "1.7.18/refusals.yaml"), &refusals))
	cases := map[string]refusal{}
	for _, r := range refusals {
		if r.Reason.NeedsPerson() {
			cases[string(r.Reason)] = r
		}
	}
	require.Len(t, cases, 16)
	cases["a mistyped annotation"] = refusal{k0smotron.FirewallAtRisk, fmt.Sprintf("The annotation %s is ignored: set it to none, ipv4, ipv6 or dual-stack. %s",
		v1beta1.KubeRouterAnnotation, cases["FirewallAtRisk"].Message)}
	each(t, cases, func(t *testing.T, d hostFixture, _ string, r refusal) {
		d.PowerOff()
		d.add("").w.Pass(15 * time.Minute)
		status := storedStatus(t, "1.7.18/objects/unfit.yaml")
		unfit := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionHostUnfit)
		unfit.Message = r.Message
		d.upgradeFrom(status)
		d.w.Always("it is reported", 5*time.Minute, d.isUnfit)
		d.requireRefusal(r.Reason, unfit.LastTransitionTime)
	})
}

func TestStoredSuspension_KeepsItsCause(t *testing.T) {
	each(t, map[string]k0smotron.JoinRefusalReason{
		"1.4.0/objects/kept.yaml": k0smotron.KeptByOwner, "1.7.18/objects/kept.yaml": k0smotron.KeptByOwner,
		"1.7.18/objects/unknown-cause.yaml": k0smotron.UnknownCause, "2.0.0/objects/kept.yaml": k0smotron.KeptByOwner,
		"2.0.0/objects/unknown-cause.yaml": k0smotron.UnknownCause,
	}, func(t *testing.T, d hostFixture, fixture string, cause k0smotron.JoinRefusalReason) {
		status := d.upgradeAsleep(fixture)
		d.w.Pass(26 * time.Hour)
		require.Empty(t, d.Packets())
		require.Equal(t, cause, d.suspendedBy())
		require.Equal(t, status.WakeSuspension(), d.SM().Status.WakeSuspension())

		d.Refusal = hostscripts.StatusProgramRuns
		d.PowerOn()
		d.awaitRefusal(k0smotron.ProgramRuns)
		d.w.Pass(time.Minute)
		require.Equal(t, cause == k0smotron.KeptByOwner, d.suspendedBy() != "", "a later check only ends an unknown cause")
	})
}

func TestStoredWakeRecord_KeepsItsPause(t *testing.T) {
	for _, fixture := range []string{"1.7.18/objects/refused.yaml", "1.7.18/objects/waking.yaml"} {
		withDesk(t, func(t *testing.T, d hostFixture) {
			want := d.upgradeAsleep(fixture).Wake
			d.w.Pass(time.Minute)
			require.Equal(t, fmt.Sprint(want), fmt.Sprint(d.SM().Status.Wake), fixture)
			require.Empty(t, d.Packets())
		})
	}
}

// upgradeAsleep upgrades from the status of a fixture while the host is off, and returns that status.
func (d hostFixture) upgradeAsleep(fixture string) v1beta1.ScheduledMachineStatus {
	d.t.Helper()
	d.w.StopController()
	d.PowerOff()
	sm := d.w.Add(d.Name, sim.WakeOnLAN).SM().DeepCopy()
	sm.Status = storedStatus(d.t, fixture)
	require.NoError(d.t, d.w.Management.Status().Update(d.t.Context(), sm.DeepCopy()))
	d.w.StartController(sim.Flags{})
	return sm.Status
}
