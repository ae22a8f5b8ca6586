package scenarios

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

const (
	listConfigMaps = "list ConfigMap"
	// specNotIsolated keeps the check of the owner's protection from listing DaemonSets, too.
	specNotIsolated = `"hostIsolation":"None"`
	awaitsSettings  = "Waiting to read which checks the host needs"
)

// delayLists delays each list that decides the checks of a host.
func (d hostFixture) delayLists(delay time.Duration) {
	d.answer(listRouters, sim.Answer{Delay: delay})
	d.answer(listConfigMaps, sim.Answer{Delay: delay})
}

// checkedNetwork returns the ports for which the Machine checks its host.
func (d hostFixture) checkedNetwork() string {
	if d.Machine() == nil {
		return ""
	}
	return d.Machine().GetAnnotations()[v1beta1.PodNetworkAnnotation]
}

func TestSlowChild_MachineWaitsForItsChecks(t *testing.T) {
	failed := sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))}
	for name, test := range map[string]struct {
		request string
		answer  sim.Answer
	}{
		"DaemonSets time out": {listRouters, sim.Answer{Delay: time.Minute}},
		"DaemonSets fail":     {listRouters, failed},
		"ConfigMaps fail":     {listConfigMaps, failed},
	} {
		t.Run(name, func(t *testing.T) {
			withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
				d.setMetricsPort("8080")
				d.w.Pass(time.Second) // the controller connects
				end := d.answer(test.request, test.answer)
				d.add(specNotIsolated).awaitCondition("Ready=False/Pending", awaitsSettings+": "+childcluster.ErrNotAnswering.Error())
				d.w.Pass(time.Second) // other controllers add their conditions
				version := d.SM().ResourceVersion
				*probes = 0
				d.w.Always("there is no Machine", 2*time.Minute, func() bool { return d.Machine() == nil })
				require.LessOrEqual(t, *probes, 5)
				require.Equal(t, version, d.SM().ResourceVersion)
				end()
				d.AwaitLent(2 * time.Minute)
				require.Contains(t, d.checkedNetwork(), "bgp-port=179 metrics-port=8080")
			})
		})
	}
}

func TestSlowChild_GetsMachinesWithTheirChecks(t *testing.T) {
	for _, spec := range []string{specNoGrace, specNotIsolated} {
		withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
			d.setMetricsPort("8080")
			d.w.Pass(time.Second)
			d.delayLists(5 * time.Second)
			d.add(spec).awaitCondition("Ready=False/Pending", childcluster.ErrReading.Error())
			d.AwaitLent(2 * time.Minute)
			require.Contains(t, d.checkedNetwork(), "bgp-port=179 metrics-port=8080", spec)
			require.Less(t, *probes, 10, spec)
		})
	}
}

func TestSlowChild_RefusalEndsWhenTheMetricsPortIsTurnedOff(t *testing.T) {
	for _, spec := range []string{specNoGrace, specNotIsolated} {
		withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
			d.setMetricsPort("8080")
			d.w.Pass(time.Second)
			d.delayLists(5 * time.Second)
			d.Refusal = hostscripts.StatusPortInUse
			d.add(spec).w.Pass(2 * time.Minute)
			require.Equal(t, v1beta1.ReasonHostRefuses, d.Condition(v1beta1.ConditionHostUnfit).Reason)
			uid := d.Machine().GetUID()
			*probes = 0
			d.w.Pass(2 * time.Minute)
			require.Equal(t, uid, d.Machine().GetUID(), "nothing has changed")
			require.Less(t, *probes, 10, spec)
			d.setMetricsPort("0")
			d.w.Await("the port is no longer checked", 2*time.Minute, func() bool { return d.checkedNetwork() == "bgp-port=179" })
			d.Refusal = 0
			d.AwaitLent(5 * time.Minute)
		})
	}
}

func TestSlowChild_OldAnswerCreatesNoMachine(t *testing.T) {
	each(t, map[string]struct{ delay, age time.Duration }{
		"of a fast read": {0, 0}, "of a slow read": {time.Second, 2 * time.Minute},
	}, func(t *testing.T, d hostFixture, _ string, first struct{ delay, age time.Duration }) {
		d.w.Pass(time.Second)
		end := d.answer(listRouters, sim.Answer{Delay: first.delay})
		d.other("ws-2").add(specNotIsolated).AwaitLent(time.Minute)
		end()
		d.w.Pass(first.age)
		d.setMetricsPort("8080")
		d.delayLists(5 * time.Second)
		d.add(specNotIsolated).AwaitLent(2 * time.Minute)
		require.Contains(t, d.checkedNetwork(), "metrics-port=8080")
	})
}

