package metrics

import (
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	smstatus "5spot.finos.org/node-reclaim/controller/status"
)

// Sources provide the values of gauges at the time of a scrape.
type Sources struct {
	// Machines returns all ScheduledMachines.
	Machines func() []Machine
	// Children returns the number of connected child clusters, and of those without a connection.
	Children func() (connected, lost int)
	// Leader reports whether this replica is the leader.
	Leader func() bool
	// Suspended reports whether the removals that Nodes request are suspended.
	Suspended bool
}

// Machine has the labels of a ScheduledMachine.
type Machine struct {
	Phase v1beta1.Phase
	// Scheduled reports whether the schedule is open, also while the machine is held out.
	Scheduled bool
	// NotClean is the reason of the condition HostNotClean, or "".
	NotClean string
	// Unarmed reports whether the Node has been without an armed agent for status.ArmingDelay.
	Unarmed bool
	// Broken reports whether the Machine was replaced, and no later one works yet.
	Broken bool
	// Outage reports whether the condition SharedOutage is True.
	Outage bool
	// Unresolved reports whether the schedule refers to a provider that gives no answer.
	Unresolved bool
	// WakeFailed reports whether the condition WakeFailed is True.
	WakeFailed bool
	// Blocked is the reason for which the machine needs a person, or "".
	Blocked string
	// LentCores is the allocatable CPU of the Node while it takes pods.
	LentCores float64
}

// MachineOf returns the labels of a ScheduledMachine.
func MachineOf(status *v1beta1.ScheduledMachineStatus) Machine {
	machine := Machine{Phase: status.Phase, Scheduled: status.InSchedule, Outage: meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionSharedOutage)}
	machine.Unresolved = meta.IsStatusConditionFalse(status.Conditions, v1beta1.ConditionSpotScheduleResolved)
	machine.WakeFailed = meta.IsStatusConditionTrue(status.Conditions, v1beta1.ConditionWakeFailed)
	if unclean := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionHostNotClean); unclean != nil {
		machine.NotClean = unclean.Reason
	}
	now := time.Now()
	machine.Unarmed, machine.Broken = smstatus.Unarmed(status, now), smstatus.Broken(status)
	if problem := smstatus.NeedsPerson(status, now); problem != nil {
		machine.Blocked = problem.Reason
	}
	return machine
}

// phases returns all values of the label phase. A ScheduledMachine without a phase has not been
// reconciled yet and counts as Pending.
func phases() []v1beta1.Phase {
	return []v1beta1.Phase{
		v1beta1.PhasePending, v1beta1.PhaseActive, v1beta1.PhaseShuttingDown, v1beta1.PhaseInactive, v1beta1.PhaseDisabled,
		v1beta1.PhaseTerminated, v1beta1.PhaseEmergencyRemove, v1beta1.PhaseError,
	}
}

// RegisterState registers the gauges, and the counter of lent cores.
func RegisterState(registry prometheus.Registerer, sources Sources) error {
	c := &stateCollector{
		sources:    sources,
		machines:   gauge("scheduledmachines", "ScheduledMachines by phase, and by whether their schedule is open.", "phase", "scheduled"),
		notClean:   gauge("hosts_not_clean", "Hosts that may still run the cluster's software after their removal, by reason.", "reason"),
		unarmed:    gauge("unarmed_nodes", "Nodes that have been without an armed agent for two minutes."),
		broken:     gauge("broken_machines", "Machines that were replaced and do not work yet."),
		unresolved: gauge("unresolved_schedules", "ScheduledMachines whose schedule provider cannot be resolved."),
		outage:     gauge("shared_outage_machines", "Machines that are affected by a shared outage."),
		wakeFailed: gauge("wake_failed_machines", "Machines whose host does not answer after Wake-on-LAN packets."),
		blocked:    gauge("blocked_machines", "Machines that need a person, by reason.", "reason"),
		children:   gauge("child_clusters", "Child clusters of ScheduledMachines by state: connected or lost.", "state"),
		leader:     gauge("leader", "1 on the leader, 0 on a standby replica."),
		suspended:  gauge("eject_suspended", "1 while --suspend-eject suspends the removals that Nodes request."),
	}
	if err := errors.Join(registry.Register(c), registry.Register(lentCounter(sources))); err != nil {
		return fmt.Errorf("registering metrics: %w", err)
	}
	return nil
}

func gauge(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help, labels, nil)
}

