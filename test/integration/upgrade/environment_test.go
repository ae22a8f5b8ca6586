package upgrade

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/compat/released"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	timeout  = 2 * time.Minute
	interval = 100 * time.Millisecond
)

type environment struct {
	*testenv.Environment
	// kubeconfig has the rights that the installed manifests grant to the controller.
	kubeconfig []byte
	controller *process.Process
	hosts      int
}

func newEnvironment(t *testing.T) *environment {
	t.Helper()
	host := func(address string) stubk0smotron.Host {
		return stubk0smotron.Host{Pods: []stubk0smotron.Pods{{Name: "app-" + address, Count: 3}}}
	}
	env, err := testenv.Start(t.Context(), testenv.Options{Hosts: &stubk0smotron.Options{Host: host, PodKillTime: 100 * time.Millisecond}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, env.Stop()) })
	user, err := env.Management.User(testenv.ControllerUser)
	require.NoError(t, err)
	kubeconfig, err := user.KubeConfig()
	require.NoError(t, err)
	return &environment{Environment: env, kubeconfig: kubeconfig}
}

func (e *environment) kubectl(t *testing.T, args ...string) {
	t.Helper()
	_, err := e.Management.RunKubectl(t.Context(), args...)
	require.NoError(t, err)
}

// apply applies the manifests of a version, in the documented order.
func (e *environment) apply(t *testing.T, tree released.Tree) {
	t.Helper()
	for _, directory := range []string{"deploy/controller", "deploy/admission/management"} {
		e.kubectl(t, "apply", "--server-side", "-k", tree.Path(directory))
	}
}

// leaveOut removes a resource from the controller's manifests of a released version.
func leaveOut(t *testing.T, tree released.Tree, resource string) {
	t.Helper()
	const file = "deploy/controller/kustomization.yaml"
	require.NoError(t, os.WriteFile(tree.Path(file), []byte(strings.Replace(tree.Read(t, file), "  - "+resource+"\n", "", 1)), 0o600))
}

// run replaces the controller by a program, with the arguments and variables of the Deployment that
// is installed.
func (e *environment) run(t *testing.T, program string) {
	t.Helper()
	if e.controller != nil {
		e.controller.End(syscall.SIGTERM)
	}
	var deployment appsv1.Deployment
	require.NoError(t, e.Admin.Get(t.Context(), types.NamespacedName{Namespace: "5spot-system", Name: "5spot-controller"}, &deployment))
	container := deployment.Spec.Template.Spec.Containers[0]
	t.Setenv("FIVESPOT_PROBE_HOSTS", "false")
	for _, variable := range container.Env {
		t.Setenv(variable.Name, cmp.Or(variable.Value, deployment.Namespace))
		defer os.Unsetenv(variable.Name)
	}
	p, err := e.StartControllerOf(program, e.kubeconfig, append(container.Args, "--health-address=0", "--metrics-address=0", "--leader-elect")...)
	require.NoError(t, err)
	e.controller = p
	t.Cleanup(func() {
		p.End(syscall.SIGTERM)
		if t.Failed() {
			t.Log(program + ":\n" + p.Log())
		}
	})
}

// lend returns machines that are Active, with the agent of the first release armed on each: the
// DaemonSet is upgraded last.
func (e *environment) lend(t *testing.T, count int) (machines []*v1alpha1.ScheduledMachine) {
	t.Helper()
	for range count {
		e.hosts++
		sm := testenv.ScheduledMachine(fmt.Sprint("ws-", e.hosts), fmt.Sprint("127.0.1.", e.hosts), "java")
		sm.Spec.GracefulShutdownTimeout, sm.Spec.NodeDrainTimeout = "0s", "1h"
		require.NoError(t, e.Admin.Create(t.Context(), sm))
		machines = append(machines, sm)
	}
	for _, sm := range machines {
		e.await(t, sm, func(sm *v1alpha1.ScheduledMachine) bool { return sm.Status.Phase == v1alpha1.PhaseActive })
		e.annotate(t, sm, map[string]string{
			reclaim.AnnotationAgentState: `{"state":"armed","rung":"proc-connector","configHash":"2373b52873d1cf0e","version":"v0"}`,
		})
	}
	return machines
}

// awaitProtected waits until the controller has found the agent armed, and the Node takes pods.
func (e *environment) awaitProtected(t *testing.T, sm *v1alpha1.ScheduledMachine) {
	t.Helper()
	e.await(t, sm, func(sm *v1alpha1.ScheduledMachine) bool {
		var node corev1.Node
		agent := meta.FindStatusCondition(sm.Status.Conditions, v1alpha1.ConditionAgentReady)
		return sm.Status.Phase == v1alpha1.PhaseActive && agent != nil && agent.Status == "True" && agent.ObservedGeneration == sm.Generation &&
			e.ChildAdmin.Get(t.Context(), types.NamespacedName{Name: sm.Name}, &node) == nil &&
			!slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == reclaim.TaintAgentNotArmed })
	})
}

