package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Each part breaks a healthy installation, and repairs it again.
func TestCheck_ReportsWhatRuns(t *testing.T) {
	i := healthyInstallation(t)
	i.finds(t)
	for _, part := range []struct {
		name string
		run  func(*testing.T, *installation)
	}{
		{"Cluster API and k0smotron", managersFail},
		{"system pods", systemPodsFail},
		{"kube-router is not ready", routerIsNotReady},
		{"policies of another release", policiesHaveOtherRules},
		{"port 8080", routerNeedsPort8080},
		{"DNS", dnsFails},
		{"firewall", podsEscapeTheFirewall},
		{"an earlier join", hostLacksItsSpec},
		{"one address twice", nodesShareAnAddress},
		{"pasted script", movesFromThePastedScript},
		{"wake address", wakeAddressIsNotBroadcast},
		{"k0s version", k0sVersionDoesNotFit},
		{"few rights", kubeconfigHasFewRights},
		{"aggregated API", aggregatedAPIFails},
		{"the Secret of a RemoteMachine", remoteMachineKeepsItsSecret},
		{"a second network plugin", secondPluginRuns},
		{"kube-router harms the owner", routerHarmsTheOwner},
		{"kube-router before the first machine", routerIsOldBeforeTheFirstMachine},
		{"kube-router defers routes", routerDefersRoutes},
		{"unusable Secrets", secretsAreUnusable},
		{"the child's manifests", childLacksItsManifests},
		{"server certificate", serverCertificateHasExpired},
	} {
		require.True(t, t.Run(part.name, func(t *testing.T) {
			part.run(t, i)
			i.finds(t)
		}))
	}
	t.Run("5spot-system is Terminating", func(t *testing.T) { namespaceTerminates(t, i) })
}

func managersFail(t *testing.T, i *installation) {
	put(t, i.Admin, provider("", 0, 0))
	put(t, i.Admin, provider("infrastructure", 1, 0))
	i.finds(t, `error managers: Cluster API has no ready pod of capi \(scaled to 0\).* => kubectl -n providers scale deployment capi --replicas=1`,
		`error managers: k0smotron has no ready pod of k0smotron-infrastructure \(none exists\).* => kubectl -n providers describe replicasets,pods`)

	put(t, i.Admin, provider("", 2, 1))
	put(t, i.Admin, provider("control-plane", 1, 0))
	put(t, i.Admin, pod("providers", "infra-1", "k0smotron-infrastructure", "", waiting("manager", "CrashLoopBackOff")))
	i.finds(t, `error managers: k0smotron .*\(CrashLoopBackOff\), so no machine joins or is cleaned .* => kubectl -n providers logs -p infra-1 -c manager`,
		`warning managers: k0smotron has no ready pod of k0smotron-control-plane .*`)

	remove(t, i.Admin, provider("control-plane", 1, 0))
	remove(t, i.Admin, provider("infrastructure", 1, 0))
	i.finds(t, `warning managers: no Deployment of k0smotron was found.* => kubectl get deployments .*`)
	put(t, i.Admin, provider("all", 1, 1))
}

func systemPodsFail(t *testing.T, i *installation) {
	put(t, i.ChildAdmin, pod("default", "tenant", "tenant", "nodeName: ws-1", waiting("tenant", "CrashLoopBackOff")))
	put(t, i.ChildAdmin, pod("kube-system", "elsewhere", "proxy", "nodeName: server", waiting("proxy", "CrashLoopBackOff")))
	put(t, i.ChildAdmin, router("ws-1", waiting("kube-router", "ContainerCreating")))
	i.finds(t)

	put(t, i.ChildAdmin, router("ws-1", waiting("kube-router", "CrashLoopBackOff")))
	put(t, i.ChildAdmin, router("ws-2", waiting("kube-router", "CrashLoopBackOff")))
	i.finds(t, `warning system-pods: kube-router fails in cluster team-a-child: CrashLoopBackOff.*port 8080 \[ws-1 ws-2\] => `+
		`on the child cluster: kubectl -n kube-system logs -p router-ws-1 -c kube-router`)

	const nodeIs = `patch node %s --subresource=status -p {"status":{"conditions":[{"type":"Ready","status":"%s"}]}}`
	kubectl(t, i.Child, fmt.Sprintf(nodeIs, "ws-1", "Unknown"), fmt.Sprintf(nodeIs, "ws-2", "False"))
	put(t, i.ChildAdmin, router("ws-2", waiting("kube-router", "ImagePullBackOff")))
	i.finds(t, `warning system-pods: kube-router fails .*: ImagePullBackOff, so pods .* no network \[ws-2\] => `+
		`on the child cluster: kubectl -n kube-system describe pod router-ws-2`)

	for _, node := range []string{"ws-1", "ws-2"} {
		kubectl(t, i.Child, fmt.Sprintf(nodeIs, node, "True"))
		put(t, i.ChildAdmin, router(node, running))
	}
}

