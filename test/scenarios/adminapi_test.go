package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestAdminAPI_KeepsTheMachineOutUntilItIsClosed(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the flag":       func(d hostFixture) { d.runRouter(routerOf134, "--gobgp-admin-port=0") },
		"k0s 1.36":       func(d hostFixture) { d.runRouter("v2.10.0-iptables1.8.13-k0s.0", "") },
		"a dedicated IP": func(d hostFixture) { d.spec(`"hostNetworking":"Dedicated"`) },
		"no isolation":   func(d hostFixture) { d.spec(`"hostIsolation":"None"`) },
	}, func(_ *testing.T, d hostFixture, _ string, remedy func(hostFixture)) {
		d.runRouter(routerOf134, "")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, `gobgp-admin-port: "0"`)
		remedy(d)
		d.AwaitLent(time.Minute)
	})
}

func TestAdminAPI_KeepsOutLowerLevelsButNoServer(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.runRouter(routerOf134, "")
		d.add(specServer).AwaitLent(time.Minute)
		d.other("ws-2").add(`"hostIsolation":"Files"`).awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
		d.other("ws-3").add(`"hostIsolation":"Mounts"`).awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
	})
}

func TestAdminAPI_CountsOnlyInPrivilegedNamespaces(t *testing.T) {
	each(t, map[string]bool{"k0s-system": true, sim.PodNamespace: false}, func(t *testing.T, d hostFixture, namespace string, counts bool) {
		second := sim.KubeRouter()
		second.Namespace, second.Spec.Template.Spec.Containers[0].Image = namespace, "kube-router:v2.5.0"
		require.NoError(t, d.w.Child.Create(t.Context(), second))
		d.add("")
		if counts {
			d.awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
		} else {
			d.AwaitLent(time.Minute)
		}
	})
}

func TestAdminAPI_RunningLoanGoesOnButIsTheLast(t *testing.T) {
	eachStored(t, "lent", func(_ *testing.T, d hostFixture, _, _ string) {
		d.runRouter(routerOf134, "")
		d.w.StartController(sim.Flags{})
		d.staysIn()
		d.awaitCondition("Ready=True/NodeReady", "")
		d.endLoan()
		d.spec(specOpen)
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
	})
}

// Otherwise the host would join with an open API as soon as its owner frees the port.
func TestAdminAPI_RemovesAStoredMachineThatRefuses(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.runRouter(routerOf134, "--gobgp-admin-port=0")
		d.refuseAndLoad("", "2.0.3/objects/gobgp-port.yaml")
		d.runRouter(routerOf134, "")
		d.w.StartController(sim.Flags{})
		d.w.Await("the Machine is gone", 2*time.Minute, func() bool { return d.Machine() == nil })
		d.Refusal = 0
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")

		d.runRouter(routerOf134, "--gobgp-admin-port=0")
		d.AwaitLent(2 * time.Minute)
	})
}
