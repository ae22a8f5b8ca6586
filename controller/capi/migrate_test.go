package capi

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestMigrate_MigratesObjectsOfRustVersion(t *testing.T) {
	sm := scheduledMachine(t)
	sm.Spec.MachineTemplate = nil
	bootstrap, err := Bootstrap(sm)
	require.NoError(t, err)
	for _, want := range []*unstructured.Unstructured{Machine(sm), bootstrap} {
		old := want.DeepCopy()
		asInRust(old, sm.UID)
		old.SetAnnotations(map[string]string{"example.org/a": "b"})
		require.True(t, Migrate(old, sm), want.GetKind())
		annotations := merge(want.GetAnnotations(), map[string]string{"example.org/a": "b"})
		delete(annotations, v1beta1.TemplateHashAnnotation) // the template of the old object is unknown
		if want.GetKind() == "Machine" {
			annotations[v1beta1.CleansPodsAnnotation] = "false"
			annotations[v1beta1.GuardTakesDeletionsAnnotation] = "false"
		}
		require.Equal(t, annotations, old.GetAnnotations(), want.GetKind())
		require.Equal(t, want.GetLabels(), old.GetLabels(), want.GetKind())
		require.Len(t, old.GetOwnerReferences(), 1, want.GetKind())
		require.Nil(t, metav1.GetControllerOf(old), want.GetKind())
		require.True(t, OwnedBy(old, sm), want.GetKind())
		require.False(t, Migrate(old, sm), "%s: the second migration changes nothing", want.GetKind())
	}
}

func TestMigrate_IgnoresOtherObjects(t *testing.T) {
	sm := scheduledMachine(t)
	require.False(t, Migrate(Machine(sm), sm), "an object of this version")
	another := Machine(sm)
	asInRust(another, "0")
	before := another.DeepCopy()
	require.False(t, Migrate(another, sm), "an object of a deleted ScheduledMachine")
	require.Equal(t, before, another)
}

// Cluster API adds the Machine or the Cluster as an owner.
func TestMigrate_KeepsOtherOwnerReferences(t *testing.T) {
	sm := scheduledMachine(t)
	machine := Machine(sm)
	asInRust(machine, sm.UID)
	cluster := metav1.OwnerReference{APIVersion: "cluster.x-k8s.io/v1beta2", Kind: "Cluster", Name: "team-a", UID: "c"}
	machine.SetOwnerReferences(append([]metav1.OwnerReference{cluster}, machine.GetOwnerReferences()...))
	require.True(t, Migrate(machine, sm))
	require.Equal(t, cluster, machine.GetOwnerReferences()[0])
	require.Len(t, machine.GetOwnerReferences(), 2)
}
