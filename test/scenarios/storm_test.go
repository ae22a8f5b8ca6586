package scenarios

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/test/sim"
)

// addDue adds machines without pods that are due now.
func (d hostFixture) addDue(count int, spec string) (hosts fleet) {
	for i := range count {
		added := d.other(fmt.Sprint("due-", i)).add(spec)
		added.Capacity, hosts = 0, append(hosts, added.Host)
	}
	return hosts
}

func (d hostFixture) awaitActive(hosts fleet, limit time.Duration) {
	d.t.Helper()
	isActive := func(h *sim.Host) bool { return h.Phase() == v1beta1.PhaseActive }
	d.w.Await("all are Active", limit, func() bool { return hosts.count(isActive) == len(hosts) })
}

func TestFailedReading_ProbesNoHostOfAFleet(t *testing.T) {
	for name, test := range map[string]struct {
		spec, request string
		answer        sim.Answer
	}{
		"workstations, ConfigMaps time out": {"", listConfigMaps, sim.Answer{Delay: time.Minute}},
		"workstations, ConfigMaps fail":     {"", listConfigMaps, webhookFails},
		"servers, DaemonSets time out":      {specServer, listRouters, sim.Answer{Delay: time.Minute}},
	} {
		t.Run(name, func(t *testing.T) {
			withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
				d.w.Pass(time.Second) // the controller connects
				repair := d.answer(test.request, test.answer)
				hosts := d.addDue(8, test.spec)
				d.w.Pass(30 * time.Second)
				version := hosts[0].SM().ResourceVersion
				d.w.Pass(2 * time.Minute)
				require.Zero(t, *probes)
				require.Equal(t, version, hosts[0].SM().ResourceVersion)
				require.Contains(t, hosts[0].SM().Status.Message, awaitsSettings)
				repair()
				d.awaitActive(hosts, 2*time.Minute)
			})
		})
	}
}

func TestFailedCreation_KeepsItsBackoff(t *testing.T) {
	for _, machines := range []int{1, 12} {
		withDesk(t, func(t *testing.T, d hostFixture) {
			d.w.Pass(time.Second)
			attempts := map[string]int{}
			repair := d.w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() != "create Machine" {
					return sim.Answer{}
				}
				attempts[r.Key.Name]++
				return sim.Answer{Delay: time.Second, Refuse: webhookFails.Refuse} // the others wait in the join queue
			})
			hosts := d.addDue(machines, "")
			d.w.Pass(2 * time.Minute)
			clear(attempts)
			d.w.Pass(4 * time.Minute)
			require.Len(t, attempts, machines)
			for name, count := range attempts {
				require.LessOrEqual(t, count, 8, "%s of %d machines", name, machines)
			}
			repair()
			d.awaitActive(hosts, 2*time.Minute)
		})
	}
}

// withOneJoinAtATime runs a scenario with three machines, of which the first joins for 20 seconds and the
// others wait. A reading of the child cluster has expired by then.
func withOneJoinAtATime(t *testing.T, scenario func(*testing.T, hostFixture, fleet)) {
	limit := func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) { r.Joins.Limit = 1 }
	withOptions(t, sim.Options{Plant: limit}, func(t *testing.T, d hostFixture) {
		d.w.Pass(time.Second)
		var hosts fleet
		for i, spec := range []string{specServer, "", specServer} {
			added := d.other(fmt.Sprint("due-", i)).add(spec)
			added.SetUpTime, hosts = 20*time.Second, append(hosts, added.Host)
			d.w.Pass(time.Second)
		}
		scenario(t, d, hosts)
	})
}

func TestJoinQueue_SlowReadingKeepsThePlace(t *testing.T) {
	withOneJoinAtATime(t, func(t *testing.T, d hostFixture, hosts fleet) {
		d.answer(getBinding, slowRead)
		d.await("the second has a Machine", func() bool { return hosts[1].Machine() != nil })
		require.Nil(t, hosts[2].Machine())
	})
}

func TestJoinQueue_FailedReadingFreesThePlace(t *testing.T) {
	withOneJoinAtATime(t, func(t *testing.T, d hostFixture, hosts fleet) {
		d.answer(getBinding, webhookFails)
		d.w.Await("the third has a Machine", 25*time.Second, func() bool { return hosts[2].Machine() != nil })
		require.Nil(t, hosts[1].Machine())
	})
}

// randomAnswer depends only on the seed, the request and the time. Each kind of request to each cluster
// has good and bad spells of 20 seconds.
func randomAnswer(seed uint64, r sim.Request) sim.Answer {
	draw := func(what ...any) *rand.Rand {
		hash := fnv.New64a()
		_, _ = fmt.Fprint(hash, what...)
		return rand.New(rand.NewPCG(seed, hash.Sum64()))
	}
	spell, request := draw(r.String(), r.Child, time.Now().Unix()/20), draw(r.String(), r.Key, time.Now().UnixNano())
	share := []float64{0, 0, 0, 0.1, 0.5, 1}[spell.IntN(6)]
	if request.Float64() >= share {
		return sim.Answer{}
	}
	delay := time.Duration(request.Int64N(int64(20 * time.Second)))
	return []sim.Answer{webhookFails, {Lose: true}, {Delay: delay / 4}, {Delay: delay, Refuse: webhookFails.Refuse}}[spell.IntN(4)]
}

// The rules of the simulation check the probes and the writes of the status.
func TestRandomFailures_AllJoinSoonAfterTheLast(t *testing.T) {
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			withOptions(t, sim.Options{Seed: seed}, func(t *testing.T, d hostFixture) {
				repair := d.w.Intercept(func(r sim.Request) sim.Answer { return randomAnswer(seed, r) })
				hosts := d.addDue(30, "")
				for _, server := range hosts[:10] {
					d.other(server.Name).spec(specServer)
				}
				d.w.Pass(2 * time.Minute)
				require.Positive(t, hosts.count(func(h *sim.Host) bool { return h.Phase() != v1beta1.PhaseActive }), "the failures have had no effect")
				repair()
				d.awaitActive(hosts, 2*time.Minute)
			})
		})
	}
}