func routerNeedsPort8080(t *testing.T, i *installation) {
	daemonSet := func(args string) string {
		return "apiVersion: apps/v1, kind: DaemonSet, metadata: {namespace: kube-system, name: kube-router}, spec: {selector: {matchLabels: {app: r}}, " +
			"template: {metadata: {labels: {app: r}}, spec: {containers: [{name: kube-router, image: none, args: [" + args + "]}]}}}"
	}
	put(t, i.ChildAdmin, daemonSet("--run-router=true, --metrics-port=8080"))
	i.finds(t, `warning ports: kube-router of cluster team-a-child needs port 8080 .* => set spec.network.kuberouter.metricsPort to 0 .*Dedicated.*`)

	const files = `-n team-a patch sm %s --type=merge -p {"spec":{"bootstrapSpec":{"spec":{"files":%s}}}}`
	const ownNetwork = `[{"path":"/etc/systemd/system/k0sworker.service.d/own.conf","content":"NetworkNamespacePath=/run/own"}]`
	kubectl(t, i.Management, fmt.Sprintf(files, "ws-1", ownNetwork))
	i.finds(t, `warning ports: .*`)
	kubectl(t, i.Management, fmt.Sprintf(files, "ws-2", ownNetwork))
	i.finds(t)
	kubectl(t, i.Management, fmt.Sprintf(files, "ws-1 ws-2", "null"))

	for _, args := range []string{"--metrics-port=18080", "--metrics-port=8080, --metrics-port, '0'", "--metrics-port=0"} {
		put(t, i.ChildAdmin, daemonSet(args))
		i.finds(t)
	}
}

func dnsFails(t *testing.T, i *installation) {
	const nodesAre = `patch node ws-1 ws-2 --subresource=status -p {"status":{"conditions":[{"type":"Ready","status":"%s"}]}}`
	const taints = `-n team-a patch sm ws-1 ws-2 --type=merge -p {"spec":{"nodeTaints":%s}}`
	remove(t, i.ChildAdmin, dns("", ""))
	i.finds(t, `warning dns: cluster team-a-child has no running DNS: no pod in kube-system .* => on the child cluster: kubectl -n kube-system describe deployment coredns`)

	put(t, i.ChildAdmin, dns("ws-1", waiting("kube-dns", "ContainerCreating")))
	i.finds(t)

	put(t, i.ChildAdmin, dns("", "conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]"))
	i.finds(t, `warning dns: .*no running DNS: the pod cannot be scheduled .* => on the child cluster: kubectl -n kube-system describe pod coredns-1`)

	kubectl(t, i.Child, fmt.Sprintf(nodesAre, "Unknown"))
	i.finds(t) // by day, no pod needs it

	kubectl(t, i.Management, fmt.Sprintf(taints, `[{"key":"desk","effect":"NoSchedule"}]`))
	i.finds(t, `warning dns: .*do not tolerate spec.nodeTaints; add a worker that is never lent .* => on the child cluster: kubectl .* describe pod coredns-1`)

	put(t, i.ChildAdmin, dns("server", running))
	i.finds(t)
	kubectl(t, i.Management, fmt.Sprintf(taints, "null"))
	kubectl(t, i.Child, fmt.Sprintf(nodesAre, "True"))
}

