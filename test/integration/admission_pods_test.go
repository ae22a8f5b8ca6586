package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

func TestPodSecurity_WarnsUntilItIsEnforced(t *testing.T) {
	const (
		policy     = "could be root on a workstation"
		hostPath   = `--overrides={"spec":{"volumes":[{"name":"root","hostPath":{"path":"/"}}]}}`
		namespaces = "plain baseline restricted privileged excepted k0s-system"
	)
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{}) // the policy would refuse the pods of other tests
	// try returns the warnings or the refusal of a command that changes nothing.
	try := func(command string) string {
		out, err := cp.RunKubectl(t.Context(), strings.Fields(command+" --dry-run=server --warnings-as-errors")...)
		if err != nil {
			return out + err.Error()
		}
		return ""
	}
	run := func(namespace, flags string) string { return try("run try --image=app -n " + namespace + " " + flags) }
	for namespace := range strings.FieldsSeq(namespaces) {
		kubectl(t, cp, "create namespace "+namespace)
	}
	for _, level := range []string{"baseline", "restricted", "privileged"} {
		kubectl(t, cp, "label namespace "+level+" pod-security.kubernetes.io/enforce="+level)
	}
	kubectl(t, cp, "label namespace excepted 5spot.finos.org/host-access=allowed")
	kubectl(t, cp, "apply --server-side -k deploy/node-agent")

	t.Log("the ordinary manifests only warn")
	kubectl(t, cp, "apply --server-side -k deploy/admission/child")
	eventually(t, func(c *assert.CollectT) {
		require.Regexp(c, "Warning: .*"+policy+".*namespace plain ", run("plain", hostPath))
	})
	kubectl(t, cp, "run earlier --image=app -n plain "+hostPath)

	t.Log("the second binding refuses, also after an upgrade")
	kubectl(t, cp, "apply --server-side -k deploy/admission/pod-security")
	kubectl(t, cp, "apply --server-side -k deploy/admission/child")
	eventually(t, func(c *assert.CollectT) { require.Regexp(c, "Forbidden.*"+policy, run("plain", "")) })
	require.Regexp(t, "Forbidden.*"+policy, run("privileged", hostPath))
	for _, namespace := range []string{"baseline", "restricted"} {
		require.Regexp(t, "Forbidden.*violates PodSecurity", run(namespace, hostPath))
	}
	require.Empty(t, run("baseline", ""))
	for _, namespace := range []string{"kube-system", "k0s-system", "5spot-system", "excepted"} {
		require.Empty(t, run(namespace, hostPath), namespace)
	}
	require.Regexp(t, "Forbidden.*"+policy, try(`patch pod earlier -n plain --subresource=ephemeralcontainers -p {"spec":{"ephemeralContainers":[{"name":"debug","image":"app"}]}}`))

	t.Log("workloads get the warning, and earlier pods can be changed and deleted")
	workload := try("create deployment try --image=app -n plain")
	require.Contains(t, workload, policy)
	require.NotContains(t, strings.ToLower(workload), "forbidden")
	require.Empty(t, try("label pod earlier -n plain team=a"))
	kubectl(t, cp, "delete pod earlier -n plain")

	t.Log("the advised command fails as printed, and works with the cluster's kubeconfig file")
	_, advice, _ := strings.Cut(workload, "run: kubectl ")
	advice, _, _ = strings.Cut(advice, " (")
	require.Contains(t, try(advice), "CHILD: no such file")
	require.Regexp(t, "enforce=baseline.*CHILD is .*kubeconfig.*5spot.finos.org/host-access=allowed", workload)
	kubectl(t, cp, strings.Replace(advice, "CHILD", cp.KubeconfigFile(), 1))
	eventually(t, func(c *assert.CollectT) { require.Empty(c, run("plain", "")) })
}
