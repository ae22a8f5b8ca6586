package sim

import (
	"slices"
	"time"

	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/times"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// Rule is an invariant.
type Rule string

// What must always hold. RuleOwnerFirst holds whatever is down. The times of the other rules, which
// need the controller, do not count while an API server is down or no controller leads.
const (
	RuleOneMachine Rule = "a ScheduledMachine has at most one Machine"
	RuleHeldOut    Rule = "no Machine is created while the machine is held out, nor outside its schedule"
	RuleRecord     Rule = "the record of a removal is stored before its Node is deleted"
	RuleNodeGone   Rule = "the Node is gone within 5 s of a request"
	RuleOneEvent   Rule = "each request causes exactly one EmergencyReclaim event"
	RuleOwnerFirst Rule = "no pod runs 5 s after the owner started a listed program, or 10 s during an outage"
	RuleCleanBoot  Rule = "no pod runs 30 s after a boot outside the schedule"
	RuleGreen      Rule = "a machine that is due and has taken no pods for three minutes is not Ready"
	RuleHours      Rule = "a reachable Node has no workload pods a minute after its grace period and drain are over"
	// A new leader does not know the probes of the previous one, so they are counted for each leader.
	RuleFewProbes    Rule = "no host gets more than ten SSH probes in a minute"
	RuleSteadyStatus Rule = "a machine that only waits has its status written at most 15 times in ten minutes"
)

// Rules returns all of them.
func Rules() []Rule {
	return []Rule{
		RuleOneMachine, RuleHeldOut, RuleRecord, RuleNodeGone, RuleOneEvent, RuleOwnerFirst, RuleCleanBoot, RuleGreen, RuleHours,
		RuleFewProbes, RuleSteadyStatus,
	}
}

// Allow keeps violations of the rules from failing the test.
func (w *World) Allow(rules ...Rule) { w.allowed = append(w.allowed, rules...) }

// Violations returns all violations so far, allowed ones too.
func (w *World) Violations() []Violation { return w.violations }

// Violation is one case in which a rule did not hold.
type Violation struct {
	Rule    Rule
	Machine string
	// Story is what led to it, with the fault in its last line.
	Story string
}

const (
	// promised is how soon after the start of a listed program no pod may run any more.
	promised = 5 * time.Second
	// promisedInOutage is the same if the controller, the API server or the host's network is down.
	promisedInOutage = 10 * time.Second
	bootLimit        = 30 * time.Second
	// installing is how long a new Node may be without its agent: until then the start of a program
	// cannot be noticed.
	installing = time.Minute
	// eventLimit is when the event of a request must be stored.
	eventLimit = time.Minute
)

func (h *Host) violated(rule Rule, format string, args ...any) {
	h.Note("VIOLATED, "+string(rule)+": "+format, args...)
	h.w.violations = append(h.w.violations, Violation{Rule: rule, Machine: h.Name, Story: h.w.Story(h.Name)})
}

// alarm watches something that may only last for a limited time.
type alarm struct {
	since   time.Time
	longest time.Duration
}

// set begins or ends what is watched. It calls ring if that still lasts when await calls back.
func (a *alarm) set(holds bool, await func(check func()), ring func()) {
	if !holds {
		if !a.since.IsZero() {
			a.since, a.longest = time.Time{}, max(a.longest, time.Since(a.since))
		}
		return
	}
	if a.since.IsZero() {
		since := time.Now()
		a.since = since
		await(func() {
			if a.since.Equal(since) {
				ring()
			}
		})
	}
}

// awaitPromise calls check when the owner has to have the host back.
func (h *Host) awaitPromise(start time.Time, check func()) {
	cutOff := h.cutOff()
	h.w.loop.At(start.Add(promised), func() {
		if cutOff || h.cutOff() || h.w.faults.down.during(start, time.Now()) > 0 {
			h.w.loop.At(start.Add(promisedInOutage), check)
			return
		}
		check()
	})
}

// check evaluates the rules about pods after each change of the host.
func (h *Host) check() {
	h.checkGreen()
	h.checkHours()
	pods, now := len(h.containers) > 0 && h.power == on, time.Now()
	start := now
	if h.node != nil && !h.agent.armed {
		start = times.Later(start, h.node.CreationTimestamp.Add(installing))
	}
	h.beside.set(pods && h.needed(), func(check func()) { h.awaitPromise(start, check) }, func() {
		h.violated(RuleOwnerFirst, "%d pods run on the host", len(h.containers))
	})
	closed := h.w.closedFor(now)
	booted := h.booted
	afterBoot := func(check func()) {
		h.w.loop.At(times.Later(now, booted.Add(bootLimit)), func() { h.awaitBy(booted, bootLimit, check) })
	}
	h.outside.set(pods && closed > 0 && closed > now.Sub(booted), afterBoot, func() {
		h.violated(RuleCleanBoot, "%d pods run on the host, which was booted at %s", len(h.containers), clock(h.booted))
	})
}

// recordFirst checks each Node that the controller deletes: without a record, a crash at that
// moment would leave the Machine behind.
func (h *Host) recordFirst(change apiserver.Change) {
	machine := h.w.read(machineKind(), h.Name)
	if change.New != nil || h.w.faults.serving == nil || h.scheduled == nil || machine == nil {
		return
	}
	if deleted := machine.GetDeletionTimestamp(); deleted != nil && !h.request.precedes(change.Old.GetUID(), deleted.Time) {
		return // the Machine was not deleted for a request
	}
	status := h.scheduled.Status
	recorded := status.Reclaim != nil && status.Reclaim.NodeUID == change.Old.GetUID() || status.Termination != nil && status.Termination.MachineUID == machine.GetUID()
	if !recorded {
		h.violated(RuleRecord, "status has no record of Node %s", change.Old.GetUID())
	}
}

// request is the request of an agent.
type request struct {
	node   types.UID
	at     time.Time
	events int
}

// precedes reports whether the Node made the request before a time, which is in whole seconds.
func (r *request) precedes(node types.UID, at time.Time) bool {
	return r != nil && r.node == node && !at.Before(r.at.Truncate(time.Second))
}

// requested is called when the agent has stored a request on the Node.
func (h *Host) requested() {
	if h.scheduled == nil || len(h.scheduled.Spec.KillIfCommands) == 0 || h.w.options.Flags.SuspendEject {
		return
	}
	asked := h.request
	held := h.scheduled.Status.Reclaim.Holds()
	h.w.faults.requested()
	if !held {
		h.reclaims++
		h.awaitBy(asked.at, eventLimit, func() {
			if asked.events == 0 {
				h.violated(RuleOneEvent, "there is none for the request of %s", clock(asked.at))
			}
		})
	}
	limit := promised
	if h.node != nil && len(h.node.Status.VolumesInUse) > 0 {
		limit += 15 * time.Second // the removal waits for the kubelet's report
	}
	h.awaitBy(asked.at, limit, func() {
		if h.node != nil && h.node.UID == asked.node && len(h.node.Status.VolumesInUse) == 0 {
			h.violated(RuleNodeGone, "it is still there, requested at %s", clock(asked.at))
		}
	})
}

// awaitBy calls check when the limit is over, not counting outages.
func (h *Host) awaitBy(start time.Time, limit time.Duration, check func()) {
	left := limit - time.Since(start) + h.w.faults.down.during(start, time.Now())
	if !h.w.faults.down.since.IsZero() {
		left = max(left, time.Second) // checked again after the outage
	}
	if left > 0 {
		h.w.loop.After(left, func() { h.awaitBy(start, limit, check) })
		return
	}
	check()
}

func (w *World) eventStored(event *eventsv1.Event) {
	name := event.Regarding.Name
	w.events[name] = append(w.events[name], event)
	w.note(name, "5spot: event %s", event.Reason)
	h := w.byName[name]
	if h == nil || event.Reason != v1beta1.ReasonEmergencyReclaim {
		return
	}
	switch {
	case h.request == nil:
		h.violated(RuleOneEvent, "an event without a request: %s", event.Note)
	case h.request.events > 0:
		h.violated(RuleOneEvent, "a second event for the request of %s", clock(h.request.at))
	default:
		h.request.events++
	}
}

// needed reports whether a program runs for which the machine has to leave.
func (h *Host) needed() bool {
	listed := h.agent.entries
	if h.scheduled != nil && !h.agent.armed {
		listed = reclaim.ConfigFor(h.scheduled.Spec.KillIfCommands).Entries()
	}
	return !h.w.options.Flags.SuspendEject &&
		slices.ContainsFunc(listed, func(entry string) bool {
			return h.Runs(entry) && !slices.Contains(h.agent.spared, entry) && !h.Tolerates(entry)
		})
}

func (w *World) closedFor(at time.Time) time.Duration {
	if w.options.Observer == nil {
		return 0
	}
	return w.options.Observer.ClosedFor(at)
}

// machineChanged checks each Machine that the controller creates.
func (w *World) machineChanged(change apiserver.Change) {
	if change.Old != nil || w.faults.serving == nil {
		return
	}
	h := w.byName[change.New.GetLabels()[v1beta1.ScheduledMachineLabel]]
	if h == nil {
		return
	}
	h.joins++
	if first := h.Machine(); first != nil && first.GetUID() != change.New.GetUID() {
		h.violated(RuleOneMachine, "%s is the second one", change.New.GetName())
	}
	sent := w.faults.serving.sent
	if !h.outSince.IsZero() && h.outSince.Before(sent) {
		h.violated(RuleHeldOut, "a Machine was created at %s although the machine is held out since %s", clock(sent), clock(h.outSince))
	}
	if w.closedFor(sent) > frozenFor { // a process may be frozen between decision and call
		h.violated(RuleHeldOut, "a Machine was created outside the schedule")
	}
}

// scheduledMachineChanged follows whether the machine has to stay out.
func (h *Host) scheduledMachineChanged(change apiserver.Change) {
	sm, _ := change.New.(*v1beta1.ScheduledMachine)
	h.scheduled = sm
	if serving := h.w.faults.serving; serving == nil {
		h.progressed()
	} else if serving.Subresource == "status" {
		h.statusWritten()
	}
	out := sm != nil && (sm.Status.Reclaim.Holds() || sm.Spec.KillSwitch || !sm.Spec.IsEnabled())
	switch {
	case !out:
		h.outSince = time.Time{}
	case h.outSince.IsZero():
		h.outSince = time.Now()
	}
}
