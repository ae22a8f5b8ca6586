package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/timeline"
)

func TestMeasuredSteps_AreInCausalOrderWithoutSimulatedDelays(t *testing.T) {
	at := time.UnixMilli
	removal := v1beta1.Removal{
		ObservedAt: metav1.NewMicroTime(at(26)), NodeDeletedAt: &metav1.MicroTime{Time: at(62)},
		PodsGoneAt: &metav1.MicroTime{Time: at(4200)}, MachineGoneAt: &metav1.MicroTime{Time: at(4300)},
	}
	for name, tt := range map[string]struct{ answered, want time.Time }{
		"the watcher hears first":    {at(20), at(20)},
		"the controller hears first": {at(28), at(26)},
		"the watcher gets no answer": {time.Time{}, at(26)},
	} {
		require.Equal(t, []timeline.Step{
			{Name: "annotated", At: tt.want}, {Name: "observed", At: at(26)}, {Name: "Node gone", At: at(62)},
		}, measuredSteps(removal, tt.answered), name)
	}
}