func (e *environment) patch(t *testing.T, object client.Object, patch string) {
	t.Helper()
	require.NoError(t, e.Admin.Patch(t.Context(), object, client.RawPatch(types.MergePatchType, []byte(patch))))
}

// reclaim has the running controller remove a machine, and logs how long that took.
func (e *environment) reclaim(t *testing.T, how string, sm *v1alpha1.ScheduledMachine) {
	t.Helper()
	e.patch(t, sm, `{"spec":{"priority":60}}`) // the new generation shows that this controller is up
	e.awaitProtected(t, sm)
	e.requestReclaim(t, sm)
	record := e.awaitRemoved(t, sm)
	t.Logf("%s: Node deleted %s after the request", how, record.NodeDeletedAt.Sub(record.RequestedAt.Time))
}

func (e *environment) await(t *testing.T, sm *v1alpha1.ScheduledMachine, is func(*v1alpha1.ScheduledMachine) bool) *v1alpha1.ScheduledMachine {
	t.Helper()
	var got *v1alpha1.ScheduledMachine
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		got = &v1alpha1.ScheduledMachine{}
		require.NoError(c, e.Admin.Get(t.Context(), client.ObjectKeyFromObject(sm), got))
		require.True(c, is(got), "%s: %+v", sm.Name, got.Status)
	}, timeout, interval)
	return got
}

// awaitRemoved waits until a reclaim is complete, and returns its record.
func (e *environment) awaitRemoved(t *testing.T, sm *v1alpha1.ScheduledMachine) *v1alpha1.ReclaimStatus {
	t.Helper()
	got := e.await(t, sm, func(sm *v1alpha1.ScheduledMachine) bool {
		return sm.Status.Phase == v1alpha1.PhaseDisabled && sm.Status.Reclaim.Complete()
	})
	require.Equal(t, got.Spec.AfterReclaim != "DisableSchedule", got.Spec.IsEnabled())
	require.Nil(t, e.machine(t, sm))
	require.Error(t, e.ChildAdmin.Get(t.Context(), types.NamespacedName{Name: sm.Name}, &corev1.Node{}))
	var pods corev1.PodList
	require.NoError(t, e.ChildAdmin.List(t.Context(), &pods, client.MatchingFields{"spec.nodeName": sm.Name}))
	for _, pod := range pods.Items {
		require.NotNil(t, pod.DeletionTimestamp, pod.Name)
	}
	require.Equal(t, 1, e.reclaimEvents(t, sm))
	return got.Status.Reclaim
}

// machine returns nil if there is no Machine of that name.
func (e *environment) machine(t *testing.T, sm *v1alpha1.ScheduledMachine) *unstructured.Unstructured {
	t.Helper()
	machine, err := capi.GetMachine(t.Context(), e.Admin, capi.V1Beta2, client.ObjectKeyFromObject(sm))
	require.NoError(t, err)
	return machine
}

func (e *environment) reclaimEvents(t *testing.T, sm *v1alpha1.ScheduledMachine) int {
	t.Helper()
	var events eventsv1.EventList
	require.NoError(t, e.Admin.List(t.Context(), &events, client.InNamespace(sm.Namespace)))
	count := 0
	for _, event := range events.Items {
		if event.Regarding.Name == sm.Name && event.Reason == v1alpha1.ReasonEmergencyReclaim {
			count++
		}
	}
	return count
}

func (e *environment) requestReclaim(t *testing.T, sm *v1alpha1.ScheduledMachine) {
	t.Helper()
	e.annotate(t, sm, reclaim.Request{Reason: reclaim.ProcessMatch("java"), At: time.Now()}.Annotations())
}

// annotate writes annotations of a Node with the kubelet's identity.
func (e *environment) annotate(t *testing.T, sm *v1alpha1.ScheduledMachine, annotations map[string]string) {
	t.Helper()
	user, err := e.Child.Node(sm.Name)
	require.NoError(t, err)
	kubelet, err := client.New(user.Config(), client.Options{})
	require.NoError(t, err)
	node := &corev1.Node{}
	require.NoError(t, kubelet.Get(t.Context(), types.NamespacedName{Name: sm.Name}, node))
	before := node.DeepCopy()
	if node.Annotations == nil {
		node.Annotations = map[string]string{}
	}
	for key, value := range annotations {
		node.Annotations[key] = value
	}
	require.NoError(t, kubelet.Patch(t.Context(), node, client.MergeFrom(before)))
}
