package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/protection"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// policyServer is the API server of a child cluster.
type policyServer struct {
	*controlplane.ControlPlane
	client  client.Client
	cluster cluster
}

func startPolicyServer(t *testing.T) policyServer {
	cp := controlplane.ForTest(t, controlplane.Options{})
	config := rest.CopyConfig(cp.Config)
	config.QPS, config.WarningHandlerWithContext = -1, rest.NoWarnings{}
	c, err := client.New(config, client.Options{})
	require.NoError(t, err)
	return policyServer{cp, c, cluster{api: kubernetes.NewForConfigOrDie(config), child: "lab"}}
}

func (s policyServer) kubectl(t *testing.T, command string) {
	_, err := s.RunKubectl(t.Context(), strings.Fields(command)...)
	require.NoError(t, err)
}

func (s policyServer) create(t *testing.T, namespace, fields string, options ...client.CreateOption) error {
	object := &unstructured.Unstructured{Object: fromYAML[map[string]any](t, fields)}
	object.SetNamespace(namespace)
	return s.client.Create(t.Context(), object, options...)
}

func (s policyServer) enforce(t *testing.T) {
	s.kubectl(t, "apply --server-side -k deploy/admission/child")
	s.kubectl(t, "apply --server-side -k deploy/admission/pod-security")
	s.kubectl(t, "label namespace default "+baseline)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.ErrorContains(c, s.create(t, "kube-public", podWith("p", ""), client.DryRunAll), "pod-security-enforced")
		require.ErrorContains(c, s.create(t, "default", podWith("p", nfs), client.DryRunAll), "pod-addresses")
		require.ErrorContains(c, s.create(t, "default", serviceWith("s", "type: NodePort"), client.DryRunAll), "service-addresses")
	}, time.Minute, 50*time.Millisecond)
}

const nfs = "volumes: [{name: v, nfs: {server: s, path: /}}]"

func podWith(name, spec string) string {
	return "apiVersion: v1, kind: Pod, metadata: {name: " + name + "}, spec: {containers: [{name: c, image: c}], " + spec + "}"
}

func serviceWith(name, spec string) string {
	return "apiVersion: v1, kind: Service, metadata: {name: " + name + "}, spec: {ports: [{port: 80}], " + spec + "}"
}

// addPodsWithProbes adds pod/probed, whose probe goes to the pod, and returns the names of others that name a host.
func addPodsWithProbes(objects map[string]string) (names string) {
	const get, dial = "{httpGet: {host: 127.0.0.1, port: 80}}", "{tcpSocket: {host: 127.0.0.1, port: 80}}"
	sidecar := func(name, fields string) string {
		return podWith(name, "initContainers: [{name: i, image: i, restartPolicy: Always, "+fields+"}]")
	}
	objects["pod/probed"] = sidecar("probed", "livenessProbe: {httpGet: {host: '', port: 80}}, lifecycle: {preStop: {httpGet: {port: 80}}}")
	for i, fields := range []string{
		"livenessProbe: " + get, "livenessProbe: " + dial, "readinessProbe: " + get, "readinessProbe: " + dial, "startupProbe: " + get,
		"startupProbe: " + dial, "lifecycle: {postStart: " + get + "}", "lifecycle: {preStop: " + get + "}",
	} {
		name := fmt.Sprint("probe-", i)
		objects["pod/"+name] = strings.Replace(podWith(name, ""), "image: c", "image: c, "+fields, 1)
		objects["pod/init-"+name] = sidecar("init-"+name, fields)
		names += "pod/" + name + " pod/init-" + name + " "
	}
	return names
}

func TestRefused_AgreesWithThePolicies(t *testing.T) {
	t.Parallel()
	s := startPolicyServer(t)
	const unallocated = "type: LoadBalancer, allocateLoadBalancerNodePorts: false"
	objects := map[string]string{"pod/plain": podWith("plain", "")}
	for name, spec := range map[string]string{
		"plain": "", "headless": "clusterIP: None", "unallocated": unallocated, "external": "externalIPs: [192.0.2.1]",
		"port": "type: NodePort", "balanced": "type: LoadBalancer", "health": unallocated + ", externalTrafficPolicy: Local",
	} {
		objects["service/"+name] = serviceWith(name, spec)
	}
	for name, source := range map[string]string{
		"configMap": "{name: a}", "csi": "{driver: a}", "downwardAPI": "{}", "emptyDir": "{}", "persistentVolumeClaim": "{claimName: a}",
		"ephemeral": "{volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}",
		"projected": "{}", "secret": "{secretName: a}", "image": "{reference: a}",
		"nfs": "{server: s, path: /}", "iscsi": "{targetPortal: a, iqn: 'iqn.2001-04.org.example:a', lun: 0}", "gitRepo": "{repository: a}",
	} {
		objects["pod/"+strings.ToLower(name)] = podWith(strings.ToLower(name), "volumes: [{name: v, "+name+": "+source+"}]")
	}
	const services = "service/balanced service/external service/health service/port"
	volumes := "pod/gitrepo pod/iscsi pod/nfs " + addPodsWithProbes(objects)
	const allPods = "pod/probed pod/configmap pod/csi pod/downwardapi pod/emptydir pod/ephemeral pod/image pod/persistentvolumeclaim pod/plain pod/projected pod/secret "
	namespaces := map[string]struct{ labels, refused string }{
		"unlabelled": {"a=b", allPods + volumes + services},
		"privileged": {"pod-security.kubernetes.io/enforce=privileged", allPods + volumes + services},
		"baseline":   {baseline, volumes + services},
		"misspelt":   {baseline + " " + protection.HostAccessLabel + "=true", volumes + services},
		"both":       {baseline + " " + hostAccess, "service/external"},
		"exempt":     {hostAccess, ""},
		"k0s-system": {baseline, ""}, "5spot-system": {"a=b", ""}, "kube-system": {"a=b", ""},
	}
	for namespace, tt := range namespaces {
		if namespace != "kube-system" {
			s.kubectl(t, "create namespace "+namespace)
		}
		s.kubectl(t, "label namespace "+namespace+" pod-security.kubernetes.io/enforce-version=v1.30 "+tt.labels)
		for name, fields := range objects {
			require.NoError(t, s.create(t, namespace, fields), name)
		}
	}
	before := s.cluster.refused(t.Context())
	s.enforce(t)
	require.Equal(t, before, s.cluster.refused(t.Context()))

	for namespace, tt := range namespaces {
		var named, denied []string
		for _, f := range before {
			if strings.Contains(f.Message, " namespace "+namespace+" ") {
				named = append(named, f.Objects...)
			}
		}
		for name, fields := range objects {
			if err := s.create(t, namespace, strings.Replace(fields, "{name: ", "{name: new-", 1), client.DryRunAll); err != nil {
				require.ErrorContains(t, err, "ValidatingAdmissionPolicy")
				denied = append(denied, name)
			}
		}
		assert.ElementsMatch(t, strings.Fields(tt.refused), denied, namespace)
		assert.ElementsMatch(t, denied, slices.Compact(slices.Sorted(slices.Values(named))), namespace)
	}
}

