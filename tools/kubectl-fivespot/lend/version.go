package lend

import (
	"cmp"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
)

// Paths of the version of k0s below spec. k0smotron 2.3 deprecates the second, which wins if both are set.
const (
	machineVersion   = "machineTemplate.version"
	bootstrapVersion = "bootstrapSpec.spec.version"
)

// version returns the version of k0s that a host gets, or "".
func (m Model) version() string { return cmp.Or(m.Field(bootstrapVersion), m.Field(machineVersion)) }

// SetVersion sets the version of k0s, unless it is "", and removes the field that would override it. It
// refuses anything but a semantic version, because Cluster API's webhook would reject the Machine.
func (m Model) SetVersion(text string) error {
	if text == "" {
		return nil
	}
	release := K0sVersion(text)
	if _, err := version.ParseSemantic(release); err != nil {
		return fmt.Errorf("%.40q is not a release of k0s; give --k0s-version with a full version, for example v1.37.4+k0s.0", text)
	}
	m.remove(bootstrapVersion)
	return m.Set(map[string]any{machineVersion: release})
}

// keepVersionOf undoes SetVersion in a copy of stored if both select the same k0s.
func (m Model) keepVersionOf(stored Model) error {
	if K0sVersion(m.version()) != K0sVersion(stored.version()) {
		return nil
	}
	fields := map[string]any{}
	for _, path := range []string{"machineTemplate", bootstrapVersion} {
		m.remove(path)
		fields[path], _, _ = unstructured.NestedFieldNoCopy(stored.Object, inSpec(path)...)
	}
	return m.Set(fields)
}
