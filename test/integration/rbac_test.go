package integration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// requireUsedPermissions returns an error if the controller's roles have permissions that no
// controller used in this test run.
func requireUsedPermissions(ctx context.Context, l *testenv.Environment) error {
	allowed, err := permissions(ctx, l)
	if err != nil {
		return err
	}
	err = l.Management.Audit(func(event controlplane.AuditEvent) {
		if event.User.Username != testenv.ControllerUser {
			return
		}
		delete(allowed, permission(event.Verb, event.ObjectRef.APIGroup, event.ObjectRef.Resource, event.ObjectRef.Subresource))
		if strings.Contains(event.RequestURI, "sendInitialEvents=true") { // replaces a list; older servers get a list request
			delete(allowed, permission("list", event.ObjectRef.APIGroup, event.ObjectRef.Resource, event.ObjectRef.Subresource))
		}
	})
	if err != nil {
		return err
	}
	// Released controllers need these during a rollout or after a rollback.
	delete(allowed, "update scheduledmachines.5spot.finos.org")
	delete(allowed, "update scheduledmachines/status.5spot.finos.org")
	// The role names the group of the schedule providers, not their kinds.
	maps.DeleteFunc(allowed, func(p string, _ bool) bool { return strings.HasSuffix(p, " *.spotschedules.5spot.finos.org") })
	if unused := slices.Sorted(maps.Keys(allowed)); len(unused) > 0 {
		return fmt.Errorf("the controller's roles have unused permissions: %s", strings.Join(unused, ", "))
	}
	return nil
}

// permissions returns the permissions of the deployed roles.
func permissions(ctx context.Context, l *testenv.Environment) (map[string]bool, error) {
	var cluster rbacv1.ClusterRole
	if err := l.Admin.Get(ctx, types.NamespacedName{Name: "5spot-controller"}, &cluster); err != nil {
		return nil, err
	}
	var own rbacv1.Role
	if err := l.Admin.Get(ctx, types.NamespacedName{Namespace: controllerNamespace, Name: "5spot-controller-leader-election"}, &own); err != nil {
		return nil, err
	}
	allowed := map[string]bool{}
	for _, rule := range append(cluster.Rules, own.Rules...) {
		for _, verb := range rule.Verbs {
			for _, resource := range rule.Resources {
				resource, subresource, _ := strings.Cut(resource, "/")
				allowed[permission(verb, rule.APIGroups[0], resource, subresource)] = true
			}
		}
	}
	return allowed, nil
}

func permission(verb, group, resource, subresource string) string {
	if subresource != "" {
		resource += "/" + subresource
	}
	if group != "" {
		resource += "." + group
	}
	return verb + " " + resource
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
	for _, user := range file.AuthInfos {
		user.ClientCertificateData, user.ClientKeyData, user.Token = nil, nil, token
	}
	return clientcmd.Write(*file)
}

// The permissions are those in docs/install.md.
func TestNamespace_RightsInOneNamespaceSuffice(t *testing.T) {
	controlplane.Require(t)
	l := shared
	kubectl(t, l.Management, "create namespace team-b")
	kubectl(t, l.Management, "create rolebinding b -n team-b --clusterrole=5spot-controller --user=b")
	kubectl(t, l.Management, "create role b -n kube-system --verb=get --resource=namespaces --resource-name=kube-system")
	kubectl(t, l.Management, "create rolebinding b -n kube-system --role=b --user=b")
	user, err := l.Management.User("b")
	require.NoError(t, err)
	kubeconfig, err := user.KubeConfig()
	require.NoError(t, err)
	startController(t, kubeconfig, "--namespace=team-b")

	elsewhere := testenv.ScheduledMachine("elsewhere", "10.0.7.2")
	create(t, l, elsewhere)
	require.NoError(t, stubk0smotron.CreateCluster(t.Context(), l.Admin, types.NamespacedName{Namespace: "team-b", Name: testenv.Cluster}, l.Child.Kubeconfig))
	sm := testenv.ScheduledMachine("only-here", "10.0.7.3")
	sm.Namespace = "team-b"
	active(t, l, sm)
	require.Empty(t, read(t, l, elsewhere).Finalizers)
}

// The controller's role only includes k0smotron's kinds.
func TestDeletion_WithForbiddenKind(t *testing.T) {
	l, _ := newEnvironment(t)
	sm := testenv.ScheduledMachine("forbidden", "10.0.7.4")
	sm.Spec.InfrastructureSpec.Kind = "RemoteCluster"
	create(t, l, sm)
	awaitPhase(t, l, sm, v1alpha1.PhaseError)
	kubectl(t, l.Management, "delete sm forbidden -n team-a --timeout=2m")
}
