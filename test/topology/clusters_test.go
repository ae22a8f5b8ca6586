//go:build topology

package topology

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

const (
	separator = "\n---\n"
	// noUpdates are the components of k0s that contact its vendor.
	noUpdates = "--disable-components=autopilot,update-prober"
)

// startManagement starts a cluster of one k0s node, whose kube-router enforces NetworkPolicies.
func (s *topology) startManagement() {
	binds := []string{"--bind-ro=" + k0s + ":/usr/local/bin/k0s", "--bind-ro=" + k0smotron + ":/usr/local/bin/k0smotron"}
	for dir, names := range map[string]string{
		programs: "kube-router kube-proxy coredns konnectivity-server proxy-agent etcdctl crane",
		s.assets: "etcd kube-apiserver kube-controller-manager kube-scheduler capi-core", // a release of k0s prefers its own
	} {
		for name := range strings.FieldsSeq(names) {
			binds = append(binds, "--bind-ro="+filepath.Join(dir, name)+":/usr/local/bin/"+name)
		}
	}
	host := s.boot("management", "192.0.2.10", binds...)
	systemdnode.WriteFiles(s, host.Root(), map[string]string{"opt/images.sh": read(s.T, "images.sh"), "etc/k0s/k0s.yaml": read(s.T, "testdata/k0s.yaml")})
	s.step("images")
	host.Run("env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "/opt/images.sh", repository, s.k0sTag())
	s.step("management cluster")
	s.write(".kube/config", host.Run("env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "sh", "-ec", `
k0s install controller --enable-worker --no-taints --ignore-pre-flight-checks "$1,konnectivity-server,metrics-server,helm" >/dev/null 2>&1
systemctl start k0scontroller
timeout 600 sh -c 'until k0s kubectl wait node/management --for=condition=Ready; do sleep 3; done' >/dev/null 2>&1
k0s kubeconfig admin 2>/dev/null`, "sh", noUpdates))
	s.writeProviders()
	s.write("storage.yaml", read(s.T, "testdata/storage.yaml"))
	s.sh("kubectl apply -f ~/storage.yaml")
}

func (s *topology) k0sTag() string { return strings.ReplaceAll(s.k0sVersion, "+", "-") }

// writeProviders writes the manifest that the stand-in of `clusterctl init` applies.
func (s *topology) writeProviders() {
	source := run(s.T, "go", "list", "-C", "../../tools/controlplane/built", "-m", "-f={{.Dir}}", "sigs.k8s.io/cluster-api")
	variable := regexp.MustCompile(`\$\{\w+:=([^}]*)\}`)
	capi := variable.ReplaceAllString(run(s.T, "kubectl", "kustomize", source+"/core/config/default"), "$1")
	manifests := []string{s.provider(capi, "capi-core"), s.provider(read(s.T, filepath.Join(filepath.Dir(k0smotron), "install.yaml")), "k0smotron")}
	if cgroupV1() {
		manifests = append(manifests, strings.Replace(read(s.T, "testdata/cgroup-v1.yaml"), "CERTIFICATE", encode(string(s.certificate)), 1))
	}
	s.write("providers.yaml", strings.Join(manifests, separator))
}

// provider returns a manifest with the test's image, and with what cert-manager would add.
func (s *topology) provider(manifest, image string) string {
	find := func(field, object string) string {
		return regexp.MustCompile(`(?m)^` + field + `: (\S+)$`).FindStringSubmatch(object)[1]
	}
	service := regexp.MustCompile(`(?m)^( +)service:\n +name: \S+\n +namespace: \S+\n +path: `)
	var objects []string
	for object := range strings.SplitSeq(manifest, separator) {
		switch find("kind", object) {
		case "Issuer":
			continue
		case "Certificate":
			object = fmt.Sprintf("apiVersion: v1\nkind: Secret\nmetadata: {name: %s, namespace: %s}\ndata: {tls.crt: %s, tls.key: %s}",
				find("  secretName", object), find("  namespace", object), encode(string(s.certificate)), encode(read(s.T, s.path("tls.key"))))
		case "Deployment":
			object = strings.Replace(object, find(" +image", object), repository+"/"+image+":1", 1)
		}
		objects = append(objects, service.ReplaceAllString(object, "${1}caBundle: "+encode(string(s.certificate))+"\n$0"))
	}
	return strings.Join(objects, separator)
}

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// useSample replaces the tutorial's cluster.yaml by a sample, to which it adds the test's version of
// k0s, its images and testdata/k0s.yaml.
func (s *topology) useSample(sample string) {
	objects := strings.Split(sample, separator)
	for i, object := range objects {
		if strings.Contains(object, "\nkind: K0smotronControlPlane\n") {
			objects[i] = s.adaptControlPlane(object)
		}
	}
	require.NoError(s, os.WriteFile(filepath.Join(trial, "cluster.yaml"), []byte(strings.Join(objects, separator)), 0o600))
}

func (s *topology) adaptControlPlane(object string) string {
	toJSON := func(text string) []byte {
		data, err := yaml.YAMLToJSON([]byte(text))
		require.NoError(s, err)
		return data
	}
	patch := fmt.Appendf(nil, `{"spec":{"version":%q,"image":"%s/k0s","storage":{"etcd":{"image":"%[2]s/etcd:1"}},"k0sConfig":%s}}`,
		s.k0sTag(), repository, toJSON(read(s.T, "testdata/k0s.yaml")))
	merged, err := jsonpatch.MergePatch(toJSON(object), patch)
	require.NoError(s, err)
	var plane unstructured.Unstructured
	require.NoError(s, plane.UnmarshalJSON(merged))
	flags, _, _ := unstructured.NestedStringSlice(plane.Object, "spec", "controlPlaneFlags")
	require.NoError(s, unstructured.SetNestedStringSlice(plane.Object, append(flags, noUpdates), "spec", "controlPlaneFlags"))
	adapted, err := yaml.Marshal(plane.Object)
	require.NoError(s, err)
	return string(adapted)
}
