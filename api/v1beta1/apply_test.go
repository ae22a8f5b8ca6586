package v1beta1_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Server-side apply leaves null when it removes the last field of an object, and only a default replaces that.
func (s server) emptiesATemplate(t *testing.T) {
	for _, version := range []string{"v1alpha1", "v1beta1"} {
		for _, template := range []string{"bootstrapSpec", "infrastructureSpec"} {
			for name, value := range map[string]string{"empty": "{}", "omitted": ""} {
				t.Run(version+" "+template+" "+name, func(t *testing.T) {
					apply := func(value string) *unstructured.Unstructured {
						u := fromFile(t, "basic.yaml")
						u.SetAPIVersion("5spot.finos.org/" + version)
						change{"spec." + template + ".spec", value}.apply(t, u)
						require.NoError(t, s.client.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(u), client.FieldOwner("flux")))
						return u
					}
					created := apply("{only: field}")
					defer func() { require.NoError(t, s.client.Delete(t.Context(), created)) }()
					spec, _, err := unstructured.NestedFieldNoCopy(apply(value).Object, "spec", template, "spec")
					require.NoError(t, err)
					require.Equal(t, map[string]any{}, spec)
				})
			}
		}
	}
}
