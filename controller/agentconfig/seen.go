package agentconfig

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// agentSeen returns the value that AgentSeenAnnotation should have. It is never removed, because it
// has to outlast the Node with the agent's state.
func (d desired) agentSeen() string {
	stored := d.sm.Annotations[v1alpha1.AgentSeenAnnotation]
	if !d.wantsAgent() {
		return stored
	}
	switch state := stateOf(d.node); {
	case state.State == "":
		return stored
	case state.OwnList:
		return v1alpha1.AgentSeenOnHost
	case state.ConfigHash == d.list.hash:
		return v1alpha1.AgentSeenInCluster
	}
	return cmp.Or(stored, v1alpha1.AgentSeenOnHost)
}

// clusterHadInstaller reports whether an agent of the DaemonSet has ever reported for one of the
// machines. An agent that was installed by hand says nothing about other hosts.
func clusterHadInstaller(machines []desired) bool {
	return slices.ContainsFunc(machines, func(d desired) bool { return d.agentSeen() == v1alpha1.AgentSeenInCluster })
}

// storeSeen updates AgentSeenAnnotation. The patch carries the resourceVersion, so that it fails if a
// removal has begun.
func (r *Reconciler) storeSeen(ctx context.Context, d desired) error {
	value := d.agentSeen()
	if value == d.sm.Annotations[v1alpha1.AgentSeenAnnotation] {
		return nil
	}
	latest, err := r.latest(ctx, d.sm)
	if err != nil || beingRemoved(latest) || latest.Annotations[v1alpha1.AgentSeenAnnotation] == value {
		return err
	}
	changed := latest.DeepCopy()
	metav1.SetMetaDataAnnotation(&changed.ObjectMeta, v1alpha1.AgentSeenAnnotation, value)
	if err := r.Client.Patch(ctx, changed, client.MergeFromWithOptions(latest, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("setting annotation %s: %w", v1alpha1.AgentSeenAnnotation, err)
	}
	return nil
}
