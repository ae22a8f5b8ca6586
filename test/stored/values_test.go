package stored

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/test/framework/stored"
)

// requireSameJSON checks that a parsed value has every key of its stored text, except those ignored.
func requireSameJSON(t *testing.T, text string, parsed any, ignored ...string) {
	t.Helper()
	var want, got map[string]any
	data, err := json.Marshal(parsed)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(data, &got))
	require.NoError(t, json.Unmarshal([]byte(text), &want))
	for _, key := range ignored {
		delete(want, key)
	}
	requireKept(t, want, got, "")
}

func TestHoldAnnotation_IsReadWhole(t *testing.T) {
	count := 0
	eachWith(t, "ScheduledMachine", func(t *testing.T, _ string, _ objects, sm *v1beta1.ScheduledMachine) {
		if text, held := sm.Annotations["5spot.finos.org/hold"]; held {
			count++
			requireSameJSON(t, text, sm.CopiedHold())
			require.True(t, sm.HoldIsCopied())
		}
	})
	require.NotZero(t, count)
}

// storedConfig returns the configuration that the release of a fixture wrote. Those before 2.0.0 did not
// compare a plain entry with a space with the command name.
func storedConfig(fixture string, sm *v1beta1.ScheduledMachine) reclaim.Config {
	c := reclaim.ConfigFor(sm.Spec.KillIfCommands)
	if !stored.Before2(fixture) {
		return c
	}
	c.MatchCommands = slices.DeleteFunc(c.MatchCommands, func(name string) bool {
		return strings.Contains(name, " ") && slices.Contains(c.MatchArgvSubstrings, name)
	})
	return c
}

func TestMachine_StillBelongsToItsScheduledMachine(t *testing.T) {
	eachWith(t, "Machine", func(t *testing.T, fixture string, all objects, sm *v1beta1.ScheduledMachine) {
		machine := all["Machine"]
		node, _ := capi.NodeRef(machine)
		require.Equal(t, cmp.Or(sm.Status.NodeRef, &v1beta1.NodeReference{}).Name, node)
		require.Equal(t, k0smotron.UsesSystemHostname(sm), k0smotron.KeepsHostname(sm, machine))
		if check, known := machine.GetAnnotations()[v1beta1.JoinCheckAnnotation]; known {
			before, now := storedConfig(fixture, sm).Hash(), reclaim.ConfigFor(sm.Spec.KillIfCommands).Hash()
			require.Equal(t, before != now, k0smotron.JoinCheckOutdated(sm, machine))
			require.Contains(t, check, before)
		}
		require.Subset(t, machine.GetLabels(), capi.Machine(sm).GetLabels())
		require.True(t, capi.OwnedBy(machine, sm))

		bootstrap, err := capi.Bootstrap(sm)
		require.NoError(t, err)
		infrastructure, err := capi.Infrastructure(sm)
		require.NoError(t, err)
		for _, current := range []*unstructured.Unstructured{bootstrap, infrastructure} {
			old := all[current.GetKind()]
			require.True(t, capi.OwnedBy(old, sm))
			require.Subset(t, old.GetLabels(), current.GetLabels())
			const hash = v1beta1.TemplateHashAnnotation
			require.Equal(t, old.GetAnnotations()[hash], current.GetAnnotations()[hash], current.GetKind())
		}
	})
}

func TestNodeAnnotations_AreReadWhole(t *testing.T) {
	eachWith(t, "Node", func(t *testing.T, fixture string, all objects, sm *v1beta1.ScheduledMachine) {
		annotations := all["Node"].GetAnnotations()
		text := annotations[reclaim.AnnotationAgentState]
		state, err := reclaim.ParseAgentState(text)
		require.NoError(t, err)
		requireSameJSON(t, text, state, "rung") // the former name of mode, which is only displayed
		require.Equal(t, storedConfig(fixture, sm).Hash(), state.ConfigHash)

		request, requested := reclaim.RequestFrom(annotations, time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC))
		require.Equal(t, sm.Status.Reclaim != nil, requested)
		if requested {
			require.Subset(t, annotations, request.Annotations())
		}
	})
}

func TestAgentConfig_HasTheValuesOfTheSpec(t *testing.T) {
	eachWith(t, "ConfigMap", func(t *testing.T, fixture string, all objects, sm *v1beta1.ScheduledMachine) {
		require.Equal(t, reclaim.ConfigMapName(sm.Status.NodeRef.Name), all["ConfigMap"].GetName())
		text, _, err := unstructured.NestedString(all["ConfigMap"].Object, "data", reclaim.ConfigKey)
		require.NoError(t, err)
		file := filepath.Join(t.TempDir(), reclaim.ConfigKey)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		got, err := config.Read(file, func(reclaim.Config) error { return nil })
		require.NoError(t, err)
		require.Equal(t, storedConfig(fixture, sm), got.Config)
		require.Equal(t, sm.Spec.LendWhileLocked, got.LendWhileLocked)
		require.False(t, got.Own)
	})
}

func TestRefusals_AreRecognized(t *testing.T) {
	stored.Each(t, "*/refusals.yaml", func(t *testing.T, fixture string) {
		var refusals []struct{ Failure, Reason, Message string }
		require.NoError(t, yaml.UnmarshalStrict(stored.Read(t, fixture), &refusals))
		require.NotEmpty(t, refusals)
		for _, refusal := range refusals {
			reason, _ := k0smotron.JoinRefusal(refusal.Failure)
			require.EqualValues(t, refusal.Reason, reason)
			if reason.NeedsPerson() && stored.Before2(fixture) { // later releases store the reason itself
				require.Equal(t, reason, status.StoredRefusal(refusal.Message))
			}
		}
	})
}
