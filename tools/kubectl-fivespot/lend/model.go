// Package lend builds ScheduledMachines and their Secrets from a model, and creates them. The objects
// are unstructured, so that fields of a newer API are copied, too.
package lend

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/deploy"
)

const (
	apiVersion       = "5spot.finos.org/v1beta1"
	kind             = "ScheduledMachine"
	maxManifestBytes = 16 << 20
)

// ReturnAfterLocked is the default of spec.returnAfter for a machine that is lent while it is locked.
const ReturnAfterLocked = "1h"

// Model is the ScheduledMachine whose spec new machines get.
type Model struct{ *unstructured.Unstructured }

// Sample returns the sample as a model, without the values that only stand for the user's own.
func Sample() (Model, error) {
	manifest, err := deploy.Files.ReadFile("samples/scheduledmachine.yaml")
	if err != nil {
		return Model{}, err
	}
	model, err := Parse(bytes.NewReader(manifest))
	if err != nil {
		return Model{}, err
	}
	model.remove("clusterName", "machineTemplate", "infrastructureSpec.spec.sshKeyRef", "schedule.timezone", "killIfCommands")
	model.SetNamespace("")
	return model, nil
}

// RemoveHours removes the weekly hours of the sample.
func (m Model) RemoveHours() { m.remove("schedule.windows") }

// Parse returns the first ScheduledMachine of a manifest, which may be a List, and UTF-16 as PowerShell
// writes it.
func Parse(manifest io.Reader) (Model, error) {
	limited := &io.LimitedReader{R: manifest, N: maxManifestBytes + 1}
	for documents := yaml.NewYAMLOrJSONDecoder(transform.NewReader(limited, unicode.BOMOverride(transform.Nop)), 4096); ; {
		object := &unstructured.Unstructured{}
		switch err := documents.Decode(object); {
		case limited.N == 0:
			return Model{}, fmt.Errorf("it is larger than %d MiB; give a manifest with one ScheduledMachine", maxManifestBytes>>20)
		case errors.Is(err, io.EOF):
			return Model{}, errors.New("it contains no ScheduledMachine")
		case err != nil:
			return Model{}, fmt.Errorf("not a valid manifest: %.100s", err.Error())
		}
		items, _ := object.Object["items"].([]any)
		for _, item := range append(items, object.Object) {
			if fields, _ := item.(map[string]any); fields["kind"] == kind {
				return Model{&unstructured.Unstructured{Object: fields}}.enabled(), nil
			}
		}
	}
}

// Get returns an existing machine as a model.
func Get(ctx context.Context, c client.Reader, key client.ObjectKey) (Model, error) {
	model := Model{newObject(apiVersion, kind, key.Namespace, key.Name)}
	err := c.Get(ctx, key, model.Unstructured)
	return model.enabled(), err
}

// stored reports whether the model is an existing machine, or its export.
func (m Model) stored() bool { return m.GetResourceVersion() != "" }

// enabled removes the switches that a reclaim or the owner has set on an existing machine.
func (m Model) enabled() Model {
	if m.stored() {
		m.remove("killSwitch", "enabled", "schedule.enabled")
	}
	return m
}

func inSpec(path string) []string { return strings.Split("spec."+path, ".") }

// Field returns the text at a path below spec, such as schedule.timezone, or "".
func (m Model) Field(path string) string {
	text, _, _ := unstructured.NestedString(m.Object, inSpec(path)...)
	return text
}

// Set sets fields by their paths below spec. It skips nil, "" and 0.
func (m Model) Set(fields map[string]any) error {
	for path, value := range fields {
		if value == nil || value == "" || value == int64(0) {
			continue
		}
		m.removeNullParents(path)
		if unstructured.SetNestedField(m.Object, value, inSpec(path)...) != nil {
			return m.notAnObject(path)
		}
	}
	return nil
}

// removeNullParents removes a key without a value on the way to a field, such as "machineTemplate:". The
// API server also treats such a key as absent.
func (m Model) removeNullParents(path string) {
	fields := inSpec(path)
	for end := 1; end < len(fields); end++ {
		if value, _, _ := unstructured.NestedFieldNoCopy(m.Object, fields[:end]...); value == nil {
			unstructured.RemoveNestedField(m.Object, fields[:end]...)
		}
	}
}

