package check

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOrDedicated_OffersOnlyAValidSetting(t *testing.T) {
	const spec = `spec: {bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfig, spec: {args: [%s]}},
  infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {address: a}}}`
	plain := fromYAML[machine](t, fmt.Sprintf(spec, ""))
	externalRuntime := fromYAML[machine](t, fmt.Sprintf(spec, `"--cri-socket=remote:/run/crio.sock"`))
	require.Contains(t, orDedicated(&plain), "Dedicated")
	require.Empty(t, plain.Spec.HostNetworking)
	require.Empty(t, orDedicated(&plain, &externalRuntime))
}

func TestExplained_NamesTheCheckedNamespace(t *testing.T) {
	for namespace, want := range map[string]string{"team-a": "team-a", "": "NAMESPACE"} {
		next := (&Checker{Namespace: namespace}).withNamespace(warning("", explained("Ready")))[0].Next
		require.Contains(t, next, "kubectl describe sm NAME -n "+want+" # docs/")
	}
}

func TestNextWithoutSecret_WaitsOnlyForTheDefaultSecret(t *testing.T) {
	of := child{namespace: "team-a", name: "lab"}
	require.Contains(t, of.nextWithoutSecret(), "clusterctl describe cluster lab -n team-a")
	of.reference.Name = "limited"
	require.Contains(t, of.nextWithoutSecret(), "spec.kubeconfigSecretRef")
}
