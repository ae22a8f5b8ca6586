package scenarios

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/test/sim"
)

const (
	specServer  = specNoAgent + `,"hostPriority":"Normal"`
	getBinding  = "get ValidatingAdmissionPolicyBinding"
	listRouters = "list DaemonSet"
)

// without deletes objects from the child cluster, and returns a function that creates them again.
func (d hostFixture) without(objects ...client.Object) (restore func()) {
	for _, object := range objects {
		require.NoError(d.t, d.w.Child.Delete(d.t.Context(), object))
	}
	return func() {
		for _, object := range objects {
			require.NoError(d.t, d.w.Child.Create(d.t.Context(), object))
		}
	}
}

// awaitKeptOut waits until the machine needs a person for a reason, and checks that it stays out.
func (d hostFixture) awaitKeptOut(reason, text string) {
	d.t.Helper()
	d.awaitCondition("Ready=False/"+reason, text)
	require.Equal(d.t, reason, status.NeedsPerson(&d.SM().Status, time.Now()).Reason)
	d.w.Pass(5 * time.Second)
	version := d.SM().ResourceVersion
	d.staysOut()
	require.Equal(d.t, version, d.SM().ResourceVersion, "the status is written once")
}

// hasFirewall reports whether the host of the current Machine gets hostIsolation Full.
func (d hostFixture) hasFirewall() bool {
	return d.WorkerConfig() != nil && strings.Contains(fmt.Sprint(d.WorkerConfig().Object), "\nisolation Full\n")
}

// addRefusing adds a machine whose host refuses, because its owner is at work.
func (d hostFixture) addRefusing(spec string) {
	d.Start(sim.Program)
	d.add(spec).awaitCondition("Ready=False/HostRefuses", "")
}

func TestProtection_IsFullUnlessTheMachineIsAServer(t *testing.T) {
	each(t, map[string]bool{"": true, specNoAgent: true, `"hostPriority":"Normal"`: true, `"hostIsolation":"Mounts"`: false, specServer: false},
		func(t *testing.T, d hostFixture, spec string, want bool) {
			d.add(spec).AwaitLent(time.Minute)
			require.Equal(t, want, d.hasFirewall())
			require.NotEqual(t, v1beta1.HostIsolationFull, d.SM().Spec.HostIsolation, "the default is not stored")
		})
}

func TestProtection_EachPolicyAndBindingIsNeeded(t *testing.T) {
	missing := map[string]client.Object{}
	for _, object := range sim.PodSecurity() {
		missing[fmt.Sprintf("%T %s", object, object.GetName())] = object
	}
	each(t, missing, func(t *testing.T, d hostFixture, _ string, object client.Object) {
		restore := d.without(object)
		d.add("").awaitKeptOut(v1beta1.ReasonNoPodSecurity, "kubectl label namespace")
		require.Contains(t, d.SM().Status.Message, "-f install-pod-security.yaml --kubeconfig CHILD")
		restore()
		d.w.Await("the Machine exists", 11*time.Second, func() bool { return d.Machine() != nil })
		d.AwaitLent(time.Minute)
		require.Nil(t, status.NeedsPerson(&d.SM().Status, time.Now()))
	})
}

