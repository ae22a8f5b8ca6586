package integration

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// requireUsedPermissions returns an error if the controller's roles have permissions that no
// controller of this version used in this test run.
func requireUsedPermissions(ctx context.Context, l *testenv.Environment) error {
	used := map[string]bool{}
	var cluster rbacv1.ClusterRole
	var own rbacv1.Role
	err := errors.Join(
		l.Admin.Get(ctx, types.NamespacedName{Name: "5spot-controller"}, &cluster),
		l.Admin.Get(ctx, types.NamespacedName{Namespace: controllerNamespace, Name: "5spot-controller-leader-election"}, &own),
		l.Management.Audit(func(event controlplane.AuditEvent) {
			if event.User.UID == "" { // only the ServiceAccount's token has one; released controllers get a certificate
				return
			}
			resource := path.Join(event.ObjectRef.APIGroup, event.ObjectRef.Resource, event.ObjectRef.Subresource)
			used[event.Verb+" "+resource] = true
			if strings.Contains(event.RequestURI, "sendInitialEvents=true") { // replaces a list; older servers get a list request
				used["list "+resource] = true
			}
		}))
	for _, rule := range append(cluster.Rules, own.Rules...) {
		for _, verb := range rule.Verbs {
			for _, resource := range rule.Resources {
				// The role names the group of the schedule providers, not their kinds.
				if resource = path.Join(rule.APIGroups[0], resource); !used[verb+" "+resource] && resource != "spotschedules.5spot.finos.org/*" {
					err = errors.Join(err, fmt.Errorf("the controller does not use its permission to %s %s", verb, resource))
				}
			}
		}
	}
	return err
}

// controllerNamespace is the namespace of the controller.
const controllerNamespace = "5spot-system"

// deploy applies deploy/controller, and returns a kubeconfig of its ServiceAccount. No pods run.
func deploy(ctx context.Context, l *testenv.Environment) ([]byte, error) {
	out, err := l.Management.RunKubectl(ctx, "apply", "--server-side", "-k", "deploy/controller")
	if err != nil || strings.Contains(out, "Warning") {
		return nil, fmt.Errorf("applying deploy/controller: %s", out)
	}
	token, err := l.Management.RunKubectl(ctx, "create", "token", "-n", controllerNamespace, "5spot-controller")
	if err != nil {
		return nil, err
	}
	file, err := clientcmd.Load(l.Management.Kubeconfig)
	if err != nil {
		return nil, err
	}
	file.Contexts[file.CurrentContext].Namespace = testenv.Namespace
	if err := clientcmd.WriteToFile(*file, l.Management.File("kubeconfig")); err != nil { // for sh
		return nil, err
	}
	for _, user := range file.AuthInfos {
		user.ClientCertificateData, user.ClientKeyData, user.Token = nil, nil, token
	}
	return clientcmd.Write(*file)
}

// The permissions are those in docs/guides/install.md.
func TestNamespace_RightsInOneNamespaceSuffice(t *testing.T) {
	requireShared(t)
	l := shared
	kubectl(t, l.Management, "create namespace team-b")
	kubectl(t, l.Management, "create rolebinding b -n team-b --clusterrole=5spot-controller --user=b")
	kubectl(t, l.Management, "create role b -n kube-system --verb=get --resource=namespaces --resource-name=kube-system")
	kubectl(t, l.Management, "create rolebinding b -n kube-system --role=b --user=b")
	startController(t, kubeconfigOf(t, l.Management, "b"), "--namespace=team-b")

	elsewhere := testenv.ScheduledMachine("elsewhere", "127.0.7.2")
	create(t, l, elsewhere)
	require.NoError(t, stubk0smotron.CreateCluster(t.Context(), l.Admin, types.NamespacedName{Namespace: "team-b", Name: testenv.Cluster}, l.Child.Kubeconfig))
	sm := testenv.ScheduledMachine("only-here", "127.0.7.3")
	sm.Namespace = "team-b"
	active(t, l, sm)
	require.Empty(t, read(t, l, elsewhere).Finalizers)
}

// The controller's role only includes k0smotron's kinds.
func TestDeletion_WithForbiddenKind(t *testing.T) {
	l, _ := newEnvironment(t)
	sm := testenv.ScheduledMachine("forbidden", "127.0.7.4")
	sm.Spec.InfrastructureSpec.Kind = "RemoteCluster"
	create(t, l, sm)
	awaitPhase(t, l, sm, v1beta1.PhaseError)
	kubectl(t, l.Management, "delete sm forbidden -n team-a"+waitFlag)
}
