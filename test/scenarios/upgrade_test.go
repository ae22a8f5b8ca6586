package scenarios

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/framework/stored"
	"5spot.finos.org/node-reclaim/test/sim"
)

// fleetStates has the steps that lead to each state. Earlier releases have run the same steps for the
// fixtures fleet-NAME.yaml.
func fleetStates() map[string]func(hostFixture) {
	lend := func(d hostFixture) { d.add("").w.Pass(2 * time.Minute) }
	return map[string]func(hostFixture){
		"lent":     lend,
		"joining":  func(d hostFixture) { d.SetUpTime = 4 * time.Minute; d.add("") },
		"refusing": func(d hostFixture) { d.Start(sim.Program); lend(d) },
		"unfit":    func(d hostFixture) { d.Refusal = hostscripts.StatusOtherK0s; lend(d) },
		"held":     func(d hostFixture) { lend(d); d.Start(sim.Program) },
		"killed":   func(d hostFixture) { lend(d); d.spec(specKill) },
		"disabled": func(d hostFixture) { d.add(specDisabled) },
		"draining": func(d hostFixture) { lend(d); d.beginDrain() },
		"away":     func(d hostFixture) { lend(d); d.Sleep(); d.spec(specClosed); d.w.Pass(10 * time.Minute) },
		"suspended": func(d hostFixture) {
			d.Refusal = hostscripts.StatusKept
			d.Sleep()
			d.w.Add(d.Name, sim.WakeOnLAN)
			d.w.Pass(5 * time.Minute)
			d.Sleep()
		},
		"backing-off": func(d hostFixture) { d.Break(sim.NoAgentImage); lend(d); d.w.Pass(9 * time.Minute) },
		"writing": func(d hostFixture) {
			lend(d)
			d.runJobPod("writer", claimedDisk)
			d.Sleep()
			d.spec(specClosed)
			d.w.Pass(10 * time.Minute)
		},
		"other-key": func(d hostFixture) {
			lend(d)
			d.spec(specClosed + "," + specNoGrace)
			d.w.Pass(2 * time.Minute)
			d.Break(sim.OtherHostKey)
			d.spec(specOpen)
		},
		"unfit-asleep": func(d hostFixture) { d.Refusal = hostscripts.StatusFirewallUnlisted; lend(d); d.Sleep() },
		"firewall-saved": func(d hostFixture) {
			d.add("").annotate(d.SM(), v1beta1.FirewallSavedAnnotation, `"never"`)
			d.w.Pass(2 * time.Minute)
		},
		"machine-version": func(d hostFixture) {
			d.add(`"machineTemplate":{"version":"v1.37.4+k0s.0"},"bootstrapSpec":{"spec":{"version":null}}`).w.Pass(2 * time.Minute)
		},
	}
}

// eachStored runs a scenario for each release that has a fixture of a state that matches the pattern. The
// host has the objects of that fixture, and the controller is stopped.
func eachStored(t *testing.T, pattern string, scenario func(t *testing.T, d hostFixture, fixture, state string)) {
	stored.Each(t, "*/objects/fleet-"+pattern+".yaml", func(t *testing.T, fixture string) {
		_, state, _ := strings.Cut(strings.TrimSuffix(fixture, ".yaml"), "/fleet-")
		withDesk(t, func(t *testing.T, d hostFixture) {
			fleetStates()[state](d)
			d.w.Pass(time.Minute)
			d.w.StopController()
			d.load(fixture)
			scenario(t, d, fixture, state)
		})
	})
}

