package check

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// joinedHosts returns a check for lent hosts that lack a protection of their spec. These fields apply
// from the next join, and a controller ignores those that are newer than itself.
func (c *Checker) joinedHosts(ctx context.Context) func(*machine) []Finding {
	list, err := c.capiMachines, c.capiMachinesErr
	byName := map[client.ObjectKey]*unstructured.Unstructured{}
	for i := range list {
		byName[client.ObjectKeyFromObject(&list[i])] = &list[i]
	}
	return func(sm *machine) []Finding {
		switch m := byName[client.ObjectKeyFromObject(sm)]; {
		case sm.Status.NodeRef == nil || !k0smotron.GetsJoinCheck(sm):
		case err != nil:
			return unchecked("Machines", err)
		case m != nil && m.GetDeletionTimestamp() == nil:
			return c.joined(ctx, sm, m)
		}
		return nil
	}
}

func (c *Checker) joined(ctx context.Context, sm *machine, m *unstructured.Unstructured) []Finding {
	_, knowsIsolation := m.GetAnnotations()[v1beta1.JoinSpecAnnotation]
	if k0smotron.HasJoinSpec(sm, m) {
		return nil
	}
	lacking, err := c.lacking(ctx, sm, m)
	if err != nil && !knowsIsolation && sm.Spec.Isolation().HidesFiles() {
		lacking = []string{"spec.hostIsolation"}
	}
	cause := "the spec or its defaults have changed since the join"
	if !knowsIsolation {
		cause = "the host joined under an older controller; upgrade the controller"
	}
	switch {
	case len(lacking) > 0:
		return forExample(warning("the lent host lacks "+strings.Join(lacking, ", ")+", because "+cause+
			"; wait for its next join, or set spec.enabled to false until it has left",
			"kubectl -n "+sm.Namespace+" edit sm "+sm.Name+" --field-manager=5spot"))
	case err != nil && !apierrors.IsNotFound(err):
		return unchecked("K0sWorkerConfigs", err)
	}
	return nil
}

// lacking compares what the host got at its join with what it would get now.
func (c *Checker) lacking(ctx context.Context, sm *machine, m *unstructured.Unstructured) (fields []string, _ error) {
	wanted, wantedErr := capi.Bootstrap(sm)
	given, err := capi.BootstrapOf(sm, m)
	if wantedErr != nil || err != nil {
		return nil, nil // reported with the templates
	}
	if err := c.Client.Get(ctx, client.ObjectKeyFromObject(given), given); err != nil {
		return nil, err
	}
	want, got := settingsOf(wanted), settingsOf(given)
	for _, s := range []struct {
		field   string
		applies bool
	}{
		{"spec.hostIsolation", !sm.Spec.Isolation().HidesFiles() || slices.Contains([]string{want["isolation"], string(v1beta1.HostIsolationFull)}, got["isolation"])},
		{"spec.hostNetworking", want["mac"] == "" || got["mac"] != ""},
		{"spec.hostPriority", slices.Contains([]string{"", got["priority"]}, want["priority"])},
		{"spec.memoryReserve", slices.Contains([]string{"", got["reserve"]}, want["reserve"])},
	} {
		if !s.applies {
			fields = append(fields, s.field)
		}
	}
	return fields, nil
}

// settingsOf returns the lines of the file in which a K0sWorkerConfig passes the spec to the host's
// scripts, by their keywords.
func settingsOf(bootstrap *unstructured.Unstructured) map[string]string {
	settings := map[string]string{}
	files, _, _ := unstructured.NestedSlice(bootstrap.Object, "spec", "files")
	for _, entry := range files {
		file, _ := entry.(map[string]any)
		name, _ := file["path"].(string)
		if content, _ := file["content"].(string); name == "/run/5spot-join/data" {
			for line := range strings.SplitSeq(content, "\n") {
				keyword, value, _ := strings.Cut(line, " ")
				settings[keyword] = value
			}
		}
	}
	return settings
}
