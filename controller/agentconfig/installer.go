package agentconfig

import (
	"context"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

const (
	// installerName is the name of the installer's DaemonSet, and its label app.kubernetes.io/name.
	installerName = "5spot-reclaim-agent"
	// installerInterval is the interval at which that DaemonSet is read while a machine depends on it.
	// It is not watched, because that would need a right that a limited kubeconfig may lack.
	installerInterval = time.Minute
)

// exemptWithoutInstaller sets noInstaller of the machines if their cluster has no installer. If that
// cannot be read, they keep requiring an agent. asked reports whether any machine depends on the answer.
func exemptWithoutInstaller(ctx context.Context, connection *childcluster.Connection, machines []desired) (asked bool) {
	if !slices.ContainsFunc(machines, desired.dependsOnInstaller) {
		return false
	}
	var found appsv1.DaemonSetList
	err := connection.Do(ctx, func(ctx context.Context) error {
		return connection.Client.List(ctx, &found, client.MatchingLabels{"app.kubernetes.io/name": installerName}, client.Limit(1))
	})
	for i, d := range machines {
		machines[i].noInstaller = err == nil && len(found.Items) == 0 && d.dependsOnInstaller()
	}
	return true
}

// dependsOnInstaller reports whether the shell tool of 1.2.0 or earlier, which reports no state, may
// protect the owner.
func (d desired) dependsOnInstaller() bool {
	check, _ := d.sm.AgentCheck()
	return check == v1alpha1.AgentCheckAuto && d.wantsAgent() && d.node.AgentState == ""
}
