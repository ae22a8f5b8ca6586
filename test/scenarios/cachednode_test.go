package scenarios

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestCachedNode_MachineReadyHasTheKubeletsMessage(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.Break(sim.NotReady)
		d.awaitCondition("MachineReady=False/NodeNotReady", "")
		node := d.Node().DeepCopy()
		for i := range node.Status.Conditions {
			if node.Status.Conditions[i].Type == corev1.NodeReady {
				node.Status.Conditions[i].Message = "cni plugin not initialized"
			}
		}
		require.NoError(t, d.w.Child.Status().Update(t.Context(), node))
		d.spec(`"priority":51`)
		d.w.Pass(2 * time.Second)
		require.Contains(t, d.Condition("MachineReady").Message, "cni plugin not initialized")
	})
}

func TestCachedNode_HostWithManyTaintsRecoversAfterSleep(t *testing.T) {
	var taints []string
	for i := range 16 {
		taints = append(taints, fmt.Sprintf(`{"key":"k%d","effect":"PreferNoSchedule"}`, i))
	}
	withLent(t, `"nodeTaints":[`+strings.Join(taints, ",")+`]`, func(t *testing.T, d hostFixture) {
		d.w.Pass(time.Minute)
		d.Sleep()
		d.w.Pass(20 * time.Minute)
		require.True(t, childcluster.NodeOf(d.Node()).OutOfService)
		d.PowerOn()
		d.w.Pass(time.Hour)
		require.False(t, childcluster.NodeOf(d.Node()).OutOfService)
		d.spec(`"nodeTaints":[{"key":"last","effect":"PreferNoSchedule"},` + strings.Join(taints, ",") + `]`)
		d.await("it has one more taint", func() bool { return len(d.Node().Spec.Taints) == 17 })
		d.spec(`"nodeTaints":null`)
		d.awaitTaints()
	})
}
