package scenarios

import (
	"cmp"
	"reflect"
	"regexp"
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

// fleetStates has the steps that lead to each state. The release 1.7.18 has run the same steps for the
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
	}
}

func TestUpgrade_ChangesNoState(t *testing.T) {
	each(t, fleetStates(), func(t *testing.T, d hostFixture, name string, reach func(hostFixture)) {
		reach(d)
		d.w.Pass(time.Minute)
		d.w.StopController()
		d.load("1.7.18/objects/fleet-" + name + ".yaml")
		before, machine := d.standing(), d.SM().Status.MachineRef
		d.w.StartController(sim.Flags{})
		// The default isolation is now Full, so a host that is up and has not joined gets a new Machine.
		renewed := name == "joining" || name == "refusing" || name == "unfit"
		if renewed {
			d.w.Pass(5 * time.Minute)
			d.await("the state is back", func() bool { return reflect.DeepEqual(before, d.standing()) })
		}
		for range 30 {
			d.w.Pass(time.Second)
			require.Equal(t, before, d.standing())
		}
		require.Equal(t, !renewed, reflect.DeepEqual(machine, d.SM().Status.MachineRef), "whether the Machine is kept")
	})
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