func TestUpgrade_ChangesNoState(t *testing.T) {
	eachStored(t, "*", func(t *testing.T, d hostFixture, fixture, state string) {
		before, records, machine := d.standing(), d.records(), d.SM().Status.MachineRef
		// A host that is up and refuses gets a new Machine if the scripts have changed. Since 2.0.0 the default
		// isolation is Full, so a join of an earlier release also begins again.
		getsNewScripts := slices.Contains([]string{"refusing", "unfit"}, state) &&
			d.Machine().GetAnnotations()[v1beta1.HostScriptsAnnotation] != hostscripts.Hash()
		renewed := getsNewScripts || stored.Before2(fixture) && state == "joining"
		d.w.StartController(sim.Flags{})
		if renewed {
			d.w.Pass(5 * time.Minute)
			d.await("the state is back", func() bool { return reflect.DeepEqual(before, d.standing()) })
		}
		// 2.0.0 has no record of a mismatch, so the first probe reports it as new.
		newMismatch := fixture == "2.0.0/objects/fleet-other-key.yaml"
		for range 30 {
			d.w.Pass(time.Second)
			now := d.standing()
			if newMismatch {
				now["HostUnfit"], now["HostUnfit since"] = before["HostUnfit"], before["HostUnfit since"]
			}
			if state == "other-key" { // after each restart, the machine first waits for the child cluster
				now["Stalled since"] = before["Stalled since"]
			}
			require.Equal(t, before, now)
		}
		require.Equal(t, !renewed, reflect.DeepEqual(machine, d.SM().Status.MachineRef), "whether the Machine is kept")
		if newMismatch {
			d.awaitCondition("HostUnfit=True/"+v1beta1.ReasonHostKeyMismatch, d.Key().Fingerprint)
			require.Equal(t, d.recordedKey(), d.SM().Status.Refusal.HostKey)
			records["refusal"] = d.records()["refusal"]
		}
		if !stored.Before2(fixture) {
			require.Equal(t, records, d.records())
		}
	})
}

func TestUpgrade_NextMachineHasTheStoredVersion(t *testing.T) {
	eachStored(t, "machine-version", func(t *testing.T, d hostFixture, _, _ string) {
		d.w.StartController(sim.Flags{})
		d.endLoan()
		d.spec(specOpen)
		d.AwaitLent(2 * time.Minute)
		require.Subset(t, d.Machine().Object["spec"], map[string]any{"version": "v1.37.4+k0s.0"})
		require.NotContains(t, d.WorkerConfig().Object["spec"], "version")
	})
}

func TestUpgrade_LoanIsReclaimedAndTheHostJoinsAgain(t *testing.T) {
	eachStored(t, "lent", func(t *testing.T, d hostFixture, _, _ string) {
		d.w.StartController(sim.Flags{})
		d.staysIn()
		d.annotate(d.SM(), v1beta1.ReleaseAnnotation, strconv.Quote(d.reclaim().ID))
		d.AwaitLent(2 * time.Minute)
		require.Equal(t, d.ownKey(), d.recordedKey())
	})
}

// Without the child cluster, only status.hostMayWrite shows that the Node has volumes in use.
func TestUpgrade_SilentHostKeepsItsVolumesDuringAnOutage(t *testing.T) {
	eachStored(t, "writing", func(t *testing.T, d hostFixture, _, _ string) {
		d.w.ChildDown()
		d.w.StartController(sim.Flags{})
		d.w.Pass(10 * time.Minute)
		require.True(t, d.SM().Status.HostMayWrite)
		require.False(t, d.machineDeleted())
	})
}

func TestUpgrade_StoredCommandAcceptsTheOtherKey(t *testing.T) {
	eachStored(t, "other-key", func(_ *testing.T, d hostFixture, _, _ string) {
		accepted := regexp.MustCompile(`host-key=(.*)' --field-manager`).FindStringSubmatch(d.SM().Status.Message)[1]
		d.w.StartController(sim.Flags{})
		d.staysOut()
		d.setKey(accepted)
		d.AwaitLent(2 * time.Minute)
	})
}

// The other computer is off, so only the stored status can tell that it had another key.
func TestUpgrade_KeepsARememberedMismatch(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		fleetStates()["other-key"](d)
		d.w.Pass(time.Minute)
		d.w.StopController()
		d.load("2.0.1/objects/fleet-other-key.yaml")
		d.PowerOff()
		d.w.StartController(sim.Flags{})
		d.w.Always("it is reported", 10*time.Minute, d.showsMismatch)
		require.Equal(t, d.recordedKey(), d.SM().Status.Refusal.HostKey)

		d.setKey(d.ownKey())
		d.awaitCondition("HostUnfit=/", "")
	})
}

