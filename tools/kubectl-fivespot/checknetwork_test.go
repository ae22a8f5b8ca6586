package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
)

// Between two restarts, the kubelet can report a container as terminated instead of CrashLoopBackOff.
func routerIsNotReady(t *testing.T, i *installation) {
	ago := func(d time.Duration) string { return time.Now().Add(-d).UTC().Format(time.RFC3339) }
	report := func(nodeReady string, nodeFor, podFor time.Duration) {
		kubectl(t, i.Child, fmt.Sprintf(`patch node ws-1 --subresource=status `+
			`-p {"status":{"conditions":[{"type":"Ready","status":"%s","lastTransitionTime":"%s"}]}}`, nodeReady, ago(nodeFor)))
		put(t, i.ChildAdmin, router("ws-1", "phase: Running, conditions: [{type: Ready, status: 'False', lastTransitionTime: '"+ago(podFor)+"'}], "+
			"containerStatuses: [{name: kube-router, restartCount: 1, state: {terminated: {exitCode: 1, reason: Error}}}]"))
	}
	report("True", time.Hour, 6*time.Minute)
	i.finds(t, `warning system-pods: kube-router fails .*: not ready after 5 minutes, so pods on that Node may have no network \[ws-1\] => .*`)

	report("True", time.Hour, 0)
	i.finds(t)
	report("Unknown", time.Hour, time.Hour) // the host is asleep
	i.finds(t)
	report("True", 0, time.Hour) // it has just woken up
	i.finds(t)

	report("True", time.Hour, 0)
	put(t, i.ChildAdmin, router("ws-1", running))
}

func nodesShareAnAddress(t *testing.T, i *installation) {
	report := func(node, address, ready string) {
		kubectl(t, i.Child, fmt.Sprintf(`patch node %s --subresource=status --type=merge `+
			`-p {"status":{"addresses":[{"type":"InternalIP","address":"%s"}],"conditions":[{"type":"Ready","status":"%s"}]}}`, node, address, ready))
	}
	report("ws-1", "192.0.2.100", "True")
	report("ws-2", "192.0.2.100", "True")
	i.finds(t, `error node-ips: several Nodes .* have the address 192.0.2.100.* \[ws-1 ws-2\] => .*kubectl get nodes .*`)
	report("ws-2", "192.0.2.100", "Unknown") // its host is off, and its lease has expired
	i.finds(t)
	report("ws-2", "192.0.2.101", "True")
	i.finds(t)
}

func movesFromThePastedScript(t *testing.T, i *installation) {
	const spec = `-n team-a patch sm ws-1 --type=merge -p {"spec":{"hostNetworking":%s,"bootstrapSpec":{"spec":{"files":%s}}}}`
	const script = `[{"path":"/etc/5spot-network.sh"}]`
	kubectl(t, i.Management, fmt.Sprintf(spec, "null", script))
	i.finds(t, `warning networking: .* \[ws-1\] => .*set spec.hostNetworking to Dedicated.*MAC address will change.*`)
	kubectl(t, i.Management, fmt.Sprintf(spec, `"Dedicated"`, script))
	i.finds(t, `error networking: spec.hostNetworking: Dedicated conflicts .* \[ws-1\] => remove those files.*`)
	kubectl(t, i.Management, fmt.Sprintf(spec, `"Dedicated"`, "null"))
	i.finds(t, `warning isolation: the lent host lacks spec.hostNetworking, .*`)
	kubectl(t, i.Management, fmt.Sprintf(spec, "null", "null"))
}

func secondPluginRuns(t *testing.T, i *installation) {
	const flannel = "apiVersion: apps/v1, kind: DaemonSet, metadata: {namespace: flannel, name: net}, spec: {selector: {matchLabels: {app: f}}, " +
		"template: {metadata: {labels: {app: f}}, spec: {containers: [{name: kube-flannel, image: none}]}}}"
	kubectl(t, i.Child, "create namespace flannel", "label namespace flannel pod-security.kubernetes.io/enforce=baseline")
	put(t, i.ChildAdmin, flannel)
	i.finds(t)
	kubectl(t, i.Child, "label namespace flannel pod-security.kubernetes.io/enforce- 5spot.finos.org/host-access=allowed")
	i.finds(t, `error firewall: cannot join: .* only network plugin, but the cluster has Flannel \(flannel/net\) \[ws-1 ws-2\] => set spec.hostNetworking .*`)
	remove(t, i.ChildAdmin, flannel)
}

