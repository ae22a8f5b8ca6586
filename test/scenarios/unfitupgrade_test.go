package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/test/sim"
)

// upgradeWithOtherK0s stores HostUnfit as 1.7.0 to 1.7.16 did for a host with another k0s, and returns
// that condition. meanwhile runs between the refusal and the upgrade.
func (d hostFixture) upgradeWithOtherK0s(meanwhile func(hostFixture)) metav1.Condition {
	d.t.Helper()
	d.add("").Refusal = hostscripts.StatusOtherK0s
	d.w.Pass(15 * time.Minute)
	meanwhile(d)
	d.w.Pass(5 * time.Minute)
	d.w.StopController()
	sm := d.SM().DeepCopy()
	unfit := meta.FindStatusCondition(sm.Status.Conditions, v1alpha1.ConditionHostUnfit)
	unfit.Message = "The host already has a k0s that was not installed for this machine. " +
		"Remove that k0s, or correct the address in spec.infrastructureSpec"
	require.NoError(d.t, d.w.Management.Status().Update(d.t.Context(), sm))
	d.w.StartController(sim.Flags{})
	return *unfit
}

func TestStoredRefusal_KeepsItsTimeAndGetsTheCurrentAdvice(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the host still refuses": func(hostFixture) {},
		"the host sleeps":        func(d hostFixture) { d.Sleep() },
		"an earlier check fails": func(d hostFixture) { d.Refusal = hostscripts.StatusProgramRuns },
	}, func(t *testing.T, d hostFixture, _ string, change func(hostFixture)) {
		stored := d.upgradeWithOtherK0s(change)
		d.w.Always("it is reported", 30*time.Minute, d.isUnfit)
		require.Equal(t, stored.LastTransitionTime, d.Condition(v1alpha1.ConditionHostUnfit).LastTransitionTime)
		require.Equal(t, k0smotron.OtherK0s.Message(), d.Condition(v1alpha1.ConditionHostUnfit).Message)
		require.NotContains(t, d.Condition(v1alpha1.ConditionReady).Message, "Remove that k0s")
	})
}

func TestStoredRefusal_IsClearedByALaterCheck(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.upgradeWithOtherK0s(hostFixture.closeSchedule)
		d.w.Always("it is reported", 5*time.Minute, d.isUnfit)
		d.Refusal = hostscripts.StatusOnBattery
		d.spec(specOpen)
		d.awaitCondition("Ready=False/HostRefuses", "battery")
		d.awaitCondition("HostUnfit=/", "")
	})
}
