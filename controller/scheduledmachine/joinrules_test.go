package scheduledmachine

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/capi"
)

func TestJoinBan_WithdrawsOnlyAMachineThatCanBeRemovedAndHasNotJoined(t *testing.T) {
	deleteCluster := func(s *scope) { s.cluster.SetDeletionTimestamp(&metav1.Time{Time: monday}) }
	for name, tt := range map[string]struct {
		change    func(*scope)
		withdrawn bool
	}{
		"no ban":                       {func(*scope) {}, false},
		"the Cluster is being deleted": {deleteCluster, true},
		"the Cluster does not exist":   {func(s *scope) { s.cluster = nil }, false},
		"the Cluster is paused":        {func(s *scope) { s.cluster.Object["spec"] = map[string]any{"paused": true} }, false},
		"the host is set up": {func(s *scope) {
			deleteCluster(s)
			s.machine.Object["spec"] = map[string]any{"providerID": "remote-machine://10.0.0.1:22"}
		}, false},
	} {
		s := newScope(newFixture(t).stored(), monday)
		s.cluster, s.machine = capi.EmptyCluster(capi.V1Beta2), capi.EmptyMachine(capi.V1Beta2)
		tt.change(s)
		require.Equal(t, tt.withdrawn, s.facts().withdrawn, name)
	}
}
