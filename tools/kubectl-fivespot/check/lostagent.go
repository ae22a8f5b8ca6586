package check

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// lostInstaller fails if the DaemonSet is gone from which machines got their agents, also outside
// their schedule. Other errors are reported with the child cluster.
func (c cluster) lostInstaller(ctx context.Context, machines []*machine) []Finding {
	if !slices.ContainsFunc(machines, needsInstaller) {
		return nil
	}
	if _, err := c.api.AppsV1().DaemonSets(reclaim.Namespace).Get(ctx, "5spot-reclaim-agent", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		return nil
	}
	return about(failure("the agent's DaemonSet was deleted, so machines that had an agent take no pods", installChild), c.child)
}

func needsInstaller(sm *machine) bool {
	required, _ := sm.AgentCheck()
	optedIn := len(sm.Spec.KillIfCommands) > 0 && required != v1alpha1.AgentCheckOff
	return optedIn && sm.Annotations[v1alpha1.AgentSeenAnnotation] == v1alpha1.AgentSeenInCluster
}
