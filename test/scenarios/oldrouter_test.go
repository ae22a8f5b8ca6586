package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// Tags of kube-router's image, as k0s writes them.
const (
	routerOf134    = "v2.6.3-iptables1.8.11-0"
	routerOf137    = "v2.11.2-iptables1.8.13-k0s.1"
	routerOfSample = "v2.12.1-iptables1.8.13-k0s.0"
)

const routerIsOld = "kube-router is older than 2.12.1"

// runRouter gives the cluster a kube-router with the flags of k0s, which an argument can override.
func (d hostFixture) runRouter(tag, argument string) {
	const ofK0s = `"--run-router=true","--run-firewall=true","--bgp-graceful-restart=true"`
	container := fmt.Sprintf(`{"name":"kube-router","image":"quay.io/k0sproject/kube-router:%s","args":[%s,%q]}`, tag, ofK0s, argument)
	d.patch(d.w.Child, sim.KubeRouter(), `{"spec":{"template":{"spec":{"containers":[`+container+`]}}}}`)
}

func TestOldRouter_KeepsAWorkstationOutUntilItIsUpdated(t *testing.T) {
	each(t, map[string]string{
		"k0s 1.33": "v2.5.0-iptables1.8.11-0", "k0s 1.34": routerOf134, "k0s 1.35": "v2.7.1-iptables1.8.11-k0s.3",
		"k0s 1.36": "v2.10.0-iptables1.8.13-k0s.5", "k0s 1.37": routerOf137, "one patch too old": "v2.12.0",
	}, func(_ *testing.T, d hostFixture, _, tag string) {
		d.runRouter(tag, "")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, routerIsOld)
		d.awaitCondition("Ready=False/NoIsolation", "docs/guides/kube-router.md")
		d.runRouter(routerOfSample, "") // the default deferral time keeps no machine out
		d.AwaitLent(time.Minute)
	})
}

func TestOldRouter_KeepsOutEveryLevelThatIsolates(t *testing.T) {
	each(t, map[string]string{"Files": `"hostIsolation":"Files"`, "Mounts": `"hostIsolation":"Mounts"`},
		func(_ *testing.T, d hostFixture, _, spec string) {
			d.runRouter(routerOf137, "")
			d.add(spec).awaitKeptOut(v1beta1.ReasonNoIsolation, routerIsOld)
		})
}

func TestOldRouter_ExemptMachinesJoin(t *testing.T) {
	each(t, map[string]string{"a server": specServer, "a dedicated IP": `"hostNetworking":"Dedicated"`, "no isolation": specNotIsolated},
		func(_ *testing.T, d hostFixture, _, spec string) {
			d.runRouter(routerOf137, "")
			d.add(spec).AwaitLent(time.Minute)
		})
}

func TestOldRouter_MachineJoinsUnlessTheHarmIsKnown(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"no firewall": func(d hostFixture) { d.runRouter(routerOf137, "--run-firewall=false") },
		"no version":  func(d hostFixture) { d.runRouter("latest", "") },
		"DaemonSets may not be listed": func(d hostFixture) {
			d.runRouter(routerOf137, "")
			d.answer(listRouters, sim.Answer{Refuse: apierrors.NewForbidden(schema.GroupResource{Resource: "daemonsets"}, "", nil)})
		},
	}, func(_ *testing.T, d hostFixture, _ string, prepare func(hostFixture)) {
		prepare(d)
		d.add(`"hostIsolation":"Files"`).AwaitLent(time.Minute)
	})
}

func TestOldRouter_CountsOnlyInPrivilegedNamespaces(t *testing.T) {
	each(t, map[string]bool{"k0s-system": true, sim.PodNamespace: false}, func(t *testing.T, d hostFixture, namespace string, counts bool) {
		second := sim.KubeRouter()
		second.Namespace, second.Spec.Template.Spec.Containers[0].Image = namespace, "kube-router:"+routerOf137
		require.NoError(t, d.w.Child.Create(t.Context(), second))
		d.add("")
		if counts {
			d.awaitKeptOut(v1beta1.ReasonNoIsolation, routerIsOld)
		} else {
			d.AwaitLent(time.Minute)
		}
	})
}

func TestOldRouter_RunningLoanGoesOnButIsTheLast(t *testing.T) {
	eachStored(t, "lent", func(_ *testing.T, d hostFixture, _, _ string) {
		d.runRouter(routerOf137, "")
		d.w.StartController(sim.Flags{})
		d.staysIn()
		d.awaitCondition("Ready=True/NodeReady", "")
		d.endLoan()
		d.spec(specOpen)
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, routerIsOld)
	})
}

// Otherwise the host would join the old kube-router as soon as its owner frees the port.
func TestOldRouter_RemovesAStoredMachineThatRefuses(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.refuseAndLoad("", "2.0.3/objects/gobgp-port.yaml")
		d.runRouter(routerOf134, "")
		d.w.StartController(sim.Flags{})
		d.w.Await("the Machine is gone", 2*time.Minute, func() bool { return d.Machine() == nil })
		d.Refusal = 0
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, routerIsOld)

		d.runRouter(routerOfSample, "")
		d.AwaitLent(2 * time.Minute)
	})
}
