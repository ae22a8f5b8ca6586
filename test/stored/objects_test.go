// Package stored opens the API objects in testdata/stored with the current code and CRDs.
package stored

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stored"
)

// objects are those of one fixture, by kind.
type objects map[string]*unstructured.Unstructured

// eachWith runs a subtest for each fixture that has an object of a kind.
func eachWith(t *testing.T, kind string, test func(t *testing.T, fixture string, all objects, sm *v1beta1.ScheduledMachine)) {
	t.Helper()
	count := 0
	stored.Each(t, "*/objects/*.yaml", func(t *testing.T, fixture string) {
		all := objects{}
		for document := range strings.SplitSeq(string(stored.Read(t, fixture)), "\n---\n") {
			object := &unstructured.Unstructured{}
			require.NoError(t, yaml.Unmarshal([]byte(document+"\n"), object))
			all[object.GetKind()] = object
		}
		if all[kind] != nil {
			count++
			test(t, fixture, all, decode(t, all["ScheduledMachine"]))
		}
	})
	require.NotZero(t, count, "no fixture has a %s", kind)
}

// decode fails at a field that the Go types lack.
func decode(t *testing.T, object *unstructured.Unstructured) *v1beta1.ScheduledMachine {
	t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(object.Object, sm, true))
	return sm
}

func encode(t *testing.T, value any) map[string]any {
	t.Helper()
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(value)
	require.NoError(t, err)
	return fields
}

// requireKept checks that got has every value of want. It may have further keys, such as defaults.
func requireKept(t *testing.T, want, got any, path string) {
	t.Helper()
	switch want := want.(type) {
	case map[string]any:
		require.IsType(t, want, got, path)
		for key, value := range want {
			requireKept(t, value, got.(map[string]any)[key], path+"."+key)
		}
	case []any:
		require.Len(t, got, len(want), path)
		for i, value := range want {
			requireKept(t, value, got.([]any)[i], fmt.Sprintf("%s[%d]", path, i))
		}
	default:
		require.Equal(t, want, got, path)
	}
}

func TestIndex_ListsEveryFixture(t *testing.T) {
	var files []string
	require.NoError(t, fs.WalkDir(os.DirFS(stored.Directory(t)), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.Contains(path, "/") {
			files = append(files, path)
		}
		return err
	}))
	require.ElementsMatch(t, stored.Names(t), files)
}

func TestScheduledMachine_SurvivesTheGoTypes(t *testing.T) {
	eachWith(t, "ScheduledMachine", func(t *testing.T, _ string, all objects, sm *v1beta1.ScheduledMachine) {
		requireKept(t, all["ScheduledMachine"].Object, encode(t, sm), "")
	})
}

func TestObjects_SurviveTheCRDs(t *testing.T) {
	deploy := filepath.Join(controlplane.Root(), "deploy")
	server := controlplane.ForTest(t, controlplane.Options{CRDs: []string{deploy + "/crds", deploy + "/schedules"}})
	c, err := client.New(server.Config, client.Options{FieldValidation: metav1.FieldValidationStrict})
	require.NoError(t, err)
	eachWith(t, "ScheduledMachine", func(t *testing.T, _ string, all objects, _ *v1beta1.ScheduledMachine) {
		namespace := &corev1.Namespace{GenerateName: "stored-"}
		require.NoError(t, c.Create(t.Context(), namespace))
		for kind, want := range all {
			if strings.HasSuffix(want.GroupVersionKind().Group, v1beta1.GroupVersion.Group) {
				t.Run(kind, func(t *testing.T) { requireServed(t, c, namespace.Name, want) })
			}
		}
	})
}

// requireServed stores an object with its status, and reads it in each API version.
func requireServed(t *testing.T, c client.Client, namespace string, want *unstructured.Unstructured) {
	t.Helper()
	want.SetNamespace(namespace)
	for _, assigned := range []string{"uid", "creationTimestamp", "generation"} {
		unstructured.RemoveNestedField(want.Object, "metadata", assigned)
	}
	got := want.DeepCopy()
	require.NoError(t, c.Create(t.Context(), got))
	if status, found := want.DeepCopy().Object["status"]; found {
		got.Object["status"] = status
		require.NoError(t, c.Status().Update(t.Context(), got))
	}
	versions := []string{want.GetAPIVersion()}
	if want.GetKind() == "ScheduledMachine" {
		versions = []string{"5spot.finos.org/v1alpha1", "5spot.finos.org/v1beta1"}
	}
	for _, version := range versions {
		want.SetAPIVersion(version)
		got.SetAPIVersion(version)
		require.NoError(t, c.Get(t.Context(), client.ObjectKeyFromObject(want), got))
		requireKept(t, want.Object, got.Object, version)
	}
}
