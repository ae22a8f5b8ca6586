package scheduledmachine

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

func TestWaitingToJoin_ReportsStateOfCluster(t *testing.T) {
	for says, change := range map[string]func(*fixture, *unstructured.Unstructured){
		"Creating the Machine": func(*fixture, *unstructured.Unstructured) {},
		"Cluster child does not exist; the Machine is created once the Cluster exists": func(d *fixture, cluster *unstructured.Unstructured) {
			require.NoError(t, d.management.Delete(t.Context(), cluster))
		},
		"Cluster child is being deleted; no Machine is created for it": func(d *fixture, cluster *unstructured.Unstructured) {
			cluster.SetFinalizers([]string{"cluster.cluster.x-k8s.io"})
			cluster.SetDeletionTimestamp(new(metav1.NewTime(monday)))
			d.management.Put(cluster)
		},
	} {
		d := newFixture(t)
		cluster, err := capi.GetCluster(t.Context(), d.management, d.stored())
		require.NoError(t, err)
		change(d, cluster)
		d.reconcile()
		require.Equal(t, v1beta1.PhasePending, d.stored().Status.Phase)
		require.Equal(t, says, d.stored().Status.Message)
	}
}
