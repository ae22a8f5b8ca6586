package fleet

import (
	"context"
	"slices"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/repair"
)

// installerInterval is the interval at which the installer's DaemonSet and pods are read while a
// machine is down. They are not watched, because a limited kubeconfig may lack that right.
const installerInterval = time.Minute

// installer is what was last read about the agent's installer.
type installer struct {
	rollsOut bool
	// installing has the Nodes on which its image is being pulled.
	installing map[string]bool
	// expires is zero while no machine depends on the installer.
	expires time.Time
}

// update reads the installer again if that is due. An ordinary join does not depend on it.
func (i installer) update(ctx context.Context, child *childcluster.Connection, machines []repair.Machine, now time.Time) installer {
	overdue := func(m repair.Machine) bool {
		awaited := m.State == repair.NoAgent || m.State == repair.NoReadyNode
		return awaited && now.Sub(m.TriedAt) >= repair.JoinTimeout
	}
	switch {
	case !slices.ContainsFunc(machines, overdue):
		return installer{}
	case now.Before(i.expires):
		return i
	}
	return installer{agentconfig.RollsOut(ctx, child), agentconfig.Installing(ctx, child, now), now.Add(installerInterval)}
}

// complete adds the installer to the facts, which are in the order of machines.
func (i installer) complete(facts []repair.Machine, machines []*v1beta1.ScheduledMachine) repair.Cluster {
	for n, sm := range machines {
		facts[n].Installs = i.installing[nodeName(sm)]
	}
	return repair.Cluster{Machines: facts, RollsOut: i.rollsOut}
}