// NeedsZone reports whether the schedule has neither a time zone nor a reference that provides one.
func (m Model) NeedsZone() bool { return m.Field("schedule.timezone")+m.Field("schedule.name") == "" }

// DefaultZone returns the time zone for the copies of a model that needs one. An existing machine
// without a zone runs in UTC, and so do its copies.
func (m Model) DefaultZone(local string) string {
	if m.stored() {
		return "UTC"
	}
	return local
}

// LendWhileLocked sets spec.lendWhileLocked. Each unlock is then a reclaim, and with the usual
// spec.returnAfter a coffee break would cost the whole night. So that becomes one hour, unless the
// model is the user's own and decides what happens after a reclaim.
func (m Model) LendWhileLocked(lend, usersModel bool) error {
	fields := map[string]any{"lendWhileLocked": lend}
	returns := cmp.Or(m.Field("afterReclaim"), string(v1beta1.Return)) == string(v1beta1.Return)
	given := usersModel && m.Field("returnAfter") != ""
	if lend && returns && !given {
		fields["returnAfter"] = ReturnAfterLocked
	}
	return m.Set(fields)
}

func (m Model) remove(paths ...string) {
	for _, path := range paths {
		unstructured.RemoveNestedField(m.Object, inSpec(path)...)
	}
}

// Discover sets the cluster, if the model has none, to the only one of the namespace, and the version
// of k0s to that of its control plane.
func (m Model) Discover(ctx context.Context, c client.Client, namespace string) error {
	if err := capi.CheckInstalled(c.RESTMapper()); err != nil {
		return err
	}
	clusters := &unstructured.UnstructuredList{}
	clusters.SetGroupVersionKind(capi.Kind("ClusterList"))
	if err := c.List(ctx, clusters, client.InNamespace(namespace)); err != nil {
		return fmt.Errorf("%w; give --cluster-name and --k0s-version", err)
	}
	names := []string{}
	for _, cluster := range clusters.Items {
		names = append(names, cluster.GetName())
		if name := m.Field("clusterName"); name != cluster.GetName() && (name != "" || len(clusters.Items) > 1) {
			continue
		}
		k0s := m.version()
		if k0s == "" {
			k0s = controlPlaneVersion(ctx, c, Model{&cluster})
		}
		if k0s == "" {
			return fmt.Errorf("the version of Cluster %s is unknown; give --k0s-version, for example v1.37.4+k0s.0", cluster.GetName())
		}
		return cmp.Or(m.Set(map[string]any{"clusterName": cluster.GetName()}), m.SetVersion(k0s))
	}
	if len(names) == 0 {
		return fmt.Errorf("namespace %s has no Cluster; select the child cluster's namespace with -n", namespace)
	}
	return fmt.Errorf("namespace %s has the Clusters %s; choose one with --cluster-name", namespace, strings.Join(names, ", "))
}

// ClusterVersion returns the release of k0s that the control plane of a Cluster specifies, or "" if that
// cannot be read.
func ClusterVersion(ctx context.Context, c client.Client, key client.ObjectKey) string {
	cluster := capi.EmptyCluster()
	if c.Get(ctx, key, cluster) != nil {
		return ""
	}
	return K0sVersion(controlPlaneVersion(ctx, c, Model{cluster}))
}

func controlPlaneVersion(ctx context.Context, c client.Client, cluster Model) string {
	mapping, err := c.RESTMapper().RESTMapping(schema.GroupKind{Group: cluster.Field("controlPlaneRef.apiGroup"), Kind: cluster.Field("controlPlaneRef.kind")})
	if err != nil {
		return ""
	}
	plane := &unstructured.Unstructured{}
	plane.SetGroupVersionKind(mapping.GroupVersionKind)
	if c.Get(ctx, client.ObjectKey{Namespace: cluster.GetNamespace(), Name: cluster.Field("controlPlaneRef.name")}, plane) != nil {
		return ""
	}
	return Model{plane}.Field("version")
}

// K0sVersion returns the name of a release of k0s, such as v1.36.3+k0s.2, for its image tag or its
// version of Kubernetes.
func K0sVersion(text string) string {
	if text == "" {
		return ""
	}
	text = "v" + strings.TrimPrefix(strings.Replace(strings.ToLower(text), "-k0s.", "+k0s.", 1), "v")
	if !strings.Contains(text, "+") {
		text += "+k0s.0"
	}
	return text
}
