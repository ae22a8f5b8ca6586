package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const (
	noFirewall   = "--run-firewall=false"
	adminAddress = "--gobgp-admin-address=0.0.0.0"
)

func TestAdminAPI_OfAnOldRouterWithoutFirewallKeepsTheMachineOut(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the update":     func(d hostFixture) { d.runRouter(routerOfSample, noFirewall) },
		"the flag":       func(d hostFixture) { d.runRouter(routerOf134, noFirewall+" --gobgp-admin-port=0") },
		"a dedicated IP": func(d hostFixture) { d.spec(`"hostNetworking":"Dedicated"`) },
		"no isolation":   func(d hostFixture) { d.spec(`"hostIsolation":"None"`) },
	}, func(_ *testing.T, d hostFixture, _ string, remedy func(hostFixture)) {
		d.runRouter(routerOf134, noFirewall)
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
		remedy(d)
		d.AwaitLent(time.Minute)
	})
}

func TestAdminAPI_OpenedByAFlagKeepsOutEveryLevelButNoServer(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.runRouter(routerOfSample, adminAddress)
		d.other("ws-2").add(specServer).AwaitLent(time.Minute)
		d.other("ws-3").add(`"hostIsolation":"Files"`).awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
		d.other("ws-4").add(`"hostIsolation":"Mounts"`).awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, "gobgp-admin-address")
		d.runRouter(routerOfSample, "")
		d.AwaitLent(time.Minute)
	})
}

func TestAdminAPI_CountsOnlyInPrivilegedNamespaces(t *testing.T) {
	each(t, map[string]bool{"k0s-system": true, sim.PodNamespace: false}, func(t *testing.T, d hostFixture, namespace string, counts bool) {
		second := sim.KubeRouter()
		second.Namespace, second.Spec.Template.Spec.Containers[0].Args = namespace, []string{adminAddress}
		require.NoError(t, d.w.Child.Create(t.Context(), second))
		d.add("")
		if counts {
			d.awaitKeptOut(v1beta1.ReasonNoIsolation, "GoBGP")
		} else {
			d.AwaitLent(time.Minute)
		}
	})
}
