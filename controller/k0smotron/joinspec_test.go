package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestHasJoinSpec_FollowsTheVersionThatSelectsK0s(t *testing.T) {
	const oldField, typo, release = `{"version":"v1.36.3+k0s.2"}`, "v1.37.44+k0s.0", "v1.37.4+k0s.0"
	with := func(bootstrap, version string) *v1beta1.ScheduledMachine {
		sm := &v1beta1.ScheduledMachine{}
		sm.Spec.BootstrapSpec.Spec.Raw, sm.Spec.MachineTemplate = []byte(bootstrap), &v1beta1.MachineTemplate{Version: version}
		return sm
	}
	withoutVersion := JoinSpec(with("{}", "")) // as 2.0.3 stored it for every version
	for name, tt := range map[string]struct {
		recorded, ofMachine string
		sm                  *v1beta1.ScheduledMachine
		want                bool
	}{
		"unchanged":               {JoinSpec(with("{}", release)), release, with("{}", release), true},
		"corrected":               {JoinSpec(with("{}", typo)), typo, with("{}", release), false},
		"added":                   {withoutVersion, "", with("{}", release), false},
		"removed":                 {JoinSpec(with("{}", typo)), typo, with("{}", ""), false},
		"overridden":              {"22c6b008f67e7bdc1ce9050b2bdacfd5", typo, with(oldField, release), true},
		"of 2.0.3":                {withoutVersion, release, with("{}", release), true},
		"of 2.0.3, without the v": {withoutVersion, release, with("{}", release[1:]), true},
		"of 2.0.3, corrected":     {withoutVersion, typo, with("{}", release), false},
	} {
		machine := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"version": tt.ofMachine}}}
		machine.SetAnnotations(map[string]string{v1beta1.JoinSpecAnnotation: tt.recorded})
		require.Equal(t, tt.want, HasJoinSpec(tt.sm, machine), name)
	}
}
