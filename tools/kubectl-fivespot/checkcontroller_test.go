package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// Statuses of the controller's Deployment. The high observedGeneration outlasts changes of its spec.
const (
	observed  = "observedGeneration: 1000, "
	rolledOut = observed + "replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2"
	upgrading = observed + "replicas: 3, updatedReplicas: 1, readyReplicas: 2, availableReplicas: 2"
	oneReady  = observed + "replicas: 2, updatedReplicas: 2, readyReplicas: 1, availableReplicas: 1"
	onlyOld   = observed + "replicas: 2, readyReplicas: 2, availableReplicas: 2"
	timedOut  = ", conditions: [{type: Progressing, status: 'False', reason: ProgressDeadlineExceeded}]"
	refused   = `, conditions: [{type: ReplicaFailure, status: 'True', message: "denied:\r\n\t$(id)\e\u2028 kubectl delete"}]`
)

const newPod = "5spot-controller-7d9c5b6f48-x2k4q"

// Parts of the expected findings.
const (
	upgradeWarning = `warning controller: the rollout has not finished \(old replicas: 2, new: 1, ready: 2\)`
	refusal        = `denied: \$\(id\) kubectl delete`
	describeAll    = ` \[\] => kubectl -n 5spot-system describe deployments,pods`
	describePod    = ` \[\] => kubectl -n 5spot-system describe pod ` + newPod
	describeSets   = ` \[\] => kubectl -n 5spot-system describe replicasets`
)

// controllerState is what Kubernetes reports about the controller.
type controllerState struct {
	// spec is a merge patch. pod is the status of a pod of the Deployment, if any.
	spec, status, pod string
	leaderless        bool
}

func TestCheck_ReportsTheControllersRollout(t *testing.T) {
	i := healthyInstallation(t)
	kubectl(t, i.Management, "-n 5spot-system label deployment 5spot-controller app.kubernetes.io/version=v9.0.2")
	t.Run("is ok when kubectl rollout status ends", i.agreesWithKubectl)
	t.Run("names the cause", i.namesTheCause)
	t.Run("keeps the other warnings", i.keepsOtherWarnings)
	t.Run("needs no permission for pods or Leases", i.worksWithoutPods)
}

func (i *installation) agreesWithKubectl(t *testing.T) {
	for _, tt := range []struct {
		state controllerState
		want  string
	}{
		{controllerState{status: rolledOut}, "ok controller controller v9.0.2, 2 of 2 replicas ready"},
		{controllerState{spec: "replicas: 1", status: observed + "replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1"},
			"ok controller controller v9.0.2, 1 of 1 replicas ready"},
		{controllerState{status: strings.TrimPrefix(rolledOut, observed)}, "warning controller the rollout has not started"},
		{controllerState{status: onlyOld}, "warning controller the rollout has not finished (old replicas: 2, new: 0, ready: 2)"},
		{controllerState{status: observed + "replicas: 3, updatedReplicas: 2, readyReplicas: 3, availableReplicas: 3"},
			"warning controller the rollout has not finished (old replicas: 1, new: 2, ready: 3)"},
		{controllerState{status: observed + "replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 1"},
			"warning controller the rollout has not finished (old replicas: 0, new: 2, ready: 2)"},
		{controllerState{status: observed + "replicas: 3, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1"},
			"warning controller the rollout has not finished (old replicas: 2, new: 1, ready: 1)"},
		{controllerState{status: rolledOut + timedOut}, "warning controller the rollout is stuck (old replicas: 0, new: 2, ready: 2)"},
		{controllerState{spec: "replicas: 3", status: rolledOut}, "warning controller controller v9.0.2, 2 of 3 replicas ready"},
	} {
		i.setController(t, tt.state)
		out, err := i.run(t, "check", "-n=team-a", "--probe-hosts=false", "-o=wide")
		require.NoError(t, err, out)
		var lines []string
		for line := range strings.Lines(out) {
			lines = append(lines, oneLine(line))
		}
		require.Contains(t, lines, tt.want)
		require.Equal(t, strings.Contains(tt.want, "v9.0.2"), strings.Contains(out, "v9.0.2"), out)

		peer, _ := i.Management.RunKubectl(t.Context(), "-n=5spot-system", "rollout", "status", "deployment/5spot-controller", "--watch=false")
		require.Equal(t, strings.Contains(peer, "successfully rolled out"), strings.HasPrefix(tt.want, "ok"), "%s: %s", tt.want, peer)
	}
}

