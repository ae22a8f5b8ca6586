package lend

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Difference is what a command asks of an existing machine, and the machine does not have.
type Difference struct {
	// Fields are the paths of the fields that Patch changes.
	Fields []string
	// Patch is a JSON merge patch.
	Patch string
	// RemovedPrograms are the entries of spec.killIfCommands that Patch removes, because it replaces the
	// whole list.
	RemovedPrograms []string
	// Cluster is true if spec.clusterName differs, which cannot be changed.
	Cluster bool
	// Files is true if the files of spec.bootstrapSpec differ. A merge patch would have to repeat all of
	// them, and they may contain passwords.
	Files bool
}

// Difference compares an existing machine with a copy to which its host's values and applyFlags have
// been applied. Defaults and templates do not count, because an existing machine may have been edited.
func (m *Machine) Difference(applyFlags func(Model) error) (Difference, error) {
	stored := Model{m.DeepCopy()}
	if err := stored.spellOutDefaults(); err != nil {
		return Difference{}, err
	}
	wanted := Model{stored.DeepCopy()}
	if len(m.host.Labels) > 0 {
		wanted.SetLabels(labels.Merge(stored.GetLabels(), m.host.Labels))
	}
	if err := cmp.Or(wanted.Set(hostFields(m.host)), applyFlags(wanted), wanted.keepVersionOf(stored)); err != nil {
		return Difference{}, err
	}
	d := Difference{
		RemovedPrograms: removedPrograms(stored, wanted),
		Cluster:         stored.take("clusterName") != wanted.take("clusterName"),
		Files:           !reflect.DeepEqual(stored.take(fileList), wanted.take(fileList)),
	}
	patch, err := client.MergeFrom(stored.Unstructured).Data(wanted.Unstructured)
	if err != nil {
		return Difference{}, err
	}
	var changes map[string]any
	err = json.Unmarshal(patch, &changes)
	d.Patch, d.Fields = string(patch), leaves("", changes)
	return d, err
}

// removedPrograms returns the entries of spec.killIfCommands that stored has and wanted lacks.
func removedPrograms(stored, wanted Model) []string {
	before, _, _ := unstructured.NestedStringSlice(stored.Object, inSpec("killIfCommands")...)
	after, _, _ := unstructured.NestedStringSlice(wanted.Object, inSpec("killIfCommands")...)
	return slices.DeleteFunc(before, func(entry string) bool { return slices.Contains(after, entry) })
}

// spellOutDefaults sets the absent fields for which a flag can name the default.
func (m Model) spellOutDefaults() error {
	defaults := map[string]any{
		"schedule.timezone": "UTC", "hostNetworking": string(v1beta1.HostNetworkingShared),
		"lendWhileLocked": false, "killIfCommands": []any{}, sshUser: "root",
	}
	maps.DeleteFunc(defaults, func(path string, _ any) bool {
		_, found, _ := unstructured.NestedFieldNoCopy(m.Object, inSpec(path)...)
		return found
	})
	return m.Set(defaults)
}

// take removes a field below spec, and returns its value.
func (m Model) take(path string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(m.Object, inSpec(path)...)
	m.remove(path)
	return value
}

// leaves returns the sorted paths of the values in nested maps.
func leaves(prefix string, fields map[string]any) (paths []string) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if nested, ok := fields[name].(map[string]any); ok {
			paths = append(paths, leaves(prefix+name+".", nested)...)
		} else {
			paths = append(paths, prefix+name)
		}
	}
	return paths
}
