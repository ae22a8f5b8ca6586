package testenv

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/controller/protection"
	"5spot.finos.org/node-reclaim/deploy"
)

// KubeRouter is a stand-in for the DaemonSet of k0s' network plugin. It selects no Node.
const KubeRouter = `{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: kube-router, namespace: kube-system},
  spec: {selector: {matchLabels: {app: stand-in}}, template: {metadata: {labels: {app: stand-in}},
    spec: {nodeSelector: {stand-in: none}, containers: [{name: kube-router, image: none, args: [--enable-ipv6]}]}}}}`

// ProtectChild provides what a machine with an owner needs to join: kube-router's DaemonSet, and the
// policies of Pod Security. Their bindings cover only namespaces that enforce a level, so that tests can
// create any pod elsewhere. Applying deploy/admission/pod-security with kubectl removes that limit.
func (l *Environment) ProtectChild(ctx context.Context) error {
	objects, err := podSecurityObjects()
	if err != nil {
		return err
	}
	router := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(KubeRouter), router); err != nil {
		return err
	}
	withLevel := []any{map[string]any{"key": "pod-security.kubernetes.io/enforce", "operator": "In", "values": []any{"baseline", "restricted"}}}
	for _, object := range append(objects, router) {
		if object.GetKind() == "ValidatingAdmissionPolicyBinding" {
			_ = unstructured.SetNestedSlice(object.Object, withLevel, "spec", "matchResources", "namespaceSelector", "matchExpressions") // all are maps
		}
		if err := l.ChildAdmin.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("kubectl")); err != nil {
			return fmt.Errorf("applying %s %s: %w", object.GetKind(), object.GetName(), err)
		}
	}
	return nil
}

// podSecurityObjects returns the policies and bindings of protection.Policies from deploy/admission.
func podSecurityObjects() (objects []*unstructured.Unstructured, _ error) {
	files, _ := fs.Glob(deploy.Files, "admission/*/*.yaml") // the pattern is valid
	for _, file := range files {
		text, _ := deploy.Files.ReadFile(file) // it is embedded
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			object := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			if slices.ContainsFunc(protection.Policies(), func(p protection.Policy) bool {
				name := map[string]string{"ValidatingAdmissionPolicy": p.Name, "ValidatingAdmissionPolicyBinding": p.Binding}[object.GetKind()]
				return name != "" && name == object.GetName()
			}) {
				objects = append(objects, object)
			}
		}
	}
	return objects, nil
}