// The API server of the tests may drop a type whose feature gate is off, such as image.
func TestIsRestricted_HasTheTypesOfThePolicy(t *testing.T) {
	policies, err := manifests[map[string]any]("admission/pod-security/pod-addresses.yaml")
	require.NoError(t, err)
	for field := range reflect.TypeFor[corev1.VolumeSource]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		require.Equal(t, strings.Contains(fmt.Sprint(policies), "."+name+")"), isRestricted(fromYAML[corev1.Volume](t, name+": {}")), name)
	}
}

func TestRefused_NamesEachWorkloadWithAStepThatWorks(t *testing.T) {
	t.Parallel()
	s := startPolicyServer(t)
	require.Empty(t, s.cluster.refused(t.Context()))
	template := func(spec string) string {
		return "template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: c}], " + spec + "}}"
	}
	workload := func(kind, metadata, spec string) string {
		return "apiVersion: apps/v1, kind: " + kind + ", metadata: {name: " + metadata + "}, spec: {selector: {matchLabels: {a: b}}, " + template(spec) + "}"
	}
	ownedBy := func(version, kind string) string {
		return ", ownerReferences: [{apiVersion: " + version + ", kind: " + kind + ", name: a, uid: a, controller: true}]"
	}
	job := "spec: {" + template("restartPolicy: Never") + "}"
	objects := map[string][]string{
		"apps": {workload("Deployment", "a", ""), workload("StatefulSet", "a", ""), workload("ReplicaSet", "alone", ""),
			workload("ReplicaSet", "owned"+ownedBy("apps/v1", "Deployment"), ""), podWith("owned"+ownedBy("batch/v1", "Job"), ""),
			podWith("foreign"+ownedBy("example.org/v1", "StatefulSet"), ""), "apiVersion: batch/v1, kind: Job, metadata: {name: a}, " + job,
			"apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: '@daily', jobTemplate: {" + job + "}}"},
		"network": {workload("DaemonSet", "plugin", "hostNetwork: true"), podWith("helper", "")},
		"storage": {podWith("p", nfs)},
	}
	for n := range objectsPerPage + 1 {
		objects["web"] = append(objects["web"], serviceWith(fmt.Sprint("s", n), "type: NodePort"))
	}
	for namespace, list := range objects {
		s.kubectl(t, "create namespace "+namespace)
		for _, fields := range list {
			require.NoError(t, s.create(t, namespace, fields))
		}
	}
	s.kubectl(t, "label namespace network pod-security.kubernetes.io/enforce=privileged")
	s.kubectl(t, "label namespace storage "+baseline)

	found := s.cluster.refused(t.Context())
	require.Len(t, found, 4)
	require.Equal(t, []string{"deployment/a", "statefulset/a", "replicaset/alone", "cronjob/a", "job/a", "pod/foreign"}, found[0].Objects)
	require.Equal(t, []string{"daemonset/plugin", "pod/helper"}, found[1].Objects)
	require.Len(t, found[3].Objects, objectsPerPage+1)
	require.Contains(t, found[3].Message, "-o wide")
	for i, labels := range []string{"apps " + baseline, "network " + hostAccess, "storage " + hostAccess, "web " + baseline + " " + hostAccess} {
		command := "label --overwrite namespace " + labels
		require.Equal(t, Warning, found[i].Level)
		require.Regexp(t, forChild+"kubectl "+command+childKubeconfig+"$", found[i].Next)
		s.kubectl(t, command)
	}
	require.Empty(t, s.cluster.refused(t.Context()))
}

func TestRefused_DoesNotRepeatTheChildsText(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if strings.HasSuffix(r.URL.Path, "/jobs") {
			http.Error(w, "$(id)", http.StatusBadRequest)
			return
		}
		fmt.Fprint(w, `{"items": [{"metadata": {"name": "$(id)", "namespace": "$(id)"}}]}`)
	}))
	defer server.Close()
	found := cluster{api: kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL}), child: "lab"}.refused(t.Context())
	require.Len(t, found, 2)
	require.Contains(t, found[0].Message, "not checked: reading Jobs")
	require.Contains(t, found[1].Objects, "pod/UNKNOWN")
	require.NotContains(t, fmt.Sprint(found), "$(id)")
}
