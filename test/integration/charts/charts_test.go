// Package charts tests the Helm charts that hack/install-files.sh makes.
package charts

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"

	"5spot.finos.org/node-reclaim/controller/manager"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

const (
	digest = "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	image  = "registry.example.org/platform/5spot" + digest
)

// If the schema lacks a flag, Helm cannot set it. If the controller lacks it, it does not start.
func TestSchema_HasFlagsOfController(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(controlplane.Root(), "tools/charts/management/values.schema.json"))
	require.NoError(t, err)
	var schema struct {
		Properties struct {
			Flags struct{ Properties map[string]any }
		}
	}
	require.NoError(t, json.Unmarshal(text, &schema))
	settable := schema.Properties.Flags.Properties
	manager.Command().Flags().VisitAll(func(flag *pflag.Flag) {
		switch flag.Name {
		case "kubeconfig", "leader-elect", "leader-election-namespace", "health-address", "metrics-address": // set by the manifests
			return
		}
		require.Contains(t, settable, flag.Name)
		delete(settable, flag.Name)
	})
	require.Empty(t, settable, "the controller does not have these flags")
}

func TestChart_RendersInstallManifests(t *testing.T) {
	for _, role := range []string{"management", "child"} {
		t.Run(role, func(t *testing.T) {
			files := build(t, role)
			out, err := helm(t, "lint", "--strict", files.chart)
			require.NoError(t, err, out)

			want := files.manifests(t)
			got := template(t, files.chart)
			for name, object := range got {
				if strings.HasPrefix(name, "CustomResourceDefinition ") {
					annotations := object.GetAnnotations()
					require.Equal(t, "keep", annotations["helm.sh/resource-policy"], "helm uninstall would delete every ScheduledMachine")
					delete(annotations, "helm.sh/resource-policy")
					object.SetAnnotations(annotations)
				}
			}
			require.Equal(t, want, got)

			placed, err := helm(t, "template", "5spot", files.chart, "--set=imagePullSecrets[0].name=registry,nodeSelector.site=zurich",
				"--set=tolerations[0].operator=Exists,tolerations[0].effect=NoSchedule")
			require.NoError(t, err, placed)
			require.Regexp(t, `(?s)imagePullSecrets: \S+"registry".*nodeSelector: \S+"zurich".*tolerations: \S+"NoSchedule"`, placed)

			// Helm creates the namespace of the release, and fails if the chart contains it as well.
			delete(want, "Namespace 5spot-system")
			require.ElementsMatch(t, names(want), names(template(t, files.chart, "--namespace=5spot-system")))
		})
	}
}

func TestChart_AppliesValues(t *testing.T) {
	chart := build(t, "management").chart
	objects := template(t, chart, "--set=replicas=3,namespace=lending,flags.max-joins=9,flags.namespace=team-a,flags.suspend-eject=true,resources.limits.memory=1Gi",
		"--set=image.repository=mirror.example.org:5000/5spot")
	deployment := &appsv1.Deployment{}
	require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(objects["Deployment 5spot-controller lending"].Object, deployment))
	require.EqualValues(t, 3, *deployment.Spec.Replicas)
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
		out, err := helm(t, "template", "5spot", chart, "--set="+wrong)
		require.Error(t, err, wrong)
		require.Contains(t, out, "values don't meet the specifications of the schema", wrong)
	}
}

// files are the files that install-files.sh creates for a role.
type files struct{ manifest, chart string }

func build(t *testing.T, role string) files {
	t.Helper()
	if testing.Short() {
		t.Skip("builds kustomize and helm: not run with -short")
	}
	dir := t.TempDir()
	make := exec.CommandContext(t.Context(), filepath.Join(controlplane.Root(), "hack/install-files.sh"), role, "v0.1.0", image, dir)
	make.Env = append(os.Environ(), "SOURCE_DATE_EPOCH=0")
	out, err := make.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return files{filepath.Join(dir, "install-"+role+".yaml"), filepath.Join(dir, "5spot-"+role+"-0.1.0.tgz")}
}

func (f files) manifests(t *testing.T) map[string]*unstructured.Unstructured {
	t.Helper()
	text, err := os.ReadFile(f.manifest)
	require.NoError(t, err)
	return objects(t, string(text))
}

func template(t *testing.T, chart string, flags ...string) map[string]*unstructured.Unstructured {
	t.Helper()
	out, err := helm(t, append([]string{"template", "5spot", chart}, flags...)...)
	require.NoError(t, err, out)
	return objects(t, out)
}

// helm runs Helm and returns its output, or its error messages.
func helm(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"tool", "-modfile=tools/helm/go.mod", "helm"}, args...)...)
	cmd.Dir = controlplane.Root()
	cmd.Env = append(os.Environ(), "HELM_CACHE_HOME="+t.TempDir(), "HELM_CONFIG_HOME="+t.TempDir(), "HELM_DATA_HOME="+t.TempDir())
	var complaints bytes.Buffer
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		return complaints.String(), err
	}
	return string(out), nil
}

// objects returns the objects of a YAML file by kind and name.
func objects(t *testing.T, text string) map[string]*unstructured.Unstructured {
	t.Helper()
	found := map[string]*unstructured.Unstructured{}
	for documents := yaml.NewYAMLOrJSONDecoder(strings.NewReader(text), 4096); ; {
		object := &unstructured.Unstructured{}
		err := documents.Decode(&object.Object)
		if errors.Is(err, io.EOF) {
			return found
		}
		require.NoError(t, err)
		if object.Object == nil {
			continue // the document has only comments
		}
		name := strings.TrimSpace(object.GetKind() + " " + object.GetName() + " " + strings.TrimPrefix(object.GetNamespace(), "5spot-system"))
		require.NotContains(t, found, name)
		found[name] = object
	}
}

func names(objects map[string]*unstructured.Unstructured) []string {
	var found []string
	for name := range objects {
		found = append(found, name)
	}
	return found
}
