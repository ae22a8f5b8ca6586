package scenarios

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// slowRead is longer than a reconcile waits for the child cluster's policies, and ends before the timeout.
var slowRead = sim.Answer{Delay: 8 * time.Second}

// awaitRetry waits until the controller requests another join attempt. The function that it returns
// reports whether a further request has followed.
func (d hostFixture) awaitRetry() (retried func() bool) {
	d.t.Helper()
	attempt := func() string { return d.RemoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation] }
	last := attempt()
	retried = func() bool { return d.RemoteMachine() != nil && attempt() != last }
	d.w.Await("the join is retried", 3*time.Minute, retried)
	last = attempt()
	return retried
}

func TestJoinRetry_WaitsWhileTheProtectionCannotBeRead(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.addRefusing("")
		retried := d.awaitRetry()
		end := d.answer(getBinding, sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))})
		d.w.Always("the Machine stays without a retry", 10*time.Minute, func() bool { return !d.machineDeleted() && !retried() })
		end()
		d.await("the join is retried", retried)
	})
}

func TestJoinRetry_WaitsForASlowReadOfTheProtection(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.addRefusing("")
		retried := d.awaitRetry()
		d.w.Pass(100 * time.Second) // the next retry is due in 20 s, when the last result is too old
		d.answer(getBinding, slowRead)
		d.without(sim.PodSecurity()...)
		d.await("the Machine is deleted", func() bool {
			require.False(t, retried())
			return d.machineDeleted()
		})
	})
}

// No machine wants to join after the first, so the result that has let it join is not refreshed.
func TestProtection_ExpiredResultLetsNoHostJoin(t *testing.T) {
	eachLent(t, "", map[string]time.Duration{"no longer current": 20 * time.Second, "expired": time.Hour},
		func(t *testing.T, d hostFixture, age time.Duration) {
			d.answer(getBinding, slowRead)
			d.without(sim.PodSecurity()...)
			d.w.Pass(age)
			added := d.other("ws-2").add("")
			added.awaitKeptOut(v1beta1.ReasonNoPodSecurity, "")
			require.Zero(t, added.Joins())
		})
}

func TestProtection_ExpiredResultIsNotReported(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		restore := d.without(sim.PodSecurity()...)
		d.add("").awaitCondition("Ready=False/"+v1beta1.ReasonNoPodSecurity, "")
		d.delete()
		restore()
		d.w.Pass(time.Hour)
		d.answer(getBinding, slowRead)
		added := d.other("ws-2").add("")
		added.awaitCondition("Ready=False/Pending", "Waiting to verify")
		require.Nil(t, added.Machine())
		added.AwaitLent(2 * time.Minute)
	})
}

// The pause after the owner has switched the host off ends during the failure, and does not begin again.
func TestWake_FailedReadOfTheProtectionOnlyDelaysIt(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Start(sim.Program)
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.w.Pass(5 * time.Minute)
		d.PowerOff()
		end := d.answer(getBinding, sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))})
		d.w.Always("the host is not woken", 30*time.Minute, func() bool { return len(d.Packets()) == 0 })
		end()
		d.w.Await("the host is woken", 3*time.Minute, d.On)
	})
}