func podsEscapeTheFirewall(t *testing.T, i *installation) {
	const isolation = `-n team-a patch sm ws-2 --type=merge -p {"spec":{"hostIsolation":"%s"}}`
	job := func(status string) string { return pod("default", "job", "job", "nodeName: ws-2", status) }
	put(t, i.ChildAdmin, job("phase: Succeeded, podIP: 10.88.0.5"))
	i.finds(t)

	put(t, i.ChildAdmin, job(running+", podIP: 10.88.0.5"))
	i.finds(t, `warning firewall: pods of cluster team-a-child are outside kube-router's network.* \[ws-2\] => on the child cluster: kubectl -n default delete pod job`)

	kubectl(t, i.Management, fmt.Sprintf(isolation, "Files"))
	i.finds(t)
	kubectl(t, i.Management, fmt.Sprintf(isolation, "Full"))

	put(t, i.ChildAdmin, job(running+", podIP: 10.244.2.5"))
	remove(t, i.ChildAdmin, router("ws-2", ""))
	i.finds(t, `warning firewall: pods .* run without kube-router.* \[ws-2\] => use kube-router, or set spec.hostNetworking to Dedicated .*`)

	put(t, i.ChildAdmin, router("ws-2", running))
	kubectl(t, i.Child, "annotate pod job k8s.v1.cni.cncf.io/networks=lan")
	i.finds(t, `warning firewall: pods .* have a second network from Multus.* \[ws-2\] => .*spec.hostNetworking to Dedicated .*`)
	kubectl(t, i.Child, "annotate pod job k8s.v1.cni.cncf.io/networks-")
}

func hostLacksItsSpec(t *testing.T, i *installation) {
	const (
		spec = `-n team-a patch sm ws-1 --type=merge -p {"spec":%s}`
		data = `-n team-a patch k0sworkerconfigs.v1beta1.bootstrap.cluster.x-k8s.io ws-1 --type=merge ` +
			`-p {"spec":{"files":[{"path":"/run/5spot-join/data","content":"%s"}]}}`
	)
	kubectl(t, i.Management, fmt.Sprintf(spec, `{"bootstrapSpec":{"spec":{"version":"v1.99.0+k0s.0"}}}`))
	i.finds(t)

	kubectl(t, i.Management, fmt.Sprintf(spec, `{"memoryReserve":"8Gi"}`))
	i.finds(t, `warning isolation: the lent host lacks spec.memoryReserve, because the spec or its defaults have changed since the join.* \[ws-1\] => kubectl -n team-a edit sm ws-1 .*`)

	// As 1.2.0 has joined it.
	kubectl(t, i.Management, "-n team-a annotate machine ws-1 5spot.finos.org/join-spec-", fmt.Sprintf(data, `reserve\u00208Gi\npriority\u0020idle\n`))
	i.finds(t, `warning isolation: the lent host lacks spec.hostIsolation, because the host joined under an older controller.* \[ws-1\] => kubectl -n team-a edit sm ws-1 .*`)
	out, _ := i.run(t, "check", "-n=team-a", "--probe-hosts=false")
	require.NotContains(t, out, "files are hidden")

	kubectl(t, i.Management, fmt.Sprintf(data, ""))
	i.finds(t, `warning isolation: the lent host lacks spec.hostIsolation, spec.hostPriority, spec.memoryReserve, because the host joined under an older .*`)

	kubectl(t, i.Management, "-n team-a delete k0sworkerconfig ws-1")
	i.finds(t, `warning isolation: the lent host lacks spec.hostIsolation, because the host joined under an older .*`)

	kubectl(t, i.Management, "-n team-a delete machine,sm ws-1")
	i.lend(t, "ws-1")
}

func wakeAddressIsNotBroadcast(t *testing.T, i *installation) {
	const wake = `-n team-a patch sm ws-1 --type=merge -p {"spec":{"wakeOnLAN":{"macAddress":"02:00:00:00:00:01","address":"%s"}}}`
	kubectl(t, i.Management, fmt.Sprintf(wake, "192.0.2.21"))
	i.finds(t, `warning waking: spec.wakeOnLAN.address is not a broadcast address.* \[ws-1\] => .*`)
	kubectl(t, i.Management, fmt.Sprintf(wake, "192.0.2.255"))
}

