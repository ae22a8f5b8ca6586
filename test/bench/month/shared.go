package main

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/spotschedule"
	"5spot.finos.org/node-reclaim/test/sim"
)

// sharedCauses are the incidents that a new Machine does not repair.
func sharedCauses() []incident {
	return []incident{
		incident{name: "the registry is down for 24 hours", early: true, strike: loseRegistry}.with(sim.NoAgentImage),
		{name: "two joins fail, and the hosts are off for a day between them", early: true, strike: failTwice},
		{name: "the hosts lose the child's API server for 20 minutes, and answer over SSH", each: breakFor(sim.NoAPI, 20*time.Minute)},
		{name: "the office is offline for 12 minutes", each: breakFor(sim.NoNetwork, 12*time.Minute)},
		brokenRelease(),
		{name: "the installer's image takes 11 minutes", early: true, each: do(func(h *sim.Host) { h.PullTime = 11 * time.Minute })},
		incident{name: "a webhook that runs only on lent Nodes blocks the installer (simulated as a missing image)", early: true}.with(sim.NoAgentImage),
		{name: "DHCP gives each host the address of another, and the specs are corrected", strike: rotateAddresses},
		deletedSchedule(),
		webhookDown(),
		{name: "the disks fill up while pods run", each: diskPressure(true), repair: diskPressure(false)},
	}
}

func webhookDown() incident {
	var stop func()
	strike := func(_ *testing.T, w *sim.World, hosts []*sim.Host) {
		for _, h := range hosts {
			h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{"20-18"} })
		}
		stop = w.Intercept(func(r sim.Request) sim.Answer {
			if r.String() == "create K0sWorkerConfig" {
				return sim.Answer{Refuse: apierrors.NewInternalError(errors.New("failed calling webhook"))}
			}
			return sim.Answer{}
		})
	}
	return incident{name: "k0smotron's webhook is down when the schedule opens", early: true, strike: strike, restore: func(*sim.World) { stop() }}
}

func diskPressure(short bool) step {
	return do(func(h *sim.Host) {
		if h.Node() != nil {
			h.SetPressure(corev1.NodeDiskPressure, short)
		}
	})
}

func loseRegistry(t *testing.T, w *sim.World, hosts []*sim.Host) {
	apply(t, w, do(func(h *sim.Host) { h.Break(sim.NoAgentImage) }), hosts...)
	w.Pass(24*time.Hour - repairDelay)
}

func breakFor(defect sim.Defect, d time.Duration) step {
	return func(_ *testing.T, w *sim.World, h *sim.Host) {
		h.Break(defect)
		w.At(time.Now().Add(d), func() { h.Repair(defect) })
	}
}

func failTwice(t *testing.T, w *sim.World, hosts []*sim.Host) {
	const attempt = 16 * time.Minute
	apply(t, w, breakFor(sim.NoRegistration, attempt+24*time.Hour+attempt), hosts...)
	w.Pass(attempt)
	apply(t, w, do((*sim.Host).PowerOff), hosts...)
	w.Pass(24 * time.Hour)
	apply(t, w, do((*sim.Host).PowerOn), hosts...)
	w.Pass(attempt)
}

func brokenRelease() incident {
	var undo func()
	return incident{
		name: "an agent release crashes, with `maxUnavailable: 1`",
		strike: func(_ *testing.T, w *sim.World, hosts []*sim.Host) {
			first := slices.Clone(hosts)
			slices.Reverse(first) // the host whose owner stays away
			undo = w.RollOutBrokenAgent(first, 1)
		},
		restore: func(*sim.World) { undo() },
	}
}

func rotateAddresses(_ *testing.T, _ *sim.World, hosts []*sim.Host) {
	for n, h := range hosts {
		address := hosts[(n+1)%len(hosts)].Name
		h.Move(address)
		h.Edit(sim.Address(address))
	}
}

// deletedSchedule fails the run unless the machines leave when the deleted schedule would have closed.
func deletedSchedule() incident {
	const version, kind = spotschedule.Group + "/v1alpha1", "TimeBasedSpotSchedule"
	var restore func()
	strike := func(t *testing.T, w *sim.World, hosts []*sim.Host) {
		create := func(hours string) *unstructured.Unstructured {
			schedule := &unstructured.Unstructured{}
			require.NoError(t, yaml.Unmarshal(fmt.Appendf(nil, "{apiVersion: %s, kind: %s, metadata: {name: fleet, namespace: %s}, "+
				"spec: {daysOfWeek: [mon-sun], hoursOfDay: [%q], timezone: UTC}}", version, kind, sim.Namespace, hours), schedule))
			require.NoError(t, w.Management.Create(t.Context(), schedule))
			return schedule
		}
		schedule := create("19")
		for _, h := range hosts {
			h.Edit(func(sm *v1beta1.ScheduledMachine) {
				sm.Spec.Schedule = v1beta1.Schedule{APIVersion: version, Kind: kind, Name: "fleet"}
			})
		}
		w.Pass(time.Minute)
		require.NoError(t, w.Management.Delete(t.Context(), schedule))
		restore = func() {
			require.False(t, slices.ContainsFunc(hosts, func(h *sim.Host) bool { return h.Containers() > 0 }), "pods run after the schedule has closed")
			create("0-23")
		}
	}
	return incident{name: "a shared schedule is deleted an hour before it closes", strike: strike, restore: func(*sim.World) { restore() }}
}
