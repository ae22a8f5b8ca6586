// Package v1beta1 holds the ScheduledMachine API, group 5spot.finos.org. It is the source of the
// CustomResourceDefinition, the deepcopy functions and docs/reference/api.md; `make generate` writes all three.
//
// +kubebuilder:object:generate=true
// +groupName=5spot.finos.org
package v1beta1
