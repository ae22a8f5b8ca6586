package integration

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// statefulSet has an attachable volume, and a Node that is not lent to move to.
const statefulSet = `
{apiVersion: v1, kind: Node, metadata: {name: server, annotations: {volumes.kubernetes.io/controller-managed-attach-detach: "true"}}}
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi},
  csi: {driver: example.test, volumeHandle: disk}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: disk}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}},
  spec: {containers: [{name: db, image: db, volumeMounts: [{name: disk, mountPath: /data}]}], volumes: [{name: disk, persistentVolumeClaim: {claimName: disk}}]}}}}`

// killedLongAgo skips the backoff of the Job controller, which counts from the end of the container.
const killedLongAgo = `{"status":{"containerStatuses":[{"name":"render","state":{"terminated":{"exitCode":137,"finishedAt":"2026-01-01T00:00:00Z"}}}]}}`

// rebooted is the status that kubelet 1.34 with containerd 2.3 writes after a reboot of the host.
const rebooted = `{"status":{"phase":"Failed","containerStatuses":[{"name":"render",
  "state":{"terminated":{"exitCode":255,"reason":"Unknown","finishedAt":"2026-01-01T00:00:00Z"}}}]}}`

// programFailed has the exit code of a reboot, which programs such as ssh also use for their errors.
const programFailed = `{"status":{"phase":"Failed","containerStatuses":[{"name":"render",
  "state":{"terminated":{"exitCode":255,"reason":"Error","finishedAt":"2026-01-01T00:00:00Z"}}}]}}`

const succeeded = `{"status":{"phase":"Succeeded"}}`

// kube-controller-manager is real. The test stands in for the scheduler, the CSI driver and the
// kubelet's volume manager.
func TestWorkloads_ContinueElsewhere(t *testing.T) {
	slow.Test(t, "runs a real scheduler")
	controlplane.RequireNode(t)
	l, ctx := newEnvironment(t)
	manager, err := l.Child.StartControllers("job", "statefulset", "persistentvolume-binder", "attachdetach")
	require.NoError(t, err)
	t.Cleanup(func() { _ = manager.Stop() })

	t.Run("the documented Job completes after ten reclaims and a reboot", func(t *testing.T) {
		t.Parallel()
		job := documentedJob(t, "render")
		job.Spec.Completions, job.Spec.Parallelism = new(int32(1)), new(int32(1))
		require.NoError(t, l.ChildAdmin.Create(ctx, job))
		var machines [10]*v1beta1.ScheduledMachine
		for i := range machines {
			machines[i] = testenv.ScheduledMachine(fmt.Sprint("ws-job-", i), fmt.Sprint("127.0.27.", i), "java")
			create(t, l, machines[i])
		}
		for _, sm := range machines {
			awaitPhase(t, l, sm, v1beta1.PhaseActive)
			require.NoError(t, l.ChildAdmin.Status().Patch(ctx, bindNextPod(t, l, "render-", sm.Name), mergePatch(killedLongAgo)))
			require.NoError(t, annotate(t, l, sm.Name, sm.Name, request...))
		}
		require.NoError(t, l.ChildAdmin.Status().Patch(ctx, bindNextPod(t, l, "render-", "server"), mergePatch(rebooted)))

		replacement := bindNextPod(t, l, "render-", "server")
		require.NoError(t, l.ChildAdmin.Status().Patch(ctx, replacement, mergePatch(succeeded)))
		awaitJob(t, l, job, batchv1.JobComplete)
		require.EqualValues(t, 1, job.Status.Failed, "only the reboot uses up a retry")
	})

	t.Run("a task that always fails ends the documented Job as Failed, after the other tasks", func(t *testing.T) {
		t.Parallel()
		job := documentedJob(t, "frames")
		require.NoError(t, l.ChildAdmin.Create(ctx, job))
		for range *job.Spec.BackoffLimitPerIndex + 1 {
			require.NoError(t, l.ChildAdmin.Status().Patch(ctx, bindNextPod(t, l, "frames-7-", "server"), mergePatch(programFailed)))
		}
		for range 39 {
			require.NoError(t, l.ChildAdmin.Status().Patch(ctx, bindNextPod(t, l, "frames-", "server"), mergePatch(succeeded)))
		}
		awaitJob(t, l, job, batchv1.JobFailed)
		require.Equal(t, new("7"), job.Status.FailedIndexes)
		require.Equal(t, "0-6,8-39", job.Status.CompletedIndexes)
	})

	t.Run("a volume moves with its StatefulSet", func(t *testing.T) {
		t.Parallel()
		createInChild(t, l, statefulSet)
		active(t, l, testenv.ScheduledMachine("ws-db", "10.0.26.2", "java"))
		require.NoError(t, annotate(t, l, "ws-db", "ws-db", "volumes.kubernetes.io/controller-managed-attach-detach=true"))
		bindNextPod(t, l, "db-", "ws-db")
		attachOnlyTo(t, l, "ws-db")
		node := &corev1.Node{Name: "ws-db"}
		require.NoError(t, l.ChildAdmin.Status().Patch(ctx, node, mergePatch(`{"status":{"volumesInUse":["kubernetes.io/csi/example.test^disk"]}}`)))

		// The finalizer keeps the Node if this test is slower than the controller's limit of 15 s.
		require.NoError(t, l.ChildAdmin.Patch(ctx, node, mergePatch(`{"metadata":{"finalizers":["example.test/unmount"]}}`)))
		began := time.Now()
		require.NoError(t, annotate(t, l, "ws-db", "ws-db", request...))
		require.Eventually(t, func() bool { return len(podsOf(t, l, "ws-db")) == 0 }, waitTimeout, poll)
		require.NoError(t, l.ChildAdmin.Status().Patch(ctx, node, mergePatch(`{"status":{"volumesInUse":null}}`)))
		require.True(t, node.DeletionTimestamp == nil || time.Since(began) > 15*time.Second, "the kubelet needs its Node to report the unmount")
		require.NoError(t, l.ChildAdmin.Patch(ctx, node, mergePatch(`{"metadata":{"finalizers":null}}`)))
		bindNextPod(t, l, "db-", "server")
		attachOnlyTo(t, l, "server") // a blocked volume would need six minutes
		t.Logf("attached elsewhere %s after the request", time.Since(began))
	})
}

