package integration

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/reclaim"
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

	for _, tt := range []struct {
		allowed                                bool
		verb, group, resource, namespace, name string
	}{
		{true, "get", "", "nodes", "", "ws-1"},
		{true, "watch", "", "nodes", "", ""},
		{false, "patch", "", "nodes", "", "ws-1"},
		{false, "update", "", "nodes", "", "ws-1"},
		{true, "get", "", "configmaps", reclaim.Namespace, "reclaim-agent-ws-1"},
		{true, "watch", "", "configmaps", reclaim.Namespace, ""},
		{false, "patch", "", "configmaps", reclaim.Namespace, ""},
		{false, "get", "", "configmaps", "kube-system", ""},
		{false, "get", "", "secrets", reclaim.Namespace, ""},
		{true, "get", "apps", "daemonsets", reclaim.Namespace, installer},
		{false, "get", "apps", "daemonsets", reclaim.Namespace, "another"},
		{false, "patch", "apps", "daemonsets", reclaim.Namespace, installer},
		{true, "create", "", "events", "default", ""},
		{false, "create", "", "events", "kube-system", ""},
		{false, "create", "", "pods", reclaim.Namespace, ""},
		{false, "create", "", "serviceaccounts/token", reclaim.Namespace, installer},
	} {
		eventually(t, func(c *assert.CollectT) { // the authorizer's cache may lack the new roles
			review := &authorizationv1.SelfSubjectAccessReview{}
			review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{Verb: tt.verb, Group: tt.group, Resource: tt.resource, Namespace: tt.namespace, Name: tt.name}
			require.NoError(c, as(t, l.Child, "system:serviceaccount:5spot-system:"+installer).Create(ctx, review))
			require.Equal(c, tt.allowed, review.Status.Allowed, tt)
		})
	}
}

// The pod has only the access to the host that the installer needs. A change here changes the
// attack surface of the host.
func TestInstallerPod_IsUnprivileged(t *testing.T) {
	var daemonSet appsv1.DaemonSet
	require.NoError(t, yaml.UnmarshalStrict(readFile(t, "../..", nodeAgent, "daemonset.yaml"), &daemonSet))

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
