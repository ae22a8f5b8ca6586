// Package scenarios tests the controller's behaviour in the virtual time of test/sim.
package scenarios

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// role is the controller's ClusterRole.
var role = manifest[rbacv1.ClusterRole]("deploy/controller/rbac/role.yaml")

func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1) // the goroutines of a world take turns, so a second thread only costs wake-ups
	m.Run()
}

// hostFixture is a simulated host, with the steps that scenarios share. Each wait lasts a minute.
type hostFixture struct {
	*sim.Host
	t *testing.T
	w *sim.World
}

// desk is the hostFixture that withDesk provides.
type desk = hostFixture

// withDesk runs a scenario with the host ws-1, which has no ScheduledMachine yet.
func withDesk(t *testing.T, scenario func(*testing.T, desk)) {
	t.Helper()
	withOptions(t, sim.Options{}, scenario)
}

// withRefusals runs a scenario like withDesk, for a k0smotron with and without failureMessage.
func withRefusals(t *testing.T, scenario func(*testing.T, desk)) {
	t.Helper()
	t.Run("with failureMessage", func(t *testing.T) { withDesk(t, scenario) })
	t.Run("without failureMessage", func(t *testing.T) { withOptions(t, sim.Options{NoFailureMessage: true}, scenario) })
}

func withOptions(t *testing.T, o sim.Options, scenario func(*testing.T, desk)) {
	t.Helper()
	sim.Run(t, o, func(t *testing.T, w *sim.World) {
		enforceRole(t, w)
		scenario(t, hostFixture{w.Host("ws-1"), t, w})
	})
}

// withLent runs a scenario in which ws-1 is lent. spec has JSON members for its ScheduledMachine.
func withLent(t *testing.T, spec string, scenario func(*testing.T, hostFixture)) {
	t.Helper()
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add(spec).AwaitLent(5 * time.Minute)
		scenario(t, d)
	})
}

// each runs each case like withDesk, in a world of its own.
func each[Name comparable, Case any](t *testing.T, cases map[Name]Case, scenario func(*testing.T, hostFixture, Name, Case)) {
	for name, c := range cases {
		t.Run(fmt.Sprint(name), func(t *testing.T) { withDesk(t, func(t *testing.T, d hostFixture) { scenario(t, d, name, c) }) })
	}
}

// eachLent runs each case like withLent, in a world of its own.
func eachLent[Case any](t *testing.T, spec string, cases map[string]Case, scenario func(*testing.T, hostFixture, Case)) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { withLent(t, spec, func(t *testing.T, d hostFixture) { scenario(t, d, c) }) })
	}
}

// enforceRole fails the test at a request that the controller's ClusterRole does not allow.
func enforceRole(t *testing.T, w *sim.World) {
	w.Intercept(func(r sim.Request) sim.Answer {
		resource := strings.TrimSuffix(strings.ToLower(r.Kind.Kind)+"s/"+r.Subresource, "/")
		assert.True(t, r.Child || slices.ContainsFunc(role.Rules, func(rule rbacv1.PolicyRule) bool {
			return slices.Contains(rule.APIGroups, r.Kind.Group) && (rule.Resources[0] == "*" || slices.Contains(rule.Resources, resource)) && slices.Contains(rule.Verbs, r.Verb)
		}), "the ClusterRole forbids %s", r)
		return sim.Answer{}
	})
}

func manifest[T any](path string) *T {
	object := new(T)
	data, err := os.ReadFile("../../" + path)
	utilruntime.Must(errors.Join(err, yaml.UnmarshalStrict(data, object)))
	return object
}

// Members of a spec.
const (
	specClosed   = `"schedule":{"daysOfWeek":["sun"]}`
	specOpen     = `"schedule":{"daysOfWeek":["mon","tue"],"hoursOfDay":["0-23"],"enabled":true,"timezone":"UTC","cron":null}`
	specDisabled = `"schedule":{"enabled":false}`
	specInvalid  = `"schedule":{"timezone":"Mars/Phobos"}`
	specKill     = `"killSwitch":true`
	specNoGrace  = `"gracefulShutdownTimeout":"0s"`
	specNoAgent  = `"killIfCommands":null`
	specHostname = `"bootstrapSpec":{"spec":{"useSystemHostname":true}}`
	specTainted  = `"nodeTaints":[{"key":"lent","value":"1","effect":"NoSchedule"}]`
)

// other returns another host of the world.
func (d hostFixture) other(name string) hostFixture { return hostFixture{d.w.Host(name), d.t, d.w} }

// add creates the ScheduledMachine.
func (d hostFixture) add(spec string) hostFixture {
	d.w.Add(d.Name, func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.DaysOfWeek = []string{"mon", "tue"} })
	d.spec(spec)
	return d
}

// spec merges JSON members into the spec.
func (d hostFixture) spec(members string) { d.patch(d.w.Management, d.SM(), `{"spec":{`+members+`}}`) }

func (d hostFixture) patch(c client.Client, object client.Object, patch string) {
	d.t.Helper()
	d.Note("administrator: patches %s", patch)
	require.NoError(d.t, c.Patch(d.t.Context(), object.DeepCopyObject().(client.Object), client.RawPatch(types.MergePatchType, []byte(patch))))
}

