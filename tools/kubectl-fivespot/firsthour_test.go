package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/schedule"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

// webhookOnLentNode is never called, because no pods are created.
const webhookOnLentNode = `---
{apiVersion: v1, kind: Service, metadata: {name: policy, namespace: lab}, spec: {ports: [{port: 443}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: policy, namespace: lab, labels: {kubernetes.io/service-name: policy}},
  addressType: IPv4, endpoints: [{addresses: [192.0.2.1], nodeName: ws-1}]}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingWebhookConfiguration, metadata: {name: policy}, webhooks: [{name: policy.example.org,
  admissionReviewVersions: [v1], sideEffects: None, clientConfig: {service: {namespace: lab, name: policy}},
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}]}]}
`

// firstHour follows the tutorial, then breaks the installation. The API server is its own child
// cluster, and no controller runs.
func firstHour(t *testing.T, s *server, cp *controlplane.ControlPlane) {
	admin := cp.KubeconfigFile()
	fivespot := func(args ...string) (string, error) {
		return s.run(t, append(args, "--kubeconfig="+admin, "-n=lab")...)
	}
	kubectl := func(commands ...string) {
		for _, command := range commands {
			_, err := cp.RunKubectl(t.Context(), strings.Fields(command)...)
			require.NoError(t, err)
		}
	}
	finds := func(level check.Level, patterns ...string) {
		t.Helper()
		// Changes of roles and CRDs take effect with a delay, and a probe of a host can time out.
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			out, err := fivespot("check", "-o=json")
			var report check.Report
			require.NoError(c, json.Unmarshal([]byte(out), &report))
			require.Equal(c, level == check.Error, err != nil, out)
			for _, pattern := range patterns {
				require.Regexp(c, pattern, strings.ReplaceAll(fmt.Sprint(report.Findings), "} {", "\n"))
			}
		}, 2*time.Minute, time.Second)
	}
	kubectl("create namespace lab", "label namespace lab pod-security.kubernetes.io/enforce=baseline")
	require.NoError(t, stubk0smotron.CreateCluster(t.Context(), s.admin, client.ObjectKey{Namespace: "lab", Name: "child"}, cp.Kubeconfig))
	finds(check.Warning, "providers ok", "crd warning.*install-management", "ok you may install", "children warning.*install-child")
	out, _ := s.run(t, "check", "-n=lab", "-o=wide")
	require.Regexp(t, "you may not install 5-Spot .*resourcequotas", out)

	kubectl("apply --server-side -k deploy/controller", "apply --server-side -k deploy/admission/management",
		"apply --server-side -k deploy/node-agent", "apply --server-side -k deploy/admission/child")
	require.NoError(t, cp.AwaitCRDs(t.Context()))
	finds(check.Error, "crd ok", "controller error.*0 of 2", "policies ok", "ok the controller has its", "children warning Pod Security.*install-pod-security")
	kubectl(`-n 5spot-system patch deployment 5spot-controller --subresource=status -p `+string(toJSON(t, "status: {"+rolledOut+"}")),
		`-n lab patch k0smotroncontrolplane child --type=merge -p {"spec":{"version":"v1.34.1-k0s.1"}}`)

	host, key := sshServer(t), keyFile(t)
	out, err := fivespot("lend", "ws-1", "--address", host.Addr().String(), "--ssh-key", key, "--programs", "comm:idea", "--for", "1h")
	require.NoError(t, err)
	require.Contains(t, out, "created; joins now")
	require.Regexp(t, "Warning: cluster child: Pod Security is not enforced.*first label the namespaces.*install-pod-security.yaml --kubeconfig CHILD\n", s.stderr.String())
	finds(check.Error, "children error Pod Security is not enforced, so machines with an owner do not join .missing: pod-security-enforced, pod-addresses, service-addresses. first label.*install-pod-security",
		"firewall error cannot join: hostIsolation Full needs kube-router.*Dedicated")
	kubectl("apply --server-side -k deploy/admission/pod-security", "apply -f "+file(t, "---\n"+testenv.KubeRouter))
	sm := s.stored(t, "lab")
	require.Equal(t, "child", sm.Spec.ClusterName)
	require.Equal(t, "v1.34.1+k0s.1", sm.Spec.MachineTemplate.Version)
	require.JSONEq(t, `{}`, string(sm.Spec.BootstrapSpec.Spec.Raw))
	require.WithinDuration(t, time.Now().Add(time.Hour), sm.Spec.Schedule.OpenUntil.Time, 5*time.Minute)
	open, err := schedule.Parse(sm.Spec.Schedule)
	require.NoError(t, err)
	require.True(t, open.Active(time.Now()))
	_, opensAgain := open.FirstActive(sm.Spec.Schedule.OpenUntil.Time)
	require.False(t, opensAgain)
	finds(check.Warning, "children ok", "templates ok", "ssh-keys ok", "addresses ok", "hosts ok")

	kubectl("apply -f "+file(t, webhookOnLentNode), "-n lab create deployment k0smotron --image=none",
		`-n lab patch deployment k0smotron --type=merge -p {"metadata":{"labels":{"cluster.x-k8s.io/provider":"infrastructure-k0sproject-k0smotron"}},`+
			`"spec":{"template":{"spec":{"containers":[{"name":"manager","image":"none","resources":{"limits":{"memory":"32Mi"}}}]}}}}`,
		`-n lab patch deployment k0smotron --subresource=status -p {"status":{"replicas":1,"readyReplicas":1}}`)
	finds(check.Warning, `children warning the webhook "policy.example.org"`, "k0smotron warning the memory limit of k0smotron, 32Mi")
	kubectl(`-n lab patch endpointslice policy --type=json -p [{"op":"add","path":"/endpoints/-","value":{"addresses":["192.0.2.2"],"nodeName":"server"}}]`,
		"-n lab set resources deployment k0smotron -c manager --limits=memory=128Mi")
	finds(check.Warning, "children ok", "k0smotron ok")

	kubectl(`-n lab patch sm ws-1 --type=merge --subresource=status -p {"status":{"conditions":` +
		`[{"type":"TemplatesValid","status":"False","reason":"UnknownFields","message":"","lastTransitionTime":"2020-01-01T00:00:00Z"}]}}`)
	finds(check.Warning, "templates warning a template has unknown fields, which the provider drops")

	_, err = fivespot("lend", "ws-2", "--address=127.0.0.2", "--like=ws-1", "--for=1h")
	require.NoError(t, err)
	require.NotContains(t, s.stderr.String(), "Pod Security")
	kubeconfig, err := clientcmd.Load(cp.Kubeconfig)
	require.NoError(t, err)
	ran := filepath.Join(t.TempDir(), "ran")
	for name := range kubeconfig.AuthInfos {
		kubeconfig.AuthInfos[name] = &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{APIVersion: "client.authentication.k8s.io/v1beta1", Command: "touch", Args: []string{ran}}}
	}
	require.NoError(t, clientcmd.WriteToFile(*kubeconfig, ran+".yaml"))
	kubectl("delete clusterrolebinding 5spot-controller", "delete validatingadmissionpolicybinding reclaim-record.5spot.finos.org",
		"-n lab create secret generic tenant --from-file=value="+ran+".yaml",
		`-n lab patch sm ws-2 --type=merge -p {"spec":{"kubeconfigSecretRef":{"name":"tenant"},"infrastructureSpec":{"spec":{"address":"127.0.0.1",`+
			`"sshKeyRef":{"name":"missing"}}},"bootstrapSpec":{"kind":"Typo","spec":{"args":["--token=\"hunter2hunter2\""]}}}}`,
		`-n lab patch sm ws-2 --type=merge --subresource=status -p {"status":{"message":"failed:hunter2hunter2","nodeRef":{"name":"ws-2"},"conditions":`+
			`[{"type":"AwaitingNode","status":"True","reason":"AgentNotArmed","message":"","lastTransitionTime":"2020-01-01T00:00:00Z"},`+
			`{"type":"AgentReady","status":"False","reason":"Installing","message":"","lastTransitionTime":"2020-01-01T00:00:00Z"}]}}`)
	require.NoError(t, host.Close())
	finds(check.Error, "policies warning.*reclaim-record", "rights error.*list secrets", "children error.*user.exec", "templates error Typo.*ws-2",
		"ssh-keys error.*ws-2", "addresses warning.*ws-1 = ws-2", "hosts warning", "agents error not armed: Installing")
	require.NoFileExists(t, ran)

	out, err = fivespot("check", "--bundle", ran+".tgz")
	require.Error(t, err)
	requireFits(t, strings.ReplaceAll(out, " --kubeconfig="+admin, ""), 40)
	compressed, err := os.ReadFile(ran + ".tgz")
	require.NoError(t, err)
	archive, err := gzip.NewReader(bytes.NewReader(compressed))
	require.NoError(t, err)
	bundle, err := io.ReadAll(archive)
	require.NoError(t, err)
	require.Contains(t, string(bundle), "failed:REDACTED")
	require.NotContains(t, string(bundle), admin)
	require.NotRegexp(t, "hunter2|PRIVATE KEY|LS0tLS1CRUdJT|missing.txt", string(bundle)) // also PEM in Base64
}

func sshServer(t *testing.T) net.Listener {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			fmt.Fprint(conn, "SSH-2.0-test\r\n")
			conn.Close()
		}
	}()
	return listener
}
