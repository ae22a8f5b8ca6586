package integration

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/controller/manager"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/source"
	"5spot.finos.org/node-reclaim/test/framework/stored"
)

const (
	repository = "registry.example.org/platform/5spot"
	digest     = "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

// If the schema lacks a flag, Helm cannot set it. If the controller lacks it, it does not start.
func TestSchema_HasFlagsOfController(t *testing.T) {
	var schema struct {
		Properties struct {
			Flags struct{ Properties map[string]any }
		}
	}
	require.NoError(t, json.Unmarshal(readFile(t, "../..", "tools/charts/management/values.schema.json"), &schema))
	settable := schema.Properties.Flags.Properties
	manager.Command().Flags().VisitAll(func(flag *pflag.Flag) {
		switch flag.Name {
		case "version": // not a setting
			return
		case "kubeconfig", "leader-elect", "leader-election-namespace", "health-address", "metrics-address": // set by the manifests
			return
		}
		require.Contains(t, settable, flag.Name)
		delete(settable, flag.Name)
	})
	require.Empty(t, settable, "the controller does not have these flags")
}

func TestChart_RendersInstallManifests(t *testing.T) {
	slow.Test(t, "installs Helm")
	t.Parallel()
	tree := source.Current(t)
	program := tree.Run(t, "hack/helm.sh")
	for _, role := range []string{"management", "child"} {
		t.Run(role, func(t *testing.T) {
			dir := t.TempDir()
			tree.Run(t, "env", "SOURCE_DATE_EPOCH=0", "hack/install-files.sh", role, "v0.1.0", repository+digest, dir)
			c := chart{program, filepath.Join(dir, "5spot-"+role+"-0.1.0.tgz")}
			if role == "management" {
				t.Run("values", c.testValues)
			} else {
				t.Run("enforcePodSecurity", c.testPodSecurity)
			}
			t.Run("enabled", c.testEnabled)
			out, err := c.helm(t, "lint", "--strict")
			require.NoError(t, err, out)

			want := objects(t, string(readFile(t, dir, "install-"+role+".yaml")))
			got := c.template(t)
			for name, object := range got {
				if strings.HasPrefix(name, "CustomResourceDefinition ") {
					annotations := object.GetAnnotations()
					require.Equal(t, "keep", annotations["helm.sh/resource-policy"], "helm uninstall would delete every ScheduledMachine")
					require.Equal(t, "Prune=false,Delete=false", annotations["argocd.argoproj.io/sync-options"], "so would Argo CD")
					delete(annotations, "helm.sh/resource-policy")
					object.SetAnnotations(annotations)
				}
			}
			require.Equal(t, want, got)

			placed, err := c.helm(t, "template", "5spot", "--set=imagePullSecrets[0].name=registry,nodeSelector.site=zurich",
				"--set=tolerations[0].operator=Exists,tolerations[0].effect=NoSchedule")
			require.NoError(t, err, placed)
			require.Regexp(t, `(?s)imagePullSecrets: \S+"registry".*nodeSelector: \S+"zurich".*tolerations: \S+"NoSchedule"`, placed)

			t.Run("reuses the values of 1.1.0", func(t *testing.T) { c.testReusedValues(t, role) })

			// Helm creates the namespace of the release, and fails if the chart contains it as well.
			delete(want, "Namespace 5spot-system")
			require.Equal(t, slices.Sorted(maps.Keys(want)), slices.Sorted(maps.Keys(c.template(t, "--namespace=5spot-system"))))
		})
	}
}

func (c chart) testValues(t *testing.T) {
	objects := c.template(t, "--set=replicas=3,namespace=lending,flags.max-joins=9,flags.namespace=team-a,flags.suspend-eject=true,resources.limits.memory=1Gi",
		"--set=image.repository=mirror.example.org:5000/5spot")
	deployment := &appsv1.Deployment{}
	require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(objects["Deployment 5spot-controller lending"].Object, deployment))
	require.EqualValues(t, 3, *deployment.Spec.Replicas)
	require.Contains(t, objects, "ResourceQuota 5spot-priority-class lending")
	container := deployment.Spec.Template.Spec.Containers[0]
	require.Equal(t, "mirror.example.org:5000/5spot"+digest, container.Image)
	require.Subset(t, container.Args, []string{"--log-format=json", "--max-joins=9", "--namespace=team-a", "--suspend-eject=true"})
	require.Equal(t, resource.MustParse("1Gi"), container.Resources.Limits[corev1.ResourceMemory])
	for name, object := range objects {
		text, err := object.MarshalJSON()
		require.NoError(t, err)
		require.NotContains(t, string(text), "5spot-system", name)
	}

	for _, wrong := range []string{"flags.max-join=9", "replicas=two", "image.digest=latest", "imagePullPolicy=Always"} {
		out, err := c.helm(t, "template", "5spot", "--set="+wrong)
		require.Error(t, err, wrong)
		require.Contains(t, out, "values don't meet the specifications of the schema", wrong)
	}
}