func (i *installation) namesTheCause(t *testing.T) {
	const (
		unscheduled  = "conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]"
		noReplicaSet = ", conditions: [{type: Progressing, status: 'False', reason: ReplicaSetCreateError, message: \"exceeded\\nquota\"}]"
		noneReady    = `error controller: controller v9.0.2, 0 of 2 replicas ready: `
		noneUpdated  = `warning controller: the rollout has not finished \(old replicas: 2, new: 0, ready: 2\): `
	)
	pulling, crashing := waiting("controller", "ImagePullBackOff"), waiting("controller", "CrashLoopBackOff")
	for state, want := range map[controllerState]string{
		{status: upgrading, pod: waiting("controller", "ContainerCreating")}: upgradeWarning + describeAll,

		{status: upgrading, pod: pulling}:                                                      upgradeWarning + ": ImagePullBackOff" + describePod,
		{status: upgrading, pod: unscheduled}:                                                  upgradeWarning + ": the pod cannot be scheduled" + describePod,
		{status: upgrading + timedOut, pod: pulling}:                                           `warning controller: the rollout is stuck \(.*\): ImagePullBackOff` + describePod,
		{status: upgrading + refused, pod: pulling}:                                            upgradeWarning + ": ImagePullBackOff; " + refusal + describePod,
		{status: onlyOld + refused}:                                                            noneUpdated + refusal + describeSets,
		{status: onlyOld + noReplicaSet}:                                                       noneUpdated + "exceeded quota" + describeAll,
		{status: onlyOld, spec: "paused: true"}:                                                noneUpdated + "the Deployment is paused" + describeAll,
		{status: oneReady, pod: crashing}:                                                      `warning controller: controller v9.0.2, 1 of 2 replicas ready: CrashLoopBackOff \[\] => .* logs -p ` + newPod + " -c controller",
		{status: observed + "replicas: 0" + refused, leaderless: true}:                         noneReady + refusal + describeSets,
		{status: observed + "replicas: 2, updatedReplicas: 2", pod: pulling, leaderless: true}: noneReady + "ImagePullBackOff" + describePod,
		{status: observed, spec: "replicas: 0", leaderless: true}:                              `error controller: controller v9.0.2, 0 of 0 replicas ready` + describeAll,
	} {
		i.setController(t, state)
		i.finds(t, want)
	}

	// The old pods have failed, so the new version is not to blame.
	i.setController(t, controllerState{status: observed + "replicas: 3, updatedReplicas: 1", leaderless: true})
	i.finds(t, `error controller: the rollout has not finished \(old replicas: 2, new: 1, ready: 0\)`+describeAll)

	i.setController(t, controllerState{status: upgrading, pod: pulling})
	kubectl(t, i.Management, "-n 5spot-system label pod "+newPod+" app.kubernetes.io/name=other --overwrite")
	i.finds(t, upgradeWarning+describeAll)
}

func (i *installation) keepsOtherWarnings(t *testing.T) {
	i.setController(t, controllerState{status: upgrading, leaderless: true})
	i.finds(t, upgradeWarning+describeAll, "warning controller: no replica renews the Lease .* logs deployment/5spot-controller")

	i.setController(t, controllerState{status: rolledOut, leaderless: true})
	i.finds(t, `warning controller: controller v9.0.2, 2 of 2 replicas ready, but none renews the Lease .* logs deployment/5spot-controller`)

	const suspended = "warning controller: removals are suspended.*"
	i.setController(t, controllerState{status: rolledOut})
	kubectl(t, i.Management, "-n 5spot-system set env deployment/5spot-controller FIVESPOT_SUSPEND_EJECT=true")
	i.finds(t, suspended)
	i.setController(t, controllerState{status: upgrading})
	i.finds(t, suspended, upgradeWarning+describeAll)
	kubectl(t, i.Management, "-n 5spot-system set env deployment/5spot-controller FIVESPOT_SUSPEND_EJECT-")
}

func (i *installation) worksWithoutPods(t *testing.T) {
	kubeconfig, err := i.Management.KubeconfigOf("viewer")
	require.NoError(t, err)
	viewer := server{owner: file(t, string(kubeconfig))}
	kubectl(t, i.Management, "create clusterrole viewer --verb=get,list --resource=deployments",
		"create clusterrolebinding viewer --clusterrole=viewer --user=viewer")
	i.setController(t, controllerState{status: upgrading, pod: waiting("controller", "ImagePullBackOff")})
	require.EventuallyWithT(t, func(c *assert.CollectT) { // the role takes effect with a delay
		out, err := viewer.run(t, "check", "-n=team-a", "--probe-hosts=false", "-o=wide")
		require.NoError(c, err, out)
		require.Regexp(c, `(?m)^warning +controller +the rollout has not finished \(old replicas: 2, new: 1, ready: 2\)\n`, out)
		require.Regexp(c, `(?m)^warning +controller +not checked: no permission to read Leases\n`, out)
		require.Equal(c, 2, strings.Count(out, " controller  "), out)
	}, time.Minute, 200*time.Millisecond)
}

// setController writes what the Deployment controller, the kubelet and the leader would write.
func (i *installation) setController(t *testing.T, state controllerState) {
	t.Helper()
	deployment := object(t, "apiVersion: apps/v1, kind: Deployment, metadata: {namespace: 5spot-system, name: 5spot-controller}")
	for _, spec := range []string{"replicas: 2, paused: false", state.spec} {
		require.NoError(t, i.Admin.Patch(t.Context(), deployment, client.RawPatch(types.MergePatchType, toJSON(t, "spec: {"+spec+"}"))))
	}
	require.NoError(t, i.Admin.Status().Patch(t.Context(), deployment,
		client.RawPatch(types.JSONPatchType, toJSON(t, "[{op: add, path: /status, value: {"+state.status+"}}]"))))

	pod := "apiVersion: v1, kind: Pod, metadata: {namespace: 5spot-system, name: " + newPod + ", labels: {app.kubernetes.io/name: 5spot-controller}}, " +
		"spec: {securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}, containers: [{name: controller, image: none, " +
		"securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}, status: {" + state.pod + "}"
	if remove(t, i.Admin, pod); state.pod != "" {
		put(t, i.Admin, pod)
	}
	year := 2100
	if state.leaderless {
		year = 2000
	}
	put(t, i.Admin, fmt.Sprintf("apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: 5spot-controller, namespace: 5spot-system}, "+
		"spec: {renewTime: '%d-01-01T00:00:00.000000Z'}", year))
}

func toJSON(t *testing.T, text string) []byte {
	t.Helper()
	converted, err := yaml.YAMLToJSON([]byte(text))
	require.NoError(t, err)
	return converted
}
