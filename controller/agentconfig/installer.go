package agentconfig

import (
	"context"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/status"
)

const (
	// installerName is the name of the installer's DaemonSet, and its label app.kubernetes.io/name.
	installerName = "5spot-reclaim-agent"
	// installerInterval is the interval at which that DaemonSet is read while a machine depends on it.
	// It is not watched, because that would need a right that a limited kubeconfig may lack.
	installerInterval = time.Minute
)

// awaitsInstaller reports whether the machine needs an agent, and neither an agent nor the shell tool
// has reported on its Node.
func (d desired) awaitsInstaller() bool {
	check, _ := d.sm.AgentCheck()
	return check != v1beta1.AgentCheckOff && d.wantsAgent() && d.node.AgentState == ""
}

// lacksInstaller reports whether the child cluster is known to have no DaemonSet of the installer.
func lacksInstaller(ctx context.Context, connection *childcluster.Connection) bool {
	var found appsv1.DaemonSetList
	return listInstaller(ctx, connection, &found, client.Limit(1)) == nil && len(found.Items) == 0
}

// RollsOut reports whether the installer's DaemonSet has Nodes left to update. It returns false if
// that cannot be read.
func RollsOut(ctx context.Context, connection *childcluster.Connection) bool {
	var found appsv1.DaemonSetList
	return listInstaller(ctx, connection, &found) == nil && slices.ContainsFunc(found.Items, func(d appsv1.DaemonSet) bool {
		// A Node that has just joined has no pod yet, so it does not count.
		return d.Spec.UpdateStrategy.Type != appsv1.OnDeleteDaemonSetStrategyType && d.Status.UpdatedNumberScheduled < d.Status.CurrentNumberScheduled
	})
}

// Installing returns the Nodes on which the installer's image is being pulled without an error so far,
// or its container has just started. It returns none if that cannot be read.
func Installing(ctx context.Context, connection *childcluster.Connection, now time.Time) map[string]bool {
	var found corev1.PodList
	if listInstaller(ctx, connection, &found) != nil {
		return nil
	}
	starts := func(c corev1.ContainerStatus) bool {
		pulls := c.State.Waiting != nil && c.State.Waiting.Reason == "ContainerCreating"
		justStarted := c.State.Running != nil && c.RestartCount == 0 && now.Sub(c.State.Running.StartedAt.Time) < status.ArmingDelay
		return pulls || justStarted
	}
	nodes := map[string]bool{}
	for _, pod := range found.Items {
		if slices.ContainsFunc(pod.Status.ContainerStatuses, starts) {
			nodes[pod.Spec.NodeName] = true
		}
	}
	return nodes
}

func listInstaller(ctx context.Context, connection *childcluster.Connection, into client.ObjectList, options ...client.ListOption) error {
	return connection.Do(ctx, func(ctx context.Context) error {
		return connection.Client.List(ctx, into, append(options, client.MatchingLabels{"app.kubernetes.io/name": installerName})...)
	})
}
