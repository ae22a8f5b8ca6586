package integration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The permissions are those in docs/install.md.
func TestNamespace_RightsInOneNamespaceSuffice(t *testing.T) {
	controlplane.Require(t)
	const namespace, name = "team-b", "one-namespace"
	l := shared
	require.NoError(t, l.Admin.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}))
	grant(t, namespace, name, rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "5spot-controller"})
	require.NoError(t, l.Admin.Create(t.Context(), &rbacv1.Role{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: name},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"namespaces"}, ResourceNames: []string{"kube-system"}, Verbs: []string{"get"}}},
	}))
	grant(t, "kube-system", name, rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name})
	user, err := l.Management.User(name)
	require.NoError(t, err)
	kubeconfig, err := user.KubeConfig()
	require.NoError(t, err)
	startController(t, kubeconfig, "--namespace="+namespace)

	elsewhere := testenv.ScheduledMachine("elsewhere", "10.0.7.2")
	require.NoError(t, l.Admin.Create(t.Context(), elsewhere))
	t.Cleanup(func() { require.NoError(t, l.Admin.Delete(context.Background(), elsewhere)) })
	require.NoError(t, stubk0smotron.CreateCluster(t.Context(), l.Admin, types.NamespacedName{Namespace: namespace, Name: testenv.Cluster}, l.Child.Kubeconfig))
	sm := testenv.ScheduledMachine("only-here", "10.0.7.3")
	sm.Namespace = namespace
	active(t, l, sm)
	require.Empty(t, read(t, l, elsewhere).Finalizers)
	require.NoError(t, l.Admin.Patch(t.Context(), sm.DeepCopy(), mergePatch(`{"spec":{"killSwitch":true}}`)))
	awaitPhase(t, l, sm, v1alpha1.PhaseTerminated)
}

// grant binds a role to a user in one namespace.
func grant(t *testing.T, namespace, user string, role rbacv1.RoleRef) {
	t.Helper()
	binding := &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: user}, RoleRef: role,
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: user}},
	}
	require.NoError(t, shared.Admin.Create(t.Context(), binding))
	t.Cleanup(func() { require.NoError(t, client.IgnoreNotFound(shared.Admin.Delete(context.Background(), binding))) })
}
