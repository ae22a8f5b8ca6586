package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// The tests of the plugin's check try each kind of Service and volume in each kind of namespace.
func TestAddressPolicies_RefuseOnlyWhatIsGained(t *testing.T) {
	const (
		nodePort    = "a node port would be open"
		healthCheck = "node port for health checks"
		externalIPs = "spec.externalIPs would redirect"

		published = "type: NodePort, externalIPs: [192.0.2.1, 192.0.2.2], ports: [{name: a, port: 80}, {name: b, port: 81}]"
		balanced  = "type: LoadBalancer, allocateLoadBalancerNodePorts: false, ports: [{port: 80}]"
		local     = balanced + ", externalTrafficPolicy: Local"
	)
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{}) // the policies would refuse the pods of other tests
	// send returns the refusal of a command for a manifest, or "".
	send := func(command, manifest string) string {
		file := filepath.Join(t.TempDir(), "manifest.yaml")
		require.NoError(t, os.WriteFile(file, []byte("---\n"+manifest), 0o600))
		if out, err := cp.RunKubectl(t.Context(), append(strings.Fields(command), "-f", file)...); err != nil {
			return out + err.Error()
		}
		return ""
	}
	service := func(name, spec string) string {
		return "{apiVersion: v1, kind: Service, metadata: {name: " + name + ", finalizers: [example.org/keep]}, spec: {" + spec + "}}"
	}
	const nfs = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {containers: [{name: c, image: app}], volumes: [{name: home, nfs: {server: s, path: /}}]}}"
	kubectl(t, cp, "label namespace default pod-security.kubernetes.io/enforce=baseline")
	for name, spec := range map[string]string{
		"fixed": "type: NodePort, ports: [{port: 80, nodePort: 30001}]", "published": published, "balanced": balanced, "local": local,
		"plain": "ports: [{port: 80}]", "alias": "type: ExternalName, externalName: example.org, externalIPs: [192.0.2.1]",
	} {
		require.Empty(t, send("apply --server-side", service(name, spec)))
	}
	require.Empty(t, send("create", nfs))
	kubectl(t, cp, "apply --server-side -k deploy/admission/child")
	kubectl(t, cp, "apply --server-side -k deploy/admission/pod-security")
	newPod := strings.Replace(nfs, "name: p", "name: new", 1)
	eventually(t, func(c *assert.CollectT) {
		require.Contains(c, send("create --dry-run=server", service("new", local)), healthCheck)
		require.Contains(c, send("create --dry-run=server", newPod), "mount the volume home")
	})

	for _, tt := range []struct{ change, name, spec, refusal string }{
		{"nothing", "published", published, ""},
		{"the selector", "published", published + ", selector: {app: b}", ""},
		{"the selector, with a health check", "local", local + ", selector: {app: b}", ""},
		{"fewer addresses and ports", "published", "type: NodePort, externalIPs: [192.0.2.2], ports: [{name: b, port: 81}]", ""},
		{"the port behind a node port", "fixed", "type: NodePort, ports: [{port: 90, nodePort: 30001}]", ""},
		{"NodePort to LoadBalancer", "fixed", "type: LoadBalancer, ports: [{port: 80}]", ""},
		{"NodePort to ClusterIP", "fixed", "type: ClusterIP, ports: [{port: 80}]", ""},
		{"the target of an ExternalName", "alias", "type: ExternalName, externalName: example.com, externalIPs: [192.0.2.1]", ""},
		{"ClusterIP to NodePort", "plain", "type: NodePort, ports: [{port: 80}]", nodePort},
		{"ClusterIP to LoadBalancer", "plain", "type: LoadBalancer, ports: [{port: 80}]", nodePort},
		{"ExternalName to ClusterIP", "alias", "type: ClusterIP, externalIPs: [192.0.2.1], ports: [{port: 80}]", externalIPs},
		{"another port", "published", strings.Replace(published, "81}", "81}, {name: c, port: 82}", 1), nodePort},
		{"the number of a node port", "fixed", "type: NodePort, ports: [{port: 80, nodePort: 30002}]", nodePort},
		{"the protocol of a node port", "fixed", "type: NodePort, ports: [{port: 80, nodePort: 30001, protocol: UDP}]", nodePort},
		{"an explicit node port", "balanced", strings.Replace(balanced, "80", "80, nodePort: 30003", 1), nodePort},
		{"the allocation of node ports", "balanced", strings.Replace(balanced, "false", "true", 1), nodePort},
		{"the traffic policy", "balanced", local, healthCheck},
		{"an address", "published", strings.Replace(published, "192.0.2.2", "192.0.2.3", 1), externalIPs},
	} {
		for _, command := range []string{"replace", "apply --server-side"} {
			got := send(command+" --dry-run=server", service(tt.name, tt.spec))
			if tt.refusal == "" {
				assert.Empty(t, got, "%s: %s", command, tt.change)
			} else {
				assert.Regexp(t, "denied request: .*"+tt.refusal+".*5spot.finos.org/host-access=allowed", got, "%s: %s", command, tt.change)
			}
		}
	}

	t.Log("earlier objects can be deleted")
	kubectl(t, cp, "label pod p team=a")
	kubectl(t, cp, "delete pod/p service/published --wait=false")
	kubectl(t, cp, `patch service published -p {"metadata":{"finalizers":null}}`)
	require.Empty(t, kubectl(t, cp, "get pod/p service/published --ignore-not-found"))

	t.Log("the advised commands fail as printed, and allow the object without allowing root")
	kubectl(t, cp, "create namespace unlabelled")
	for namespace, manifest := range map[string]string{"default": newPod, "unlabelled": service("new", local)} {
		create := "create --dry-run=server -n " + namespace
		_, advice, _ := strings.Cut(send(create, manifest), "run: kubectl ")
		advice, _, _ = strings.Cut(advice, " (")
		_, err := cp.RunKubectl(t.Context(), strings.Fields(advice)...)
		require.Error(t, err)
		kubectl(t, cp, strings.Replace(advice, "CHILD", cp.KubeconfigFile(), 1))
		eventually(t, func(c *assert.CollectT) { require.Empty(c, send(create, manifest)) })
		require.Contains(t, send(create, strings.Replace(newPod, "nfs: {server: s, ", "hostPath: {", 1)), "violates PodSecurity")
		require.Contains(t, send(create, service("new", published)), externalIPs)
	}
}