type stateCollector struct {
	sources                                                                                                   Sources
	machines, notClean, unarmed, broken, unresolved, outage, wakeFailed, blocked, children, leader, suspended *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (c *stateCollector) Describe(to chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{c.machines, c.notClean, c.unarmed, c.broken, c.unresolved, c.outage, c.wakeFailed, c.blocked, c.children, c.leader, c.suspended} {
		to <- desc
	}
}

// Collect implements prometheus.Collector.
func (c *stateCollector) Collect(to chan<- prometheus.Metric) {
	send := func(desc *prometheus.Desc, value int, labels ...string) {
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(value), labels...)
	}
	counts, notClean := map[Machine]int{}, map[string]int{}
	var unarmed, broken, unresolved, outage, wakeFailed int
	machines := c.sources.Machines()
	for reason, count := range countBlocked(machines) {
		send(c.blocked, count, reason)
	}
	for _, machine := range machines {
		if machine.Phase == "" {
			machine.Phase = v1beta1.PhasePending
		}
		counts[Machine{Phase: machine.Phase, Scheduled: machine.Scheduled}]++
		notClean[machine.NotClean]++
		unarmed, broken = unarmed+number(machine.Unarmed), broken+number(machine.Broken)
		unresolved, outage = unresolved+number(machine.Unresolved), outage+number(machine.Outage)
		wakeFailed += number(machine.WakeFailed)
	}
	send(c.unarmed, unarmed)
	send(c.broken, broken)
	send(c.outage, outage)
	send(c.wakeFailed, wakeFailed)
	send(c.unresolved, unresolved)
	for _, reason := range []string{v1beta1.ReasonHostSilent, v1beta1.ReasonKubeletRuns, v1beta1.ReasonHostCleansUp} {
		send(c.notClean, notClean[reason], reason)
	}
	for _, phase := range phases() {
		send(c.machines, counts[Machine{Phase: phase}], string(phase), "false")
		send(c.machines, counts[Machine{Phase: phase, Scheduled: true}], string(phase), "true")
	}
	connected, lost := c.sources.Children()
	send(c.children, connected, "connected")
	send(c.children, lost, "lost")
	send(c.leader, number(c.sources.Leader()))
	send(c.suspended, number(c.sources.Suspended))
}

// countBlocked counts machines by their reason. Unknown ones count as Other, which limits the number of
// series.
func countBlocked(machines []Machine) map[string]int {
	const other = "Other"
	counts := map[string]int{other: 0}
	for _, reason := range blockedReasons() {
		counts[reason] = 0
	}
	for _, machine := range machines {
		if _, known := counts[machine.Blocked]; known {
			counts[machine.Blocked]++
		} else if machine.Blocked != "" {
			counts[other]++
		}
	}
	return counts
}

func blockedReasons() []string {
	return []string{
		// Each of these has an alert of its own, so FiveSpotMachineBlocked leaves them out.
		v1beta1.ReasonAPIError, v1beta1.ReasonReclaimWaiting, v1beta1.ReasonNotConnected, v1beta1.ReasonAgentNotArmed,
		v1beta1.ConditionSharedOutage, v1beta1.ReasonMachineReplaced, v1beta1.ReasonHostNotClean, smstatus.ScheduleUnresolved,
		// The spec and the status.
		v1beta1.ReasonInvalidSchedule, v1beta1.ReasonInvalidSpec, v1beta1.ReasonNameTaken, v1beta1.ReasonOtherName,
		v1beta1.ReasonKindNotServed, v1beta1.ReasonRefused, v1beta1.ReasonAddressInUse, smstatus.StatusOutdated,
		// The owner's protection.
		v1beta1.ReasonNoPodSecurity, v1beta1.ReasonPoliciesForbidden, v1beta1.ReasonNoIsolation, v1beta1.ReasonHostKeyMismatch,
		// The join.
		v1beta1.ReasonHostUnfit, v1beta1.ReasonHostAway, v1beta1.ReasonWaitingForBootstrap, v1beta1.ReasonWaitingForInfrastructure, v1beta1.ReasonWaitingForNode,
		// The Node and its agent.
		v1beta1.ReasonNodeNotReady, v1beta1.ReasonNodeGone, v1beta1.ReasonNodeIdentityMismatch, v1beta1.ReasonDiskPressure,
		v1beta1.ReasonMemoryPressure, v1beta1.ReasonPIDPressure, v1beta1.ReasonNetworkUnavailable,
		v1beta1.ReasonInvalidEntry, v1beta1.ReasonNotProjected, v1beta1.ReasonNotOurs, v1beta1.ReasonLabelRefused, v1beta1.ReasonConfigPending,
		// The removal.
		v1beta1.ReasonDraining, v1beta1.ReasonMachineDeleting, v1beta1.ReasonInfrastructureStuck, v1beta1.ReasonDeletionHook, v1beta1.ReasonClusterGone,
	}
}

func number(is bool) int {
	if is {
		return 1
	}
	return 0
}
