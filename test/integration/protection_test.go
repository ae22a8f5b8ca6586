package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// It has its own controller, so that no other test runs while the child cluster lacks a binding.
func TestProtection_SmallestManifestJoinsWithTheLimitedKubeconfig(t *testing.T) {
	requireShared(t)
	const child = "kubectl --kubeconfig child.kubeconfig "
	writeFile(t, "child.kubeconfig", string(shared.Child.Kubeconfig))
	writeFile(t, "config", string(kubeconfigOf(t, shared.Child, "5spot")))
	sh(t, "kubectl create secret generic protection --from-file=config\n"+
		child+"create namespace 5spot-system --dry-run=client -o yaml | "+child+"apply --server-side -f -")
	grantDocumentedRoles(t)
	sh(t, child+"delete clusterrolebinding 5spot-policies\n"+
		child+"get validatingadmissionpolicybinding service-addresses.5spot.finos.org -o yaml >binding.yaml\n"+
		child+"delete -f binding.yaml")
	restore := "sed -i '/^  resourceVersion:/d; /^  uid:/d' binding.yaml; " + child + "apply --server-side -f binding.yaml"
	t.Cleanup(func() { sh(t, restore) })
	startController(t, account)

	sm := testenv.ScheduledMachine("protected", "127.1.9.1", "java")
	sm.Spec.KubeconfigSecretRef = &v1beta1.SecretKeyReference{Name: "protection", Key: "config"}
	require.NoError(t, shared.Admin.Create(t.Context(), sm))
	awaitCondition(t, shared, sm, v1beta1.ConditionReady, metav1.ConditionFalse, v1beta1.ReasonPoliciesForbidden)
	sh(t, child+"create clusterrolebinding 5spot-policies --clusterrole=5spot-policies --user=5spot")
	awaitCondition(t, shared, sm, v1beta1.ConditionReady, metav1.ConditionFalse, v1beta1.ReasonNoPodSecurity)
	require.Nil(t, read(t, shared, sm).Status.MachineRef)

	sh(t, restore)
	awaitPhase(t, shared, sm, v1beta1.PhaseActive)
	bootstrap, err := capi.BootstrapOf(sm, nil)
	require.NoError(t, err)
	await(t, bootstrap)
	require.Contains(t, fmt.Sprint(bootstrap.Object["spec"]), "\nisolation Full\n")
	require.Empty(t, read(t, shared, sm).Spec.HostIsolation, "the default is not stored")
	patchSpec(t, shared, sm, `{"killSwitch":true}`)
	sh(t, "kubectl delete sm protected"+waitFlag)
}

// grantDocumentedRoles gives the user 5spot the manual's permissions in the child, until the test ends.
func grantDocumentedRoles(t *testing.T) {
	t.Helper()
	const child = "kubectl --kubeconfig child.kubeconfig "
	t.Cleanup(func() {
		sh(t, child+"get -A clusterroles,clusterrolebindings,rolebindings -o json | "+
			`jq '.items[] | select(.metadata.name | test("^5spot-(nodes|pods|evictions|namespaces|agents|policies|installer|profiles|tokens|check)$"))' | `+
			child+"delete -f -")
	})
	sh(t, documented(t, "../SECURITY.md", "Another kubeconfig"))
}