// Helm passes the value in a parent chart's `condition: NAME.enabled` on to the subchart.
func (c chart) testEnabled(t *testing.T) {
	want := c.template(t)
	require.Equal(t, want, c.template(t, "--set=enabled=true"))
	require.Equal(t, want, c.template(t, "--set=enabled=false"))
}

func (c chart) testPodSecurity(t *testing.T) {
	want := c.template(t)
	for _, file := range []string{"binding.yaml", "pod-addresses.yaml", "service-addresses.yaml"} {
		maps.Copy(want, objects(t, string(readFile(t, "../../deploy/admission/pod-security", file))))
	}
	require.Equal(t, want, c.template(t, "--set=enforcePodSecurity=true"))
}

// `helm upgrade --reuse-values` replaces values.yaml by that of the installed chart.
func (c chart) testReusedValues(t *testing.T, role string) {
	dir := source.Tree(t.TempDir())
	dir.Run(t, "tar", "--extract", "--strip-components=1", "--file="+c.file)
	values := string(stored.Read(t, "1.1.0/values-"+role+".yaml"))
	values = strings.NewReplacer("IMAGE_REPOSITORY", repository, "IMAGE_DIGEST", digest[1:]).Replace(values)
	require.NoError(t, os.WriteFile(dir.Path("values.yaml"), []byte(values), 0o600))
	upgraded := chart{c.program, string(dir)}
	for _, flags := range [][]string{nil, {"--set=nodeSelector.site=zurich"}} {
		require.Equal(t, c.template(t, flags...), upgraded.template(t, flags...))
	}
}

// chart has the paths of Helm and of a chart.
type chart struct{ program, file string }

// helm runs a command on the chart, and returns its output.
func (c chart) helm(t *testing.T, args ...string) (string, error) {
	cmd := exec.CommandContext(t.Context(), c.program, append(args, c.file)...)
	cmd.Env = []string{"HOME=" + t.TempDir()}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c chart) template(t *testing.T, flags ...string) map[string]*unstructured.Unstructured {
	t.Helper()
	out, err := c.helm(t, append([]string{"template", "5spot"}, flags...)...)
	require.NoError(t, err, out)
	return objects(t, out)
}

// objects returns the objects of a YAML file by kind and name.
func objects(t *testing.T, text string) map[string]*unstructured.Unstructured {
	t.Helper()
	found := map[string]*unstructured.Unstructured{}
	for document := range strings.SplitSeq(text, "\n---") {
		object := &unstructured.Unstructured{}
		require.NoError(t, yaml.Unmarshal([]byte(document+"\n"), &object.Object))
		if object.Object == nil {
			continue // the document has only comments
		}
		name := strings.TrimSpace(object.GetKind() + " " + object.GetName() + " " + strings.TrimPrefix(object.GetNamespace(), "5spot-system"))
		require.NotContains(t, found, name)
		found[name] = object
	}
	return found
}
