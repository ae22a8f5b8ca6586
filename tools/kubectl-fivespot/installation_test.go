package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

// installation is a real management and child API server with the product's manifests. No kubelet
// runs, so the test writes the status of Deployments, Nodes and pods.
type installation struct {
	*testenv.Environment
	server
}

const (
	isTrue  = "{type: %s, status: 'True', reason: Test, message: '', lastTransitionTime: '2020-01-01T00:00:00Z'}"
	running = "phase: Running, conditions: [{type: Ready, status: 'True'}]"
)

// install returns an installation without machines.
func install(t *testing.T, options testenv.Options) *installation {
	controlplane.Require(t)
	env, err := testenv.Start(t.Context(), options)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, env.Stop()) })
	env.LogTimeouts(t)
	i := &installation{env, server{admin: env.Admin, owner: env.Management.KubeconfigFile()}}
	kubectl(t, env.Management, "apply --server-side --force-conflicts -k deploy/controller", "apply --server-side -k deploy/admission/management",
		"create namespace providers")
	i.setController(t, controllerState{status: rolledOut})
	kubectl(t, env.Child, "apply --server-side -k deploy/node-agent", "apply --server-side -k deploy/admission/child",
		"apply --server-side -k deploy/admission/pod-security", "label namespace default pod-security.kubernetes.io/enforce=baseline")
	kubectl(t, env.Child, "apply --server-side -f "+file(t, "---\n"+testenv.KubeRouter))
	for _, role := range []string{"", "bootstrap", "control-plane", "infrastructure"} {
		put(t, env.Admin, provider(role, 1, 1))
	}
	return i
}

// healthyInstallation has the machines ws-1 and ws-2, both lent.
func healthyInstallation(t *testing.T) *installation {
	i := install(t, testenv.Options{})
	env := i.Environment
	kubectl(t, env.Management, "create namespace team-a", "-n team-a create secret generic key --from-file=value="+keyFile(t))
	require.NoError(t, stubk0smotron.CreateCluster(t.Context(), env.Admin, client.ObjectKey{Namespace: "team-a", Name: testenv.Cluster}, env.Child.Kubeconfig))
	for n := 1; n <= 2; n++ {
		name := fmt.Sprint("ws-", n)
		i.lend(t, name)
		put(t, env.ChildAdmin, fmt.Sprintf("apiVersion: v1, kind: Node, metadata: {name: %s}, spec: {podCIDRs: [10.244.%d.0/24]}, "+
			"status: {conditions: [{type: Ready, status: 'True'}]}", name, n))
		put(t, env.ChildAdmin, router(name, running))
	}
	put(t, env.ChildAdmin, dns("ws-1", running+", podIP: 10.244.1.2"))
	return i
}

// lend creates a ScheduledMachine, and the objects and status that the controller gives a lent one.
func (i *installation) lend(t *testing.T, name string) {
	sm := testenv.ScheduledMachine(name, name+".test", "idea")
	sm.Spec.InfrastructureSpec.Spec.Raw = fmt.Appendf(nil, `{"address":"%s.test","sshKeyRef":{"name":"key"}}`, name)
	require.NoError(t, i.Admin.Create(t.Context(), sm))
	bootstrap, err := capi.Bootstrap(sm)
	require.NoError(t, err)
	m := capi.Machine(sm)
	m.SetAnnotations(labels.Merge(m.GetAnnotations(), labels.Set{v1beta1.JoinSpecAnnotation: k0smotron.JoinSpec(sm)}))
	require.NoError(t, i.Admin.Create(t.Context(), bootstrap))
	require.NoError(t, i.Admin.Create(t.Context(), m))
	require.NoError(t, yaml.Unmarshal(fmt.Appendf(nil, "{observedGeneration: 1000, nodeRef: {name: %s}, conditions: ["+isTrue+","+isTrue+"]}",
		name, v1beta1.ConditionReady, v1beta1.ConditionAgentReady), &sm.Status))
	require.NoError(t, i.Admin.Status().Update(t.Context(), sm))
}

// provider returns a Deployment with the labels of clusterctl: that of Cluster API, or a role of k0smotron.
func provider(role string, replicas, ready int) string {
	name, label := "capi", "cluster-api"
	if role != "" {
		name, label = "k0smotron-"+role, role+"-k0sproject-k0smotron"
	}
	return fmt.Sprintf(`apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: providers, labels: {cluster.x-k8s.io/provider: %s}},
  spec: {replicas: %d, selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}},
    spec: {containers: [{name: manager, image: none, args: ['--enable-controller=%[5]s']}]}}},
  status: {replicas: %[3]d, readyReplicas: %[4]d}`, name, label, replicas, ready, role)
}