func TestUpgrade_NextJoinSkipsTheCheckOfSavedRules(t *testing.T) {
	eachStored(t, "firewall-saved", func(t *testing.T, d hostFixture, _, _ string) {
		d.w.StartController(sim.Flags{})
		d.endLoan()
		d.spec(specOpen)
		d.AwaitLent(2 * time.Minute)
		require.Contains(t, d.Machine().GetAnnotations()[v1beta1.SkippedChecksAnnotation], hostscripts.CheckSavedRules)
	})
}

// records returns what the controller has stored about the host since 2.0.0.
func (d hostFixture) records() map[string]any {
	status := d.SM().Status
	return map[string]any{
		"host key": d.recordedKey(), "refusal": fmt.Sprint(status.Refusal), "suspended by": d.suspendedBy(),
		"may write": status.HostMayWrite, "kubelet port": status.LastKubeletPort,
	}
}

// standing returns what an upgrade must not change.
func (d hostFixture) standing() map[string]any {
	status := d.SM().Status
	all := map[string]any{
		"phase": status.Phase, "hold": status.Reclaim.Holds(),
		"deleted": d.machineDeleted(), "schedulable": d.Schedulable(), "pods": d.Containers(), "armed": d.Armed(), "packets": len(d.Packets()),
	}
	for _, kind := range []string{
		v1beta1.ConditionReady, v1beta1.ConditionStalled, v1beta1.ConditionHostAway, v1beta1.ConditionHostUnfit,
		v1beta1.ConditionWakeSuspended, v1beta1.ConditionReplacement,
	} {
		c := d.Condition(kind)
		all[kind], all[kind+" since"] = string(c.Status)+"/"+c.Reason, c.LastTransitionTime.Unix()
	}
	delete(all, "Ready since") // it is Unknown after each restart, until the child cluster is connected
	if status.Shutdown != nil {
		all["leaving since"] = status.Shutdown.StartedAt.Unix()
	}
	return all
}

// load replaces the host's objects by those of a fixture. They keep their UIDs, and all but the
// ScheduledMachine keep their status, which other programs write.
func (d hostFixture) load(fixture string) {
	present := map[string]client.Object{
		"ScheduledMachine": d.SM(), "Machine": d.Machine(), "K0sWorkerConfig": d.WorkerConfig(), "RemoteMachine": d.RemoteMachine(),
		"Node": d.Node(), "ConfigMap": d.AgentConfig(),
	}
	parse := func(text string) (objects []*unstructured.Unstructured) {
		for document := range strings.SplitSeq(text, "\n---\n") {
			objects = append(objects, &unstructured.Unstructured{})
			require.NoError(d.t, yaml.Unmarshal([]byte(document+"\n"), objects[len(objects)-1]))
		}
		return objects
	}
	text, uids := string(stored.Read(d.t, fixture)), map[string]string{}
	for _, object := range parse(text) {
		kind := object.GetKind()
		require.False(d.t, reflect.ValueOf(present[kind]).IsNil(), "the steps have not led to a %s", kind)
		if kind == "ScheduledMachine" || kind == "Machine" || kind == "Node" { // the others are not referred to by UID
			uids[string(object.GetUID())] = string(present[kind].GetUID())
		}
	}
	text = regexp.MustCompile(d.Name+`-\d+`).ReplaceAllStringFunc(text, func(uid string) string { return cmp.Or(uids[uid], uid) })
	for _, object := range parse(text) {
		kind, cluster := object.GetKind(), d.w.Management
		if object.GetAPIVersion() == "v1" {
			cluster = d.w.Child
		}
		object.SetUID(present[kind].GetUID())
		object.SetResourceVersion(present[kind].GetResourceVersion())
		updated := object.DeepCopyObject().(client.Object)
		if _, generic := present[kind].(*unstructured.Unstructured); !generic {
			updated = reflect.New(reflect.TypeOf(present[kind]).Elem()).Interface().(client.Object)
			require.NoError(d.t, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, updated))
		}
		whole := updated.DeepCopyObject().(client.Object)
		require.NoError(d.t, cluster.Update(d.t.Context(), updated))
		if kind == "ScheduledMachine" {
			whole.SetResourceVersion(updated.GetResourceVersion())
			require.NoError(d.t, cluster.Status().Update(d.t.Context(), whole))
		}
	}
}