// The controller cannot verify the protection with this kubeconfig either.
func kubeconfigHasFewRights(t *testing.T, i *installation) {
	limited, err := i.Child.KubeconfigOf("limited")
	require.NoError(t, err)
	i.useKubeconfig(t, limited)
	kubectl(t, i.Child, "create clusterrole limited --verb=list --resource=nodes,pods,namespaces", "create clusterrolebinding limited --clusterrole=limited --user=limited")
	put(t, i.ChildAdmin, router("ws-1", waiting("kube-router", "CrashLoopBackOff")))
	i.finds(t, `error children: cannot join: Pod Security cannot be verified.* => allow it to get validatingadmissionpolicies .*`,
		`warning children: not checked: .*DaemonSets.*`,
		`warning workloads: not checked: .* no permission to list Services, Deployments, .*, Jobs .* => .*SECURITY.md#another-kubeconfig`,
		`warning namespaces: not checked: the kubeconfig of cluster team-a-child has no permission to read APIServices .* => on the child cluster: kubectl get -A apiservices`,
		`warning system-pods: kube-router fails .*`,
		`error firewall: cannot join: .* may not list DaemonSets \[ws-1 ws-2\] => .*5spot.finos.org/kube-router.*`)
	put(t, i.ChildAdmin, router("ws-1", running))
	i.useKubeconfig(t, i.Child.Kubeconfig)
}

func aggregatedAPIFails(t *testing.T, i *installation) {
	const metrics = "apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: v1beta1.metrics.k8s.io}, spec: {group: metrics.k8s.io, " +
		"version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, service: {namespace: kube-system, name: metrics-server}}"
	put(t, i.ChildAdmin, metrics)
	put(t, i.Admin, metrics)
	i.finds(t, `warning namespaces: no namespace of the management cluster can be deleted.* => kubectl describe apiservice v1beta1.metrics.k8s.io`,
		`warning namespaces: no namespace of cluster team-a-child can be deleted, because the API v1beta1.metrics.k8s.io does not answer \(ServiceNotFound\).*`+
			`--disable-components=metrics-server.* => on the child cluster: kubectl describe apiservice v1beta1.metrics.k8s.io`)
	remove(t, i.Admin, metrics)

	kubectl(t, i.Child, `patch apiservice v1beta1.metrics.k8s.io --type=merge -p {"spec":{"service":{"namespace":"monitoring"}}}`)
	i.finds(t, `warning namespaces: .*; run it on a worker that is never lent, or ask .* => on the child cluster: kubectl describe apiservice v1beta1.metrics.k8s.io`)
	remove(t, i.ChildAdmin, metrics)
}

func serverCertificateHasExpired(t *testing.T, i *installation) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	template := &x509.Certificate{NotAfter: time.Now().Add(-time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	require.NoError(t, err)
	expired := httptest.NewUnstartedServer(nil)
	expired.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}
	expired.StartTLS()
	defer expired.Close()

	i.useKubeconfig(t, regexp.MustCompile(`server: \S+`).ReplaceAll(i.Child.Kubeconfig, []byte("server: "+expired.URL)))
	i.finds(t, `error children: the certificate of the child cluster's API server has expired or is not valid yet \[team-a-child\] => renew .* clocks .*`)
	i.useKubeconfig(t, i.Child.Kubeconfig)
}

func TestCheck_WarnsOfACRDThatIsBeingDeleted(t *testing.T) {
	i := healthyInstallation(t)
	kubectl(t, i.Management, `-n team-a patch sm ws-1 ws-2 --type=merge -p {"metadata":{"finalizers":["`+v1beta1.Finalizer+`"]}}`,
		"delete -k deploy/crds --wait=false", "apply --server-side --force-conflicts -k deploy/crds")
	i.finds(t, `warning crd: the CRD is being deleted.* apply the manifests again once it is gone \[\] => kubectl get sm -A .*`)
}

func namespaceTerminates(t *testing.T, i *installation) {
	kubectl(t, i.Management, "delete namespace 5spot-system --wait=false")
	kubectl(t, i.Child, "delete namespace 5spot-system --wait=false",
		`patch namespace 5spot-system --subresource=status -p {"status":{"conditions":[{"type":"NamespaceDeletionDiscoveryFailure","status":"True"}]}}`)
	i.finds(t, `error namespaces: 5spot-system is Terminating in the management cluster.* => kubectl describe namespace 5spot-system`,
		`error namespaces: 5spot-system is Terminating in cluster team-a-child.*an aggregated API does not answer .* => on the child cluster: kubectl get apiservices`)
}