// Without requests, the scheduler puts all waiting pods on the first workstation that joins.
func TestWorkloads_DocumentedJobHasRequests(t *testing.T) {
	requests := documentedJob(t, "render").Spec.Template.Spec.Containers[0].Resources.Requests
	require.Positive(t, requests.Cpu().MilliValue())
	require.Positive(t, requests.Memory().Value())
}

// documentedJob returns the first example of the guide to workloads.
func documentedJob(t *testing.T, name string) *batchv1.Job {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/workloads.md")
	require.NoError(t, err)
	job := &batchv1.Job{}
	require.NoError(t, yaml.UnmarshalStrict([]byte(strings.TrimPrefix(strings.Split(string(page), "```")[1], "yaml")), job))
	job.Namespace, job.Name = "default", name
	return job
}

// awaitJob reads a Job until it has a condition.
func awaitJob(t *testing.T, l *testenv.Environment, job *batchv1.Job, condition batchv1.JobConditionType) {
	t.Helper()
	require.Eventually(t, func() bool {
		return l.ChildAdmin.Get(t.Context(), client.ObjectKeyFromObject(job), job) == nil &&
			slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool { return c.Type == condition })
	}, waitTimeout, poll, "Job %s is not %s", job.Name, condition)
}

func createInChild(t *testing.T, l *testenv.Environment, manifests string) {
	t.Helper()
	for manifest := range strings.SplitSeq(manifests, "---") {
		object := &unstructured.Unstructured{}
		require.NoError(t, yaml.Unmarshal([]byte(manifest), object))
		require.NoError(t, client.NewNamespacedClient(l.ChildAdmin, "default").Create(t.Context(), object))
	}
}

// bindNextPod waits for a pod without a Node whose name has the prefix, and binds it.
func bindNextPod(t *testing.T, l *testenv.Environment, prefix, node string) (pod *corev1.Pod) {
	t.Helper()
	require.Eventually(t, func() bool {
		return slices.ContainsFunc(podsOf(t, l, ""), func(p corev1.Pod) bool { pod = &p; return strings.HasPrefix(p.Name, prefix) })
	}, waitTimeout, poll, "no new pod %s for Node %s", prefix, node)
	require.NoError(t, l.ChildAdmin.SubResource("binding").Create(t.Context(), pod, &corev1.Binding{Target: corev1.ObjectReference{Name: node}}))
	return pod
}

// attachOnlyTo confirms the attachment to a Node when there is no other one, and waits until the
// Node has the volume.
func attachOnlyTo(t *testing.T, l *testenv.Environment, node string) {
	t.Helper()
	var all storagev1.VolumeAttachmentList
	require.Eventually(t, func() bool {
		return l.ChildAdmin.List(t.Context(), &all) == nil && len(all.Items) == 1 && all.Items[0].Spec.NodeName == node
	}, waitTimeout, poll, "the volume does not move to Node %s", node)
	require.NoError(t, l.ChildAdmin.Status().Patch(t.Context(), &all.Items[0], mergePatch(`{"status":{"attached":true}}`)))
	require.Eventually(t, func() bool { return len(childNode(t, l, node).Status.VolumesAttached) == 1 }, waitTimeout, poll)
}
