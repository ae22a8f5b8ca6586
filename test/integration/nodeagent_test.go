package integration

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	nodeAgent          = "deploy/node-agent"
	clusterResourceSet = nodeAgent + "/clusterresourceset"
	installer          = "5spot-reclaim-agent"
)

func TestClusterResourceSet_InstallsNodeAgentWithRequiredPermissions(t *testing.T) {
	l, ctx := newEnvironment(t)
	require.NotContains(t, kubectl(t, l.Management, "apply -n team-a -k "+clusterResourceSet), "Warning")
	kubectl(t, l.Management, "label -n team-a cluster "+testenv.Cluster+" 5spot.finos.org/node-agent=enabled")
	require.Eventually(t, func() bool {
		return l.ChildAdmin.Get(ctx, client.ObjectKey{Namespace: reclaim.Namespace, Name: installer}, &appsv1.DaemonSet{}) == nil
	}, waitTimeout, poll, "no DaemonSet in the child cluster")
	require.NotContains(t, kubectl(t, l.Child, "apply --server-side --force-conflicts --validate=strict -k "+nodeAgent), "Warning")

	for request, want := range map[string]string{
		"get node/ws-1":    "yes",
		"watch nodes":      "yes",
		"patch node/ws-1":  "no",
		"update node/ws-1": "no",
		"get configmap/reclaim-agent-ws-1 -n 5spot-system":                               "yes",
		"watch configmaps -n 5spot-system":                                               "yes",
		"patch configmaps -n 5spot-system":                                               "no",
		"get configmaps -n kube-system":                                                  "no",
		"get secrets -n 5spot-system":                                                    "no",
		"get daemonset/5spot-reclaim-agent -n 5spot-system":                              "yes",
		"get daemonset/another -n 5spot-system":                                          "no",
		"patch daemonset/5spot-reclaim-agent -n 5spot-system":                            "no",
		"create events -n default":                                                       "yes",
		"create events -n kube-system":                                                   "no",
		"create pods -n 5spot-system":                                                    "no",
		"create serviceaccounts/5spot-reclaim-agent --subresource=token -n 5spot-system": "no",
	} {
		args := append([]string{"auth", "can-i", "--as=system:serviceaccount:5spot-system:" + installer}, strings.Fields(request)...)
		out, _ := l.Child.RunKubectl(ctx, args...) // kubectl fails if the answer is no
		require.Equal(t, want, lastLine(out), request)
	}
}

// The pod has only the access to the host that the installer needs. A change here changes the
// attack surface of the host.
func TestInstallerPod_IsUnprivileged(t *testing.T) {
	var daemonSet appsv1.DaemonSet
	content, err := os.ReadFile(filepath.Join(controlplane.Root(), nodeAgent, "daemonset.yaml"))
	require.NoError(t, err)
	require.NoError(t, yaml.UnmarshalStrict(content, &daemonSet))

	pod := daemonSet.Spec.Template.Spec
	require.False(t, pod.HostPID)
	require.False(t, pod.HostIPC)
	require.Empty(t, pod.InitContainers)
	require.Len(t, pod.Containers, 1)
	security := pod.Containers[0].SecurityContext
	require.False(t, *security.Privileged)
	require.False(t, *security.AllowPrivilegeEscalation)
	require.True(t, *security.ReadOnlyRootFilesystem)
	require.Equal(t, &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}, security.Capabilities)
	require.Equal(t, corev1.SeccompProfileTypeRuntimeDefault, pod.SecurityContext.SeccompProfile.Type)
	require.Equal(t, reclaim.LabelAgentEnabled, pod.NodeSelector[reclaim.LabelAgent])
	var paths []string
	for i, volume := range pod.Volumes {
		if volume.EmptyDir != nil {
			continue
		}
		paths = append(paths, volume.HostPath.Path)
		require.Equal(t, volume.HostPath.Path, pod.Containers[0].VolumeMounts[i].MountPath, "the mount path must be the path on the host")
	}
	require.Equal(t, []string{"/usr/local/bin", "/etc/systemd/system", "/etc/5spot", "/var/lib/5spot-reclaim-agent", "/run/systemd",
		"/etc/machine-id"}, paths, "users of the host must not have write access to these directories")
}

func TestClusterResourceSet_ContainsNodeAgent(t *testing.T) {
	kustomize := exec.CommandContext(t.Context(), filepath.Join(controlplane.Require(t), controlplane.KubectlBinary), "kustomize", nodeAgent)
	kustomize.Dir = controlplane.Root()
	rendered, err := kustomize.Output()
	require.NoError(t, err)
	held, err := os.ReadFile(filepath.Join(controlplane.Root(), clusterResourceSet, "node-agent.yaml"))
	require.NoError(t, err)
	require.Equal(t, string(rendered), string(held), "run `make generate`")
}

func lastLine(text string) string { return text[strings.LastIndex(text, "\n")+1:] }

// The controller uses server-side apply, so it neither removes nor overwrites labels of others.
func TestAgentLabel_KeepsLabelsOfOtherManagers(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("labelled", "10.0.3.1")
	active(t, l, sm)
	kata := `{"apiVersion":"v1","kind":"Node","metadata":{"name":"labelled","labels":{"kata":"true"}}}`
	require.NoError(t, l.ChildAdmin.Patch(ctx, childNode(t, l, sm.Name), client.RawPatch(types.ApplyPatchType, []byte(kata)), client.FieldOwner("kata-deploy")))
	for _, step := range []struct{ byHand, reason, left string }{
		{"-", v1alpha1.ReasonInstalling, ""},
		{"=enabled", v1alpha1.ReasonInstalling, "enabled"},
		{"=never", v1alpha1.ReasonLabelRefused, "never"},
	} {
		kubectl(t, l.Child, "label --overwrite node labelled "+reclaim.LabelAgent+step.byHand)
		patchSpec(t, l, sm, `{"killIfCommands":["java"]}`)
		awaitCondition(t, l, sm, v1alpha1.ConditionAgentReady, metav1.ConditionFalse, step.reason)
		require.Equal(t, cmp.Or(step.left, "enabled"), childNode(t, l, sm.Name).Labels[reclaim.LabelAgent])

		patchSpec(t, l, sm, `{"killIfCommands":null}`)
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			node := childNode(t, l, sm.Name)
			require.Nil(c, meta.FindStatusCondition(read(t, l, sm).Status.Conditions, v1alpha1.ConditionAgentReady))
			require.NotContains(c, node.Annotations, reclaim.LabelProjectedBy)
			require.Equal(c, step.left, node.Labels[reclaim.LabelAgent])
			require.Equal(c, "true", node.Labels["kata"])
		}, waitTimeout, poll)
	}
}
