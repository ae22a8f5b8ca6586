package scenarios

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestAddress_HasOneMachineAtATime(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		first, second := w.Add("ws-1"), w.Add("twin", sim.Address("ws-1"))
		w.Pass(10 * time.Minute)
		if first.Machine() == nil {
			first, second = second, first
		}
		require.Equal(t, v1beta1.PhaseActive, first.Phase())
		require.Zero(t, second.Joins())
		require.Contains(t, second.Condition(v1beta1.ConditionAddressInUse).Message, "ScheduledMachine "+first.Name)

		first.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Enabled = new(false) })
		second.AwaitPhase(v1beta1.PhaseActive, 10*time.Minute)
		require.Empty(t, second.Condition(v1beta1.ConditionAddressInUse))
	})
}

func TestAddress_StaysWithItsOwnerAfterAReclaim(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		twin := d.w.Add("twin", sim.Address("ws-1"))
		d.Start(sim.Program)
		d.w.Always("there is no second Machine", time.Hour, func() bool { return twin.Joins() == 0 })
	})
}

func addCluster(t *testing.T, w *sim.World, namespace string) {
	cluster := capi.EmptyCluster()
	cluster.SetNamespace(namespace)
	cluster.SetName(sim.ClusterName)
	require.NoError(t, w.Management.Create(t.Context(), cluster))
}

// withoutIsolation lets the machine of another tenant join, whose child cluster is not simulated.
func withoutIsolation(sm *v1beta1.ScheduledMachine) {
	sm.Spec.HostIsolation = v1beta1.HostIsolationNone
}

func TestAddress_KeepsTenantsApart(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		addCluster(t, w, "team-b")
		w.Host("ws-1")
		other := sim.NewScheduledMachine("secret", sim.Address("ws-1"), withoutIsolation)
		other.Namespace = "team-b"
		require.NoError(t, w.Management.Create(t.Context(), other))
		w.Pass(time.Minute)

		h := w.Add("ws-1")
		w.Pass(time.Minute)
		require.Contains(t, h.SM().Status.Message, "in use by another ScheduledMachine")
		require.NotRegexp(t, "team-b|secret", h.SM().Status.Message)
		h.AwaitLent(5 * time.Minute) // the other Machine never gets onto the host
	})
}

func TestAddress_IsNotBlockedByATenantThatWasNeverOnTheHost(t *testing.T) {
	each(t, map[string]string{
		"a Job that does nothing": `{"address":"ws-1","provisionJob":{"sshCommand":"true"}}`,
		"changed after the join":  `{"address":"own"}`,
	}, func(t *testing.T, d hostFixture, _ string, spec string) {
		other := sim.NewScheduledMachine(d.other("own").Name, withoutIsolation)
		other.Namespace, other.Spec.InfrastructureSpec.Spec.Raw = "team-b", []byte(spec)
		addCluster(t, d.w, other.Namespace)
		require.NoError(t, d.w.Management.Create(t.Context(), other))
		d.w.Pass(time.Minute)
		remote, err := capi.InfrastructureOf(other, nil)
		require.NoError(t, err)
		provisioned := client.RawPatch(types.MergePatchType, []byte(`{"status":{"initialization":{"infrastructureProvisioned":true}}}`))
		require.NoError(t, d.w.Management.Status().Patch(t.Context(), capi.Machine(other), provisioned))
		d.patch(d.w.Management, remote, `{"spec":{"address":"ws-1"}}`)
		d.patch(d.w.Management, other, `{"spec":{"infrastructureSpec":{"spec":{"address":"ws-1"}}}}`)
		d.add("").AwaitLent(10 * time.Minute)
	})
}

var rushSize = flag.Int("rush", 40, "number of machines in TestRush")

func TestRush_KeepsTheProviderBusy(t *testing.T) {
	const workers = 5
	machines := *rushSize
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		var alone time.Duration
		for i := range 10 {
			h := w.Add(fmt.Sprint("alone-", i))
			alone += w.Await("it is Active", time.Minute, func() bool { return h.Phase() == v1beta1.PhaseActive }) / 10
			w.Add(fmt.Sprint("off-", i)).PowerOff()
		}
		var hosts []*sim.Host
		for i := range machines {
			h := w.Add(fmt.Sprint("ws-", i))
			h.Capacity, hosts = 0, append(hosts, h)
		}
		budget := time.Duration(machines) * alone / workers
		took := w.Await("all are Active", budget, func() bool {
			for len(hosts) > 0 && hosts[0].Phase() == v1beta1.PhaseActive {
				hosts = hosts[1:]
			}
			return len(hosts) == 0
		})
		t.Logf("%d machines joined in %s; one alone in %s; budget %s", machines, took, alone, budget)
	})
}

// DHCP gives the address of a lent host to another one, and both specs are corrected.
func TestAddress_ReusedByDHCPStrandsNoMachine(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.Move("new")
		d.Edit(sim.Address("new"))
		second := d.w.Host("ws-2")
		second.Move("ws-1")
		d.w.Add("ws-2", sim.Address("ws-1"))
		d.w.Await("both run pods", 20*time.Minute, func() bool { return d.Joins() == 2 && fleet{d.Host, second}.takePods() })
		require.Equal(t, 1, second.Joins())
		require.Contains(t, second.Events()[v1beta1.ConditionAddressInUse][0], "Machine ws-1 has joined at the address ws-1:22")
	})
}

// A released controller has created the second Machine although the first Node had its providerID.
func TestAddress_MachineMappedToAnotherNodeIsReplacedWhenThatIsGone(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		second := d.other("ws-2").add("")
		second.AwaitLent(2 * time.Minute)
		second.setNodeRef(d.Name)
		d.w.Always("the first Node is kept", time.Hour, func() bool { return d.Joins() == 1 && second.Joins() == 1 && d.Schedulable() })
		d.Start(sim.Program)
		d.w.Await("it has a new Machine", 25*time.Minute, func() bool { return second.Joins() == 2 })
		second.AwaitLent(2 * time.Minute)
		require.Empty(t, second.Condition(v1beta1.ConditionNodeIdentityMismatch))
	})
}

// The month has the same with 400 hosts.
func TestRush_HostsThatRefuseDoNotStarveTheOthers(t *testing.T) {
	alone, among := sim.JoinAmongRefusals(t, 16, 0), sim.JoinAmongRefusals(t, 16, 24)
	t.Logf("alone %s, among hosts that refuse %s", alone, among)
	require.Less(t, among, alone*3/2)
}