func TestProtection_GapKeepsTheMachineOutUntilItIsClosed(t *testing.T) {
	type gap struct {
		reason, text string
		open         func(hostFixture) (closeGap func())
	}
	noRouter := func(spec string) func(hostFixture) func() {
		return func(d hostFixture) func() {
			d.without(sim.KubeRouter())
			return func() { d.spec(spec) }
		}
	}
	each(t, map[string]gap{
		"a binding only warns": {v1beta1.ReasonNoPodSecurity, "pod-security.5spot.finos.org is not enforced", func(d hostFixture) func() {
			set := func(action admissionv1.ValidationAction) {
				d.patch(d.w.Child, sim.PodSecurity()[1], `{"spec":{"validationActions":["`+string(action)+`"]}}`)
			}
			set(admissionv1.Warn)
			return func() { set(admissionv1.Deny) }
		}},
		"the cluster has its own policies": {v1beta1.ReasonNoPodSecurity, "", func(d hostFixture) func() {
			d.without(sim.PodSecurity()...)
			return func() { d.spec(`"hostIsolation":"None"`) }
		}},
		"policies may not be read":            {v1beta1.ReasonPoliciesForbidden, "allow it to get", func(d hostFixture) func() { return d.forbid(getBinding) }},
		"another plugin, then a lower level":  {v1beta1.ReasonNoIsolation, "spec.hostIsolation to Files", noRouter(`"hostIsolation":"Files"`)},
		"another plugin, then a dedicated IP": {v1beta1.ReasonNoIsolation, "to Dedicated", noRouter(`"hostNetworking":"Dedicated"`)},
		"DaemonSets may not be read": {v1beta1.ReasonNoIsolation, v1beta1.KubeRouterAnnotation, func(d hostFixture) func() {
			d.forbid(listRouters)
			return func() { d.annotate(d.SM(), v1beta1.KubeRouterAnnotation, `"ipv4"`) }
		}},
		"a tenant's DaemonSet has the name": {v1beta1.ReasonNoIsolation, "needs kube-router", func(d hostFixture) func() {
			forged := sim.KubeRouter()
			forged.Namespace = sim.PodNamespace
			require.NoError(d.t, d.w.Child.Create(d.t.Context(), forged))
			return d.without(sim.KubeRouter())
		}},
		"kube-router only enforces NetworkPolicies": {v1beta1.ReasonNoIsolation, "as the child cluster's network plugin", func(d hostFixture) func() {
			run := func(flag string) {
				d.patch(d.w.Child, sim.KubeRouter(), `{"spec":{"template":{"spec":{"containers":[{"name":"kube-router","args":["`+flag+`"]}]}}}}`)
			}
			run("--run-router=false")
			return func() { run("--run-router=true") }
		}},
	}, func(_ *testing.T, d hostFixture, _ string, g gap) {
		closeGap := g.open(d)
		d.add("").awaitKeptOut(g.reason, g.text)
		closeGap()
		d.AwaitLent(time.Minute)
	})
}

func TestProtection_PoolHasToSayNone(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.add(`"infrastructureSpec":{"spec":{"pool":"desks"}}`).awaitKeptOut(v1beta1.ReasonNoIsolation, "set spec.hostIsolation to None")
		d.spec(`"hostIsolation":"None"`)
		d.await("the Machine exists", func() bool { return d.Machine() != nil })
	})
}

func TestProtection_ServerDependsOnNothing(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.without(append(sim.PodSecurity(), sim.KubeRouter(), sim.Installer())...)
		d.w.Intercept(func(r sim.Request) sim.Answer {
			require.NotEqual(t, getBinding, r.String())
			return sim.Answer{}
		})
		d.add(specServer).AwaitLent(time.Minute)
	})
}

func TestProtection_GapRemovesAMachineThatHasNotJoined(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.addRefusing("")
		d.without(sim.PodSecurity()...)
		d.w.Await("the Machine is gone", 2*time.Minute, func() bool { return d.Machine() == nil })
		d.Close(sim.Program)
		d.awaitKeptOut(v1beta1.ReasonNoPodSecurity, "")
	})
}

func TestProtection_FailedReadDelaysNewMachinesAndRemovesNone(t *testing.T) {
	failed := sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))}
	each(t, map[string]func(hostFixture) (end func()){
		"policies":   func(d hostFixture) func() { return d.answer(getBinding, failed) },
		"DaemonSets": func(d hostFixture) func() { return d.answer(listRouters, failed) },
		"no answer":  func(d hostFixture) func() { return d.answer(getBinding, sim.Answer{Delay: time.Minute}) },
		"no connection": func(d hostFixture) func() {
			d.w.ChildDown()
			return d.w.ChildUp
		},
	}, func(t *testing.T, d hostFixture, _ string, fail func(hostFixture) func()) {
		d.addRefusing("")
		uid, end := d.Machine().GetUID(), fail(d)
		d.w.Pass(time.Minute)
		added := d.other("ws-2").add("")
		d.w.Always("one Machine stays, and the other waits", 5*time.Minute, func() bool {
			return !d.machineDeleted() && d.Machine().GetUID() == uid && added.Machine() == nil
		})
		added.awaitCondition("Ready=False/Pending", "Waiting to verify")
		require.Equal(t, v1beta1.PhasePending, added.Phase())
		end()
		added.AwaitLent(2 * time.Minute)
	})
}