// runRouter changes the stand-in for kube-router. arguments are the elements of a JSON list.
func (i *installation) runRouter(t *testing.T, image, arguments string) {
	kubectl(t, i.Child, fmt.Sprintf(`-n kube-system patch daemonset kube-router `+
		`-p {"spec":{"template":{"spec":{"containers":[{"name":"kube-router","image":%q,"args":[%s]}]}}}}`, image, arguments))
}

const (
	routerOf137    = "quay.io/k0sproject/kube-router:v2.11.2-iptables1.8.13-k0s.1"
	routerOfSample = "quay.io/k0sproject/kube-router:v2.12.1-iptables1.8.13-k0s.0"
	updateRouter   = ` => update kube-router as docs/guides/kube-router.md .*Dedicated`
)

func routerHarmsTheOwner(t *testing.T, i *installation) {
	const (
		openAPI   = `error firewall: cannot join: kube-router would open GoBGP's admin API .* \[ws-1 ws-2\]`
		isolation = `-n team-a patch sm ws-1 --type=merge -p {"spec":{"hostIsolation":%s}}`
	)
	i.runRouter(t, routerOf137, "")
	i.finds(t, `error firewall: cannot join: kube-router is older than 2.12.1, .* \[ws-1 ws-2\]`+updateRouter)

	kubectl(t, i.Management, fmt.Sprintf(isolation, `"Files"`))
	i.runRouter(t, "quay.io/k0sproject/kube-router:v2.7.1-iptables1.8.11-0", `"--run-firewall=false"`)
	i.finds(t, openAPI+updateRouter)
	kubectl(t, i.Management, fmt.Sprintf(isolation, "null"))

	i.runRouter(t, routerOfSample, `"--gobgp-admin-address=0.0.0.0"`)
	i.finds(t, openAPI+` => remove .* docs/guides/kube-router.md#remove-a-setting .*`)
	i.runRouter(t, routerOfSample, "")
}

func routerIsOldBeforeTheFirstMachine(t *testing.T, i *installation) {
	kubectl(t, i.Management, "create namespace team-b")
	require.NoError(t, stubk0smotron.CreateCluster(t.Context(), i.Admin, client.ObjectKey{Namespace: "team-b", Name: "new"}, i.Child.Kubeconfig))
	check := func() string {
		out, err := i.run(t, "check", "-n=team-b", "-o=json")
		require.NoError(t, err, out)
		return out
	}
	i.runRouter(t, routerOf137, `"--bgp-graceful-restart=true"`)
	out := check()
	require.Contains(t, out, "workstations will not join cluster new: kube-router is older than 2.12.1")
	require.Contains(t, out, "bgp-graceful-restart-deferral-time")

	i.runRouter(t, routerOfSample, "")
	require.NotContains(t, check(), "kube-router")
}

func routerDefersRoutes(t *testing.T, i *installation) {
	i.runRouter(t, routerOfSample, `"--bgp-graceful-restart=true"`)
	i.finds(t, `warning system-pods: while a lent host sleeps, .*deferral-time .* => set it to 10s: see docs/guides/kube-router.md`)
	for _, peers := range []string{"kube-router.io/peer.ips", "kube-router.io/peers"} {
		kubectl(t, i.Child, "annotate node ws-2 "+peers+"=192.0.2.1")
		i.finds(t)
		kubectl(t, i.Child, "annotate node ws-2 "+peers+"-")
	}
	i.runRouter(t, routerOfSample, `"--bgp-graceful-restart=true","--bgp-graceful-restart-deferral-time=10s"`)
}
