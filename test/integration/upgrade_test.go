package integration

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/source"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The steps are those of "Upgrade" in docs/guides/versions.md.
func TestUpgrade_KeepsMachinesAndReclaims(t *testing.T) {
	slow.Test(t, "builds the previous release")
	old := source.Checkout(t, source.PreviousRelease)
	oldProgram := old.Build(t, "cmd/5spot-controller")
	changeInstallation(t)
	uninstall(t)
	install(t, old)
	e := &upgrade{stop: func() {}}
	e.run(t, oldProgram)
	lent := e.lend(t, 5)
	held, reclaimed, kept, leaving, drained := lent[0], lent[1], lent[2], lent[3], lent[4]
	keptUID := machineOf(t, shared, kept.Name).GetUID()
	requireServerKept := e.lendServer(t)
	reclaimProtected(t, held)

	// The hook keeps this removal in progress until the controller is replaced.
	const hook = `{"metadata":{"annotations":{"pre-terminate.delete.hook.machine.cluster.x-k8s.io/test":`
	patch(t, machineOf(t, shared, leaving.Name), hook+`""}}}`)
	require.NoError(t, annotate(t, shared, leaving.Name, leaving.Name, request[:2]...))
	require.Eventually(t, func() bool { return read(t, shared, leaving).Status.Reclaim != nil }, waitTimeout, poll)

	// The old controller runs until the rollout replaces it.
	install(t, source.Current(t))
	reclaimProtected(t, reclaimed)

	e.run(t, os.Args[0])
	patch(t, machineOf(t, shared, leaving.Name), hook+`null}}}`)
	patch(t, drained, `{"spec":{"schedule":{"daysOfWeek":["`+time.Now().UTC().AddDate(0, 0, 3).Format("Mon")+`"]}}}`)
	awaitProtected(t, e.lend(t, 1)[0])
	awaitRemoved(t, shared, leaving)
	// Without evictions, the drain would take its timeout of an hour.
	awaitPhase(t, shared, drained, v1beta1.PhaseInactive)

	awaitProtected(t, kept)
	require.Equal(t, keptUID, machineOf(t, shared, kept.Name).GetUID(), "the upgrade must not replace a lent Machine")
	require.Zero(t, reclaimEvents(t, shared, kept))
	requireServerKept()
	awaitRemoved(t, shared, reclaimed) // the upgrade must not return a reclaimed machine
	patch(t, held, `{"metadata":{"annotations":{"5spot.finos.org/release":"`+awaitRemoved(t, shared, held).ID+`"}}}`)
	reclaimProtected(t, kept)
	awaitPhase(t, shared, held, v1beta1.PhaseActive)
	sh(t, "rm -r cache; kubectl delete scheduledmachines --all --timeout=2m")
}

// upgrade has the function that stops the running controller, and the number of the last host.
type upgrade struct {
	stop  func()
	hosts int
}

// run replaces the controller by a program, with the arguments and variables of the Deployment that
// is installed.
func (e *upgrade) run(t *testing.T, program string) {
	t.Helper()
	e.stop()
	var deployment appsv1.Deployment
	require.NoError(t, shared.Admin.Get(t.Context(), types.NamespacedName{Namespace: "5spot-system", Name: "5spot-controller"}, &deployment))
	container := deployment.Spec.Template.Spec.Containers[0]
	env := []string{"FIVESPOT_PROBE_HOSTS=false"}
	for _, variable := range container.Env {
		env = append(env, variable.Name+"="+cmp.Or(variable.Value, deployment.Namespace))
	}
	kubeconfig := kubeconfigOf(t, shared.Management, testenv.ControllerUser)
	stop := keepRunning(t, syscall.SIGTERM, func() (*process.Process, error) {
		return shared.StartControllerOf(program, env, kubeconfig, append(container.Args, "--health-address=0", "--metrics-address=0", "--leader-elect")...)
	})
	e.stop = func() { stop() }
}