// annotate sets an annotation in the management cluster to a JSON value.
func (d hostFixture) annotate(object client.Object, key, value string) {
	d.patch(d.w.Management, object, fmt.Sprintf(`{"metadata":{"annotations":{%q:%s}}}`, key, value))
}

func (d hostFixture) annotateNode(key, value string) {
	d.EditNode(func(n *corev1.Node) { metav1.SetMetaDataAnnotation(&n.ObjectMeta, key, value) })
}

// request stores a request like the shell tool. No program runs that would prevent the next join.
func (d hostFixture) request() { d.annotateNode(reclaim.AnnotationRequested, "true") }

// reclaim requests a removal, and waits until it is complete.
func (d hostFixture) reclaim() *v1beta1.ReclaimStatus {
	d.t.Helper()
	d.request()
	d.w.Await("the Node is gone", time.Second, d.nodeGone)
	d.awaitOut(v1beta1.PhaseDisabled)
	return d.SM().Status.Reclaim
}

func (d hostFixture) delete() {
	require.NoError(d.t, d.w.Management.Delete(d.t.Context(), d.SM().DeepCopy()))
}

// register creates a Node with the host's name.
func (d hostFixture) register(node *corev1.Node) {
	node.ObjectMeta = metav1.ObjectMeta{Name: d.Name, Labels: node.Labels, Annotations: node.Annotations}
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), node))
}

// blockEvictions creates a PodDisruptionBudget that allows none.
func (d hostFixture) blockEvictions() {
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), &policyv1.PodDisruptionBudget{
		Namespace: sim.PodNamespace, Name: "budget",
		Spec: policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{}},
	}))
}

// allowEvictions undoes blockEvictions.
func (d hostFixture) allowEvictions() {
	require.NoError(d.t, d.w.Child.Delete(d.t.Context(), &policyv1.PodDisruptionBudget{
		Namespace: sim.PodNamespace, Name: "budget",
	}))
}

// beginDrain ends the schedule, and waits for a drain that is blocked.
func (d hostFixture) beginDrain() {
	d.t.Helper()
	d.blockEvictions()
	d.spec(specClosed + "," + specNoGrace)
	d.awaitCondition("ShuttingDown=True/Draining", "pods left: 3")
}

// answer decides what becomes of the controller's requests of one kind, such as "delete Node".
func (d hostFixture) answer(request string, answer sim.Answer) (stop func()) {
	return d.w.Intercept(func(r sim.Request) sim.Answer {
		if r.String() == request {
			return answer
		}
		return sim.Answer{}
	})
}

func (d hostFixture) forbid(request string) (allow func()) {
	return d.answer(request, sim.Answer{Refuse: apierrors.NewForbidden(schema.GroupResource{}, d.Name, errors.New("denied by a policy"))})
}

func (d hostFixture) nodeGone() bool { return d.Node() == nil }

func (d hostFixture) machineDeleted() bool {
	return d.Machine() == nil || d.Machine().GetDeletionTimestamp() != nil
}

func (d hostFixture) await(what string, holds func() bool) {
	d.t.Helper()
	d.w.Await(what, time.Minute, holds)
}

// awaitCondition waits for "Type=Status/Reason" with a message that contains the text. "Type=/"
// means that there is no such condition.
func (d hostFixture) awaitCondition(want, text string) {
	d.t.Helper()
	kind, _, _ := strings.Cut(want, "=")
	d.await(fmt.Sprintf("%s has %s %q", d.Name, want, text), func() bool {
		c := d.Condition(kind)
		return kind+"="+string(c.Status)+"/"+c.Reason == want && strings.Contains(c.Message, text)
	})
}

// awaitOut waits for a phase, and until nothing of the machine is left. The phase of a
// ScheduledMachine that is gone is "".
func (d hostFixture) awaitOut(phase v1beta1.Phase) {
	d.t.Helper()
	d.AwaitPhase(phase, time.Minute)
	d.await("Machine, Node, pods, ConfigMap and k0s are gone", func() bool {
		return d.Machine() == nil && d.RemoteMachine() == nil && d.WorkerConfig() == nil && d.nodeGone() && d.AgentConfig() == nil &&
			d.Clean() && !slices.ContainsFunc(d.Pods(), func(p *corev1.Pod) bool { return len(p.Finalizers) == 0 })
	})
}

func (d hostFixture) staysOut() {
	d.t.Helper()
	d.w.Always(d.Name+" has no Machine", 10*time.Minute, func() bool { return d.Machine() == nil })
}

func (d hostFixture) staysIn() {
	d.t.Helper()
	d.w.Always(d.Name+" keeps its Machine, Node and pods", 4*time.Minute, func() bool {
		return !d.machineDeleted() && !d.nodeGone() && !d.Node().Spec.Unschedulable && d.Containers() == d.Capacity
	})
}

// requireEvents checks how many events have each of the reasons.
func (d hostFixture) requireEvents(count int, reasons ...string) {
	d.t.Helper()
	d.w.Pass(time.Second)
	for _, reason := range reasons {
		require.Len(d.t, d.Events()[reason], count, reason)
	}
}
