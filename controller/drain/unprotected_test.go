package drain

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// Kubernetes lets every pod of a DaemonSet tolerate the cordon.
func TestDeleteUnprotectedPods_KeepsOnlyDaemonSetsThatTolerateTheAgentsTaint(t *testing.T) {
	for name, tt := range map[string]struct {
		owner, tolerates string
		stays            bool
	}{
		"a DaemonSet that tolerates the taint":  {"DaemonSet", reclaim.TaintAgentNotArmed, true},
		"a DaemonSet that tolerates the cordon": {"DaemonSet", corev1.TaintNodeUnschedulable, false},
		"a ReplicaSet that tolerates the taint": {"ReplicaSet", reclaim.TaintAgentNotArmed, false},
	} {
		t.Run(name, func(t *testing.T) {
			pod := replacement("app", ownedBy(tt.owner, true), tolerating(tt.tolerates, corev1.TaintEffectNoSchedule))
			api := apiserver.With(pod)
			require.NoError(t, DeleteUnprotectedPods(t.Context(), connect(t, api), &childcluster.Node{Name: "ws-1"}))
			require.Equal(t, tt.stays, podExists(t, api, pod))
		})
	}
}
