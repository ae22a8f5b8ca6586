package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	workJob = "wake-for-work"
	// workDesk is the machine of the first step. The second has none.
	workDesk = "desk-for-work"
)

// sampleJob runs the command of the sample's CronJob as a process, with the tokens of its two accounts.
type sampleJob struct {
	*testing.T
	dir       string
	container corev1.Container
}

func installSampleJob(t *testing.T) sampleJob {
	kubectl(t, shared.Management, "apply --server-side -k deploy/schedules")
	require.NoError(t, shared.Management.AwaitCRDs(t.Context()))
	kubectl(t, shared.Child, "create namespace work")
	kubectl(t, shared.Child, "apply -f deploy/samples/wake-for-work-child.yaml")
	eventually(t, func(c *assert.CollectT) { // until the new kind is served
		_, err := shared.Management.RunKubectl(t.Context(), "apply", "-f", "deploy/samples/wake-for-work.yaml")
		require.NoError(c, err)
	})
	var cron batchv1.CronJob
	require.NoError(t, shared.Admin.Get(t.Context(), client.ObjectKey{Namespace: testenv.Namespace, Name: workJob}, &cron))
	pod := cron.Spec.JobTemplate.Spec.Template.Spec
	j := sampleJob{t, t.TempDir(), pod.Containers[0]}
	if busybox, err := exec.LookPath("busybox"); err == nil { // as in the sample's image
		require.NoError(t, os.Symlink(busybox, filepath.Join(j.dir, "grep")))
	}

	file, err := clientcmd.Load(shared.Management.Kubeconfig)
	require.NoError(t, err)
	file.Contexts[file.CurrentContext].Namespace = cron.Namespace
	for _, user := range file.AuthInfos {
		user.ClientCertificateData, user.ClientKeyData = nil, nil
		user.Token = kubectl(t, shared.Management, "create token -n "+cron.Namespace+" "+pod.ServiceAccountName)
	}
	require.NoError(t, clientcmd.WriteToFile(*file, filepath.Join(j.dir, "management")))
	systemdnode.WriteFiles(t, j.dir, map[string]string{
		"token": kubectl(t, shared.Child, "create token -n work "+workJob), "ca.crt": string(shared.Child.Config.CAData),
	})
	return j
}

// run runs the job at a number of minutes after its first run.
func (j sampleJob) run(minute int) (string, error) {
	date := filepath.Join(j.dir, "date")
	require.NoError(j, os.RemoveAll(date))
	// A shell writes the program, or a process that another test forks could still have it open.
	require.NoError(j, exec.Command("sh", "-c", `printf '#!/bin/sh\necho %s\n' "$1" >"$0" && chmod +x "$0"`, date, fmt.Sprint(1e9+60*minute)).Run())
	cmd := exec.CommandContext(j.Context(), j.container.Command[0], j.container.Command[1:]...)
	for _, variable := range j.container.Env {
		cmd.Env = append(cmd.Env, variable.Name+"="+variable.Value)
	}
	cmd.Env = append(cmd.Env, "HOME="+j.dir, "CHILD_SECRET="+j.dir, "CHILD_SERVER="+shared.Child.Config.Host,
		"KUBECONFIG="+filepath.Join(j.dir, "management"), "PATH="+j.dir+":"+filepath.Dir(shared.Child.Kubectl())+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// leaves runs the job, and checks spec.enabled of both steps.
func (j sampleJob) leaves(minute int, enabled, why string) {
	j.Helper()
	out, err := j.run(minute)
	require.NoError(j, err, out)
	require.Equal(j, enabled, j.enabled(), why)
}

func (j sampleJob) enabled() string {
	return kubectl(j.T, shared.Management, "get tbss -n team-a desks-1 desks-2 -o jsonpath={.items[*].spec.enabled}")
}

func (j sampleJob) addPod(name string, change func(*corev1.Pod)) *corev1.Pod {
	pod := &corev1.Pod{
		Namespace: "work", Name: name,
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "app"}}},
	}
	change(pod)
	require.NoError(j, shared.ChildAdmin.Create(j.Context(), pod))
	return pod
}

func (j sampleJob) deletePod(pod *corev1.Pod) {
	require.NoError(j, shared.ChildAdmin.Delete(j.Context(), pod, client.GracePeriodSeconds(0)))
}

func TestWakeForWork_OpensAndClosesSchedulesInSteps(t *testing.T) {
	l, _ := newEnvironment(t)
	j := installSampleJob(t)
	elsewhere := j.addPod("elsewhere", func(p *corev1.Pod) { p.Spec.NodeName = "permanent-worker" })
	j.addPod("gated", func(p *corev1.Pod) { p.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "quota"}} })
	j.addPod("daemon", func(p *corev1.Pod) {
		p.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "logs", UID: "1"}}
	})
	j.leaves(0, "true true", "new schedules get their time")
	j.leaves(30, "false false", "these pods are no work for desks")

	first := &unstructured.Unstructured{}
	first.SetAPIVersion("spotschedules.5spot.finos.org/v1alpha1")
	first.SetKind("TimeBasedSpotSchedule")
	first.SetNamespace(testenv.Namespace)
	first.SetName("desks-1")
	patch(t, first, fmt.Sprintf(`spec: {timezone: UTC, hoursOfDay: ["%d"]}`, time.Now().UTC().Add(12*time.Hour).Hour()))
	sm := testenv.ScheduledMachine(workDesk, "127.1.49.1")
	sm.Spec.Schedule = v1beta1.Schedule{APIVersion: first.GetAPIVersion(), Kind: first.GetKind(), Name: first.GetName()}
	sm.Spec.GracefulShutdownTimeout = "0s"
	create(t, l, sm)
	awaitPhase(t, l, sm, v1beta1.PhaseInactive)
	waiting := j.addPod("waiting", func(*corev1.Pod) {})
	j.leaves(31, "true false", "a pod waits")
	j.leaves(100, "true false", "the hours have not begun")
	require.Equal(t, v1beta1.PhaseInactive, read(t, l, sm).Status.Phase)

	patch(t, first, `spec: {hoursOfDay: ["0-23"]}`)
	awaitPhase(t, l, sm, v1beta1.PhaseActive)
	j.leaves(114, "true false", "the first step gets its time")
	j.leaves(115, "true true", "the pod still waits")

	j.deletePod(waiting)
	running := j.addPod("running", func(p *corev1.Pod) { p.Spec.NodeName = workDesk })
	j.leaves(145, "true false", "only the first step has work")
	j.deletePod(running)
	j.deletePod(elsewhere)
	j.leaves(174, "true false", "more work may follow")
	j.leaves(175, "false false", "the work is done")
	awaitPhase(t, l, sm, v1beta1.PhaseInactive)

	systemdnode.WriteFiles(t, j.dir, map[string]string{"token": "revoked"})
	out, err := j.run(176)
	require.Error(t, err)
	require.Contains(t, out, "The pods cannot be read")
	require.Equal(t, "true false", j.enabled())

	for _, request := range []string{"patch tbss/other", "patch sm", "get secrets"} {
		answer, _ := shared.Management.RunKubectl(t.Context(), strings.Fields("auth can-i -n team-a --as=system:serviceaccount:team-a:"+workJob+" "+request)...)
		require.Equal(t, "no", answer, request)
	}
}

// This test is not parallel, because a parallel test creates ws-1, which is also a sample's name.
func TestSamples_MachinesAreValid(t *testing.T) {
	requireShared(t)
	files, err := filepath.Glob("../../deploy/samples/scheduledmachine*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		kubectl(t, shared.Management, "create --dry-run=server -f deploy/samples/"+filepath.Base(file))
	}
}
