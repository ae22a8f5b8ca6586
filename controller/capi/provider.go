package capi

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/json"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// Bootstrap builds the bootstrap object. An error names the invalid field of the ScheduledMachine.
func Bootstrap(sm *v1beta1.ScheduledMachine) (*unstructured.Unstructured, error) {
	return BootstrapWith(sm, k0smotron.Checks{})
}

// BootstrapWith is Bootstrap for a host whose checks are adapted to its cluster.
func BootstrapWith(sm *v1beta1.ScheduledMachine, checks k0smotron.Checks) (*unstructured.Unstructured, error) {
	if err := cmp.Or(k0smotron.ValidateNetworking(sm), k0smotron.ValidateArguments(sm), k0smotron.ValidateFiles(sm)); err != nil {
		return nil, err
	}
	object, err := provided(sm, sm.Spec.BootstrapSpec, "spec.bootstrapSpec")
	if err != nil {
		return nil, err
	}
	k0smotron.ExtendBootstrapWith(sm, object, checks)
	if len(checks.Skipped) > 0 {
		object.SetAnnotations(merge(object.GetAnnotations(), map[string]string{v1beta1.SkippedChecksAnnotation: strings.Join(checks.Skipped, " ")}))
	}
	return object, nil
}

// Infrastructure builds the infrastructure object in the same way.
func Infrastructure(sm *v1beta1.ScheduledMachine) (*unstructured.Unstructured, error) {
	object, err := provided(sm, sm.Spec.InfrastructureSpec, "spec.infrastructureSpec")
	if err != nil {
		return nil, err
	}
	// An omitted spec defaults to {}, which k0smotron's CRD accepts. Other providers may need no field.
	if spec, _ := object.Object["spec"].(map[string]any); len(spec) == 0 && object.GetKind() == "RemoteMachine" {
		return nil, errors.New("spec.infrastructureSpec.spec: is missing or empty; give the address and sshKeyRef of the host, or a pool")
	}
	k0smotron.ExtendInfrastructure(sm, object)
	return object, nil
}

func provided(sm *v1beta1.ScheduledMachine, template v1beta1.ObjectTemplate, path string) (*unstructured.Unstructured, error) {
	spec, err := specOf(template, path)
	if err != nil {
		return nil, err
	}
	object := newObject(sm, schema.FromAPIVersionAndKind(template.APIVersion, template.Kind))
	object.Object["spec"] = spec
	if own := template.Metadata; own != nil {
		object.SetLabels(merge(own.Labels, object.GetLabels()))
		object.SetAnnotations(merge(own.Annotations, object.GetAnnotations()))
	}
	hash, err := hashOf(object, template.Metadata)
	if err != nil {
		return nil, fmt.Errorf("%s.spec: %w", path, err)
	}
	object.SetAnnotations(merge(object.GetAnnotations(), map[string]string{v1beta1.TemplateHashAnnotation: hash}))
	return object, nil
}

// UnhashedAnnotations returns the annotations that record what a bootstrap object has beyond its
// template. The Machine gets a copy of them.
func UnhashedAnnotations() []string {
	return []string{v1beta1.RegisteredTaintsAnnotation, v1beta1.SkippedChecksAnnotation}
}

// RecordSpec annotates a bootstrap or infrastructure object with a hash of its whole spec. Unlike the
// hash of the template, it covers the host's scripts and their settings.
func RecordSpec(object *unstructured.Unstructured) {
	hash, _ := hashOf(object, nil) // all of it was JSON
	object.SetAnnotations(merge(object.GetAnnotations(), map[string]string{v1beta1.JoinSpecAnnotation: hash}))
}

// Outdated reports whether an object was created from another template than wanted. It compares
// hashes of the templates, because the API server and providers add fields to the objects. An
// object without a hash is not outdated. The hash does not cover UnhashedAnnotations, the
// dedicated IP or what RecordSpec records, so these are compared separately.
func Outdated(there, wanted *unstructured.Unstructured) bool {
	for _, key := range UnhashedAnnotations() {
		if there.GetAnnotations()[key] != wanted.GetAnnotations()[key] {
			return true
		}
	}
	if there.GetLabels()[v1beta1.MACAddressLabel] != wanted.GetLabels()[v1beta1.MACAddressLabel] {
		return true
	}
	was, known := there.GetAnnotations()[v1beta1.TemplateHashAnnotation]
	is, hashed := wanted.GetAnnotations()[v1beta1.TemplateHashAnnotation]
	same := was == is
	// A missing record alone does not justify a deletion that may never complete.
	spec, recorded := there.GetAnnotations()[v1beta1.JoinSpecAnnotation]
	if recorded || len(there.GetFinalizers()) == 0 || k0smotron.IsUnused(there) {
		same = same && spec == wanted.GetAnnotations()[v1beta1.JoinSpecAnnotation]
	}
	return known && hashed && !same
}

// hashOf returns a hash of the template that does not depend on the order of its fields.
func hashOf(object *unstructured.Unstructured, metadata *v1beta1.TemplateMetadata) (string, error) {
	parts := []any{object.GetAPIVersion(), object.GetKind(), object.Object["spec"]}
	if metadata != nil { // other templates keep the hash that released versions stored
		parts = append(parts, metadata)
	}
	data, err := json.Marshal(parts)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16]), nil
}

// specOf decodes a provider's spec without validating it. The API server does that with the
// provider's schema.
func specOf(template v1beta1.ObjectTemplate, path string) (map[string]any, error) {
	var spec map[string]any
	if err := json.Unmarshal(template.Spec.Raw, &spec); err != nil || spec == nil {
		return nil, fmt.Errorf("%s.spec: must be an object, the spec of the %s to create, for example {}", path, template.Kind)
	}
	return spec, nil
}
