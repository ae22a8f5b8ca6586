// Package admission tests the policies of deploy/admission with a real API server and the
// credentials of nodes, users and pods.
package admission

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

const (
	waitTimeout = 2 * time.Minute
	poll        = 50 * time.Millisecond
)

// shared is the control plane of all tests. The policies of the management and the child cluster
// apply to different kinds, so it can have both.
var shared *controlplane.ControlPlane

func TestMain(m *testing.M) {
	m.Run()
	if shared != nil {
		_ = shared.Stop()
	}
}

// start returns the control plane with one of the overlays of deploy/admission.
func start(t *testing.T, overlay string) (*controlplane.ControlPlane, kubernetes.Interface) {
	t.Helper()
	controlplane.Require(t)
	if shared == nil {
		var err error
		shared, err = controlplane.Start(controlplane.Options{CRDs: []string{filepath.Join(controlplane.Root(), "deploy", "crds")}})
		require.NoError(t, err)
	}
	apply(t, "admission/"+overlay)
	return shared, newClient(t, shared.Config)
}

// apply applies a directory of deploy, which must cause no warning.
func apply(t *testing.T, dir string) {
	t.Helper()
	out, err := shared.RunKubectl(t.Context(), "apply", "--server-side", "-k", "deploy/"+dir)
	require.NoError(t, err)
	require.NotContains(t, strings.ToLower(out), "warning")
}

// newClient returns a client with the credentials of config.
func newClient(t *testing.T, config *rest.Config) kubernetes.Interface {
	t.Helper()
	c, err := kubernetes.NewForConfig(config)
	require.NoError(t, err)
	return c
}

func nodeClient(t *testing.T, cp *controlplane.ControlPlane, name string) kubernetes.Interface {
	t.Helper()
	user, err := cp.Node(name)
	require.NoError(t, err)
	return newClient(t, user.Config())
}

// newNodeWriter returns a client with the token of a ServiceAccount that may write Nodes, like that
// of a network plugin.
func newNodeWriter(t *testing.T, cp *controlplane.ControlPlane, admin kubernetes.Interface) kubernetes.Interface {
	t.Helper()
	ctx := t.Context()
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "network-plugin"}}
	_, err := admin.CoreV1().ServiceAccounts("default").Create(ctx, account, metav1.CreateOptions{})
	require.NoError(t, err)
	grant(t, admin, rbacv1.Subject{Kind: "ServiceAccount", Namespace: "default", Name: account.Name}, rbacv1.PolicyRule{
		APIGroups: []string{""}, Resources: []string{"nodes", "nodes/status"}, Verbs: []string{"get", "create", "patch", "update"},
	})
	return newClient(t, withToken(t, cp, admin, "default", account.Name))
}

// withToken returns a configuration with a token of a ServiceAccount.
func withToken(t *testing.T, cp *controlplane.ControlPlane, admin kubernetes.Interface, namespace, account string) *rest.Config {
	t.Helper()
	request, err := admin.CoreV1().ServiceAccounts(namespace).CreateToken(t.Context(), account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	require.NoError(t, err)
	config := rest.AnonymousClientConfig(cp.Config)
	config.BearerToken = request.Status.Token
	return config
}

// grant gives a subject the permissions of a rule in the whole cluster.
func grant(t *testing.T, admin kubernetes.Interface, subject rbacv1.Subject, rule rbacv1.PolicyRule) {
	t.Helper()
	name := strings.ReplaceAll(subject.Name, ":", ".")
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name}, Rules: []rbacv1.PolicyRule{rule}}
	_, err := admin.RbacV1().ClusterRoles().Create(t.Context(), role, metav1.CreateOptions{})
	require.NoError(t, err)
	_, err = admin.RbacV1().ClusterRoleBindings().Create(t.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: name},
		Subjects:   []rbacv1.Subject{subject},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
}

// patch sends a merge patch for a Node or one of its subresources.
func patch(ctx context.Context, as kubernetes.Interface, node, body string, subresource ...string) error {
	_, err := as.CoreV1().Nodes().Patch(ctx, node, types.MergePatchType, []byte(body), metav1.PatchOptions{}, subresource...)
	return err
}

// requireDenied checks that a policy denied the request, and not RBAC or NodeRestriction.
func requireDenied(t *testing.T, err error, says string) {
	t.Helper()
	require.True(t, apierrors.IsForbidden(err), "%v", err)
	require.ErrorContains(t, err, "ValidatingAdmissionPolicy")
	require.ErrorContains(t, err, says)
}
