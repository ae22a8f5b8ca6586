package check

import (
	"context"
	"slices"
	"sync"
	"time"

	"k8s.io/client-go/kubernetes"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Protection reports what the child cluster of the first machine lacks to protect owners: Pod Security,
// and a pod network with which its machines may join. Only findings about the network have Objects. All
// requests share the timeout. It needs only c.Client.
func (c *Checker) Protection(ctx context.Context, machines []v1beta1.ScheduledMachine, timeout time.Duration) (report Report) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	of := childOf(&machines[0])
	own := of.machinesAmong(machines)
	var network []Finding
	security := c.onChild(ctx, of, timeout, func(ctx context.Context, api kubernetes.Interface) ([]Finding, error) {
		var reads sync.WaitGroup // an unreachable cluster would otherwise be awaited twice
		defer reads.Wait()
		reads.Go(func() { network = c.podNetwork(ctx, cluster{api: api, child: of.name}, own) })
		return podSecurity(ctx, api, own), nil
	})
	report.add("protection", of.summarize(security, network)...)
	return report
}

// summarize keeps what podSecurity and podNetwork have proved, and has one warning for all failed reads.
func (of child) summarize(security, network []Finding) []Finding {
	found := slices.DeleteFunc(slices.Clone(network), func(f Finding) bool { return f.Level != Error })
	securityUnread := len(security) > 0 && security[0].Next != enforcePodSecurity
	if securityUnread {
		return append(found, of.notChecked("Pod Security, without which workstations do not join")...)
	}
	if networkUnread := len(found) < len(network); networkUnread {
		found = of.notChecked("a pod network that keeps workstations out")
	}
	for i := range security {
		security[i].Message = "cluster " + of.name + ": " + security[i].Message
	}
	return append(security, found...)
}

// notChecked leaves the cause to the command check.
func (of child) notChecked(what string) []Finding {
	return warning("cluster "+of.name+" could not be checked for "+what, "run kubectl fivespot check -n "+of.namespace)
}