func TestSlowChild_DelaysNoDepartureOfAnotherMachine(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"schedule":    func(d hostFixture) { d.spec(specClosed) },
		"kill switch": func(d hostFixture) { d.spec(specKill) },
		"reclaim":     hostFixture.request,
	}, func(_ *testing.T, d hostFixture, end func(hostFixture)) {
		d.delayLists(time.Minute)
		for i := range 40 { // more than there are workers
			d.other(fmt.Sprint("waiting-", i)).add(specNotIsolated)
		}
		d.w.Pass(100 * time.Millisecond)
		end(d)
		d.w.Await("the Node takes no pods", time.Second, func() bool { return !d.Schedulable() })
	})
}

func TestSlowChild_DelaysNoDepartureOfTheMachineThatReads(t *testing.T) {
	each(t, map[string]string{"schedule": specClosed, "kill switch": specKill}, func(_ *testing.T, d hostFixture, _, spec string) {
		d.Refusal = hostscripts.StatusPortInUse
		d.add(specNotIsolated + "," + specNoGrace).w.Pass(time.Minute)
		reading := false
		d.w.Intercept(func(r sim.Request) sim.Answer {
			if r.String() != listRouters {
				return sim.Answer{}
			}
			reading = true
			return sim.Answer{Delay: time.Minute}
		})
		d.await("the controller lists DaemonSets", func() bool { return reading })
		d.spec(spec)
		d.w.Await("the Machine is deleted", time.Second, d.machineDeleted)
	})
}

func TestUnreadableChild_GetsMachinesWithoutTheNetworkChecks(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"forbidden":     func(d hostFixture) { d.forbid(listRouters) },
		"too large":     func(d hostFixture) { d.answer(listRouters, sim.Answer{Refuse: childcluster.ErrTooLarge}) },
		"no connection": func(d hostFixture) { d.w.ChildDown() },
	}, func(t *testing.T, d hostFixture, _ string, hide func(hostFixture)) {
		hide(d)
		d.w.Pass(time.Minute)
		d.add(specNotIsolated + "," + specNoAgent)
		d.w.Await("there is a Machine", time.Second, func() bool { return d.Machine() != nil })
		require.Empty(t, d.checkedNetwork())
	})
}

func TestDistantChild_CostsNoFurtherProbe(t *testing.T) {
	var counts []int
	for _, delay := range []time.Duration{0, 200 * time.Millisecond} {
		withProbeCount(t, func(_ *testing.T, d hostFixture, probes *int) {
			d.w.Pass(time.Second)
			d.delayLists(delay)
			d.add(specNotIsolated).await("there is a Machine", func() bool { return d.Machine() != nil })
			counts = append(counts, *probes)
		})
	}
	require.Equal(t, counts[0], counts[1])
}

// The child cluster overrules the annotation, so the Machine rightly skips the test for IPv6.
func TestSlowChild_ReplacesNoMachineWhileItIsRead(t *testing.T) {
	withProbeCount(t, func(_ *testing.T, d hostFixture, _ *int) {
		d.w.Pass(time.Second)
		d.Refusal = hostscripts.StatusKept
		d.add(specNotIsolated).annotate(d.SM(), v1beta1.KubeRouterAnnotation, `"dual-stack"`)
		d.w.Pass(3 * time.Minute)
		uid := d.Machine().GetUID()
		d.delayLists(time.Second)
		d.w.Always("the Machine is kept", 5*time.Minute, func() bool { return d.Machine() != nil && d.Machine().GetUID() == uid })
	})
}

// The reconcile that ends a hold has not read the child cluster. If the answer to its status write is lost
// and the watch lags, the retry finds the hold in the cache and the release in the API server.
func TestEndOfHold_CreatesNoMachineWithoutAReading(t *testing.T) {
	eachLent(t, specNoGrace+`,"returnAfter":"10m"`, map[string]bool{"without Pod Security": false, "with it": true},
		func(t *testing.T, d hostFixture, protected bool) {
			checks, end := d.checkedNetwork(), d.reclaim().ReturnsAt.Time
			if !protected {
				d.without(sim.PodSecurity()[1])
			}
			d.w.Pass(time.Until(end) - time.Second)
			d.w.Lag("ScheduledMachine", 3*time.Second)
			lost := false
			d.w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() != "patch ScheduledMachine/status" || lost {
					return sim.Answer{}
				}
				lost = true
				return sim.Answer{Lose: true}
			})
			d.w.Pass(2 * time.Minute)

			require.True(t, lost)
			if protected {
				require.Equal(t, checks, d.checkedNetwork())
			} else {
				require.Equal(t, 1, d.Joins())
			}
		})
}