func TestProtection_SlowLinkChangesNoStatus(t *testing.T) {
	each(t, map[string]time.Duration{"300 ms": 300 * time.Millisecond, "8 s": 8 * time.Second}, func(t *testing.T, d hostFixture, _ string, delay time.Duration) {
		d.answer(getBinding, sim.Answer{Delay: delay})
		d.PowerOff()
		d.add("").awaitCondition("Ready=False/Pending", "does not answer over SSH")
		d.w.Pass(time.Minute)
		version := d.SM().ResourceVersion
		d.w.Pass(time.Hour)
		require.Equal(t, version, d.SM().ResourceVersion)
		d.PowerOn()
		d.AwaitLent(2 * time.Minute)
	})
}

func TestProtection_OldResultCreatesNoMachine(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.answer(getBinding, sim.Answer{Delay: 8 * time.Second})
		d.without(sim.PodSecurity()...)
		d.w.Pass(time.Minute)
		d.other("ws-2").add("").staysOut()
	})
}

func TestProtection_LoanGoesOnIfItsScheduleReopens(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.without(sim.PodSecurity()...)
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/GracePeriod", "")
		d.spec(specOpen)
		d.AwaitLent(time.Second)
		d.staysIn()
	})
}

func TestProtection_RemovalContinuesIfTheHostJoinsMeanwhile(t *testing.T) {
	failed := sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))}
	each(t, map[string]func(hostFixture){
		"after a failed read": func(d hostFixture) { d.answer(getBinding, failed) },
		"after a restart":     func(d hostFixture) { d.w.KillLeader() },
	}, func(_ *testing.T, d hostFixture, _ string, disturb func(hostFixture)) {
		d.addRefusing("")
		allowDeletion := d.answer("delete Machine", failed)
		d.without(sim.PodSecurity()...)
		d.w.Pass(45 * time.Second)
		d.Close(sim.Program)
		d.w.Await("the host has joined", 30*time.Minute, func() bool { return !d.nodeGone() })
		d.w.Pass(20 * time.Second)
		disturb(d)
		d.w.Pass(time.Minute)
		allowDeletion()
		d.w.Await("the host is clean", 12*time.Minute, d.Clean)
	})
}

func TestProtection_RunningLoanGoesOnAndEndsInTime(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"a reclaim":       func(d hostFixture) { d.Start(sim.Program); d.w.Await("the Node is gone", time.Second, d.nodeGone) },
		"the kill switch": func(d hostFixture) { d.spec(specKill); d.w.Await("the Node is gone", time.Second, d.nodeGone) },
		"its schedule": func(d hostFixture) {
			d.spec(specClosed)
			d.w.Await("the Node is cordoned", 200*time.Millisecond, func() bool { return d.Node().Spec.Unschedulable })
			d.awaitOut(v1beta1.PhaseInactive)
		},
		"a deletion": func(d hostFixture) { d.delete(); d.awaitOut("") },
	}, func(_ *testing.T, d hostFixture, end func(hostFixture)) {
		d.without(append(sim.PodSecurity(), sim.KubeRouter())...)
		d.w.KillLeader()
		d.staysIn()
		d.awaitCondition("Ready=True/NodeReady", "")
		// More machines than workers wait for a read that hangs.
		d.answer(getBinding, sim.Answer{Delay: time.Minute})
		for i := range 50 {
			d.w.Add(fmt.Sprint("waiting-", i))
		}
		d.w.Pass(2 * time.Second)
		end(d)
	})
}

// The Machine is one of a controller whose default was Mounts.
func TestProtection_DefaultAppliesToAMachineThatStillRefuses(t *testing.T) {
	each(t, map[string]bool{"with its record": true, "without a record": false}, func(t *testing.T, d hostFixture, _ string, recorded bool) {
		d.addRefusing(`"hostIsolation":"Mounts"`)
		d.w.StopController()
		d.spec(`"hostIsolation":null`)
		if !recorded {
			d.annotate(d.Machine(), v1beta1.JoinSpecAnnotation, "null")
		}
		d.w.Pass(30 * time.Minute) // k0smotron's own retries become rare
		d.Close(sim.Program)
		d.w.StartController(sim.Flags{})
		d.AwaitLent(2 * time.Minute)
		require.True(t, d.hasFirewall())
	})
}

func TestProtection_HostIsNotWokenInVain(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		restore := d.without(sim.PodSecurity()...)
		d.PowerOff()
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.w.Pass(time.Hour)
		require.Empty(t, d.Packets())
		restore()
		d.AwaitLent(15 * time.Minute)
	})
}