// lend returns machines that are Active, with an armed agent on each.
func (e *upgrade) lend(t *testing.T, count int) (machines []*v1beta1.ScheduledMachine) {
	t.Helper()
	for range count {
		e.hosts++
		sm := testenv.ScheduledMachine(fmt.Sprint("upgraded-", e.hosts), fmt.Sprint("127.1.0.", e.hosts), "java")
		sm.Spec.GracefulShutdownTimeout, sm.Spec.NodeDrainTimeout = "0s", "1h"
		eventually(t, func(c *assert.CollectT) { require.NoError(c, shared.Admin.Create(t.Context(), sm)) }) // the definition is new
		machines = append(machines, sm)
	}
	for _, sm := range machines {
		awaitPhase(t, shared, sm, v1beta1.PhaseActive)
		const armed = `{"state":"armed","mode":"proc-connector","configHash":"2373b52873d1cf0e","version":"v0"}`
		require.NoError(t, annotate(t, shared, sm.Name, sm.Name, reclaim.AnnotationAgentState+"="+armed))
	}
	return machines
}

// lendServer lends a tainted machine without an owner. The function that it returns checks that
// the server still has its Machine, its pods and its taint, and that the controller owns the taint.
func (e *upgrade) lendServer(t *testing.T) (requireKept func()) {
	t.Helper()
	e.hosts++
	sm := testenv.ScheduledMachine(fmt.Sprint("upgraded-", e.hosts), fmt.Sprint("127.1.0.", e.hosts))
	sm.Spec.GracefulShutdownTimeout, sm.Spec.HostPriority = "0s", v1beta1.HostPriorityNormal
	sm.Spec.NodeTaints = []v1beta1.NodeTaint{{Key: "batch", Effect: corev1.TaintEffectNoSchedule}}
	tainted := func() bool {
		return slices.Contains(childNode(t, shared, sm.Name).Spec.Taints, corev1.Taint{Key: "batch", Effect: corev1.TaintEffectNoSchedule})
	}
	objects := func() []types.UID {
		uids := []types.UID{machineOf(t, shared, sm.Name).GetUID()}
		for _, pod := range podsOf(t, shared, sm.Name) {
			if pod.DeletionTimestamp == nil {
				uids = append(uids, pod.UID)
			}
		}
		return uids
	}
	require.NoError(t, shared.Admin.Create(t.Context(), sm))
	require.Eventually(t, func() bool { return tainted() && len(objects()) == 1+podsPerHost }, waitTimeout, poll)
	before := objects()
	return func() {
		require.ElementsMatch(t, before, objects())
		require.True(t, tainted())
		patchSpec(t, shared, sm, `{"nodeTaints":null}`)
		require.Eventually(t, func() bool { return !tainted() }, waitTimeout, poll)
	}
}

// install applies the manifests of a version, in the documented order.
func install(t *testing.T, tree source.Tree) {
	t.Helper()
	for _, directory := range []string{"deploy/controller", "deploy/admission/management"} {
		sh(t, "kubectl apply --server-side -k "+strconv.Quote(tree.Path(directory)))
	}
	require.NoError(t, shared.Management.AwaitCRDs(t.Context()))
}

// awaitProtected waits until the controller has found the agent armed, and the Node takes pods.
func awaitProtected(t *testing.T, sm *v1beta1.ScheduledMachine) {
	t.Helper()
	patch(t, sm, fmt.Sprintf("spec: {priority: %d}", sm.Generation)) // the new generation shows that this controller is up
	eventually(t, func(c *assert.CollectT) {
		status, node := read(t, shared, sm).Status, childNode(t, shared, sm.Name)
		agent := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionAgentReady)
		require.True(c, status.Phase == v1beta1.PhaseActive && agent != nil && agent.Status == "True" && agent.ObservedGeneration >= sm.Generation, "%+v", status)
		require.True(c, node.UID != "" && !childcluster.NodeOf(node).NotArmed)
	})
}

// reclaimProtected has the running controller remove a machine.
func reclaimProtected(t *testing.T, sm *v1beta1.ScheduledMachine) {
	t.Helper()
	awaitProtected(t, sm)
	reclaimMachine(t, shared, sm, request[:2]...)
}
