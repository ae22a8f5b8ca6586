package capi

import (
	"maps"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// Machine builds the Machine of a ScheduledMachine. Its annotations disable Cluster API's drain and
// its wait for volumes. They are set at creation, because Cluster API may read them too late in an
// emergency: while it drains a Machine, it reconciles it only at intervals. The owner reference is
// not a controller reference, because Cluster API adopts only Machines without a controller.
func Machine(sm *v1beta1.ScheduledMachine) *unstructured.Unstructured {
	template := sm.Spec.MachineTemplate
	if template == nil {
		template = &v1beta1.MachineTemplate{}
	}
	machine := newObject(sm, Kind("Machine"))
	machine.SetLabels(merge(template.Labels, machine.GetLabels(), k0smotron.NetworkLabels(sm)))
	machine.SetAnnotations(merge(template.Annotations, machine.GetAnnotations(), creationAnnotations(sm)))
	machine.SetOwnerReferences([]metav1.OwnerReference{ownerReference(sm)})
	machine.Object["spec"] = machineSpec(sm, template.Version)
	return machine
}

func ownerReference(sm *v1beta1.ScheduledMachine) metav1.OwnerReference {
	return metav1.OwnerReference{APIVersion: v1beta1.GroupVersion.String(), Kind: "ScheduledMachine", Name: sm.Name, UID: sm.UID}
}

// creationAnnotations returns the annotations that a Machine gets at creation: those that disable
// functions of Cluster API, and those that record how the host is set up.
func creationAnnotations(sm *v1beta1.ScheduledMachine) map[string]string {
	return merge(k0smotron.MachineAnnotations(sm),
		map[string]string{SkipRemediationAnnotation: "true", ExcludeDrainAnnotation: "true", ExcludeVolumeDetachAnnotation: "true"})
}

// machineSpec limits the time in which Cluster API tries to delete the Node to 10 seconds, the
// default of its webhook. Without the limit it would retry forever.
func machineSpec(sm *v1beta1.ScheduledMachine, kubernetes string) map[string]any {
	spec := map[string]any{
		"clusterName":       sm.Spec.ClusterName,
		"bootstrap":         map[string]any{"configRef": reference(sm, sm.Spec.BootstrapSpec)},
		"infrastructureRef": reference(sm, sm.Spec.InfrastructureSpec),
		"deletion":          map[string]any{"nodeDeletionTimeoutSeconds": int64(10)},
	}
	if kubernetes != "" {
		spec["version"] = kubernetes
	}
	return spec
}

func reference(sm *v1beta1.ScheduledMachine, to v1beta1.ObjectTemplate) map[string]any {
	group, _, _ := strings.Cut(to.APIVersion, "/")
	return map[string]any{"apiGroup": group, "kind": to.Kind, "name": sm.Name}
}

// newObject returns an object with the ScheduledMachine's name and namespace. Labels and
// annotations are never nil, because k0smotron writes to both maps for machines of a pool.
func newObject(sm *v1beta1.ScheduledMachine, kind schema.GroupVersionKind) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{}}
	object.SetGroupVersionKind(kind)
	object.SetNamespace(sm.Namespace)
	object.SetName(sm.Name)
	object.SetLabels(map[string]string{v1beta1.ScheduledMachineLabel: sm.Name, ClusterNameLabel: sm.Spec.ClusterName})
	object.SetAnnotations(map[string]string{v1beta1.OwnerUIDAnnotation: string(sm.UID)})
	return object
}

// merge merges maps. Values of later maps take precedence.
func merge(all ...map[string]string) map[string]string {
	merged := map[string]string{}
	for _, one := range all {
		maps.Copy(merged, one)
	}
	return merged
}