// pod returns one with a container and a label of the name app.
func pod(namespace, name, app, spec, status string) string {
	return fmt.Sprintf("apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s, labels: {app: %s, k8s-app: %[3]s}}, "+
		"spec: {containers: [{name: %[3]s, image: none}], %s}, status: {%s}", namespace, name, app, spec, status)
}

func router(node, status string) string {
	return pod("kube-system", "router-"+node, "kube-router", "hostNetwork: true, nodeName: "+node, status)
}

func dns(node, status string) string {
	return pod("kube-system", "coredns-1", "kube-dns", "nodeName: '"+node+"'", status)
}

func waiting(container, reason string) string {
	return fmt.Sprintf("containerStatuses: [{name: %s, state: {waiting: {reason: %s}}}]", container, reason)
}

func object(t *testing.T, fields string) *unstructured.Unstructured {
	t.Helper()
	found := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte("{"+fields+"}"), found))
	return found
}

// put replaces an object, with its status.
func put(t *testing.T, c client.Client, fields string) {
	t.Helper()
	remove(t, c, fields)
	wanted := object(t, fields)
	status := wanted.Object["status"]
	require.NoError(t, c.Create(t.Context(), wanted))
	if status != nil {
		wanted.Object["status"] = status
		require.NoError(t, c.Status().Update(t.Context(), wanted))
	}
}

func remove(t *testing.T, c client.Client, fields string) {
	t.Helper()
	require.NoError(t, client.IgnoreNotFound(c.Delete(t.Context(), object(t, fields), client.GracePeriodSeconds(0))))
}

func kubectl(t *testing.T, cp *controlplane.ControlPlane, commands ...string) {
	t.Helper()
	for _, command := range commands {
		_, err := cp.RunKubectl(t.Context(), strings.Fields(command)...)
		require.NoError(t, err)
	}
}

// useKubeconfig makes a user's kubeconfig that of the child cluster.
func (i *installation) useKubeconfig(t *testing.T, kubeconfig []byte) {
	secret := &corev1.Secret{}
	require.NoError(t, i.Admin.Get(t.Context(), client.ObjectKey{Namespace: "team-a", Name: testenv.Cluster + "-kubeconfig"}, secret))
	secret.Data["value"] = kubeconfig
	require.NoError(t, i.Admin.Update(t.Context(), secret))
}

// withoutKubeconfig requires that each command for the management cluster has the flag --kubeconfig
// of the check, and that each for a child cluster ends with a placeholder instead. It returns the text
// without either.
func (s *server) withoutKubeconfig(t require.TestingT, text string) string {
	flag, placeholder := " --kubeconfig="+s.owner, " --kubeconfig CHILD"
	for line := range strings.Lines(text) {
		isForChild := strings.Contains(line, "on the child cluster: ")
		isForManagement := strings.Contains(line, "kubectl ") && !isForChild
		require.Equal(t, isForChild, strings.HasSuffix(strings.TrimSpace(line), placeholder), line)
		require.Equal(t, isForManagement || strings.Contains(line, "clusterctl "), strings.Contains(line, flag), line)
	}
	return strings.NewReplacer(flag, "", placeholder, "").Replace(text)
}

// finds requires that the findings other than ok match the patterns one by one, as "level check:
// message [objects] => next", and that the command fails if one is an error.
func (i *installation) finds(t *testing.T, patterns ...string) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) { // caches of the API server lag
		out, err := i.run(t, "check", "-n=team-a", "--probe-hosts=false", "-o=json")
		var report check.Report
		require.NoError(c, json.Unmarshal([]byte(out), &report))
		var lines []string
		for _, f := range report.Findings {
			if f.Level != check.OK {
				lines = append(lines, fmt.Sprintf("%s %s: %s %v => %s", f.Level, f.Check, f.Message, f.Objects, i.withoutKubeconfig(c, f.Next)))
			}
		}
		require.Len(c, lines, len(patterns), strings.Join(lines, "\n"))
		for n, pattern := range patterns {
			require.Regexp(c, "^"+pattern+"$", lines[n])
		}
		require.Equal(c, strings.Contains("\n"+strings.Join(lines, "\n"), "\nerror "), err != nil)
	}, time.Minute, 200*time.Millisecond)
}
