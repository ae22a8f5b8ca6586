package sim

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// EarlierGuard takes no signal for a deleted Node.
const EarlierGuard Defect = "the guard is of version 1.3.0"

// The host's own clean-up, as in controller/hostscripts/guard.sh.
const (
	guardInterval, guardJoinInterval = 10 * time.Second, 2 * time.Second
	// guardMisses is how often in a row the Node has to be missing, and guardPatience how often if it
	// was never seen.
	guardMisses, guardPatience = 3, 300
	// guardMatches is how often in a row the list of the join has to match on a host without an agent.
	guardMatches = 2
	// guardRejections and guardDistrusts are how often in a row the credential has to be rejected, or
	// the API server not be trusted.
	guardRejections, guardDistrusts = 31, 361
	// guardKillTime is from a signal until the pods are dead, guardStoreTime from then to the clean-up.
	guardKillTime, guardStoreTime = 150 * time.Millisecond, 25 * time.Second
	// guardRequestLimit is how long the guard tries to store its own request.
	guardRequestLimit, guardRequestInterval = 20 * time.Second, 2 * time.Second
)

// MemoryReason is the reason of the guard's request when the host is short of memory.
const MemoryReason = "memory: 212 MiB were spare, below the threshold of 512 MiB, and pods held 2268 MiB"

// guard is 5spot-guard.service: it cleans the host when the kubelet's Node is gone or replaced,
// when its credential stays rejected, and after a signal of the agent.
type guard struct {
	// node and begun are on the disk: the first Node that it saw, and whether a clean-up has begun.
	node  types.UID
	begun bool
	// listed is the list of the join. It applies while expectsAgent is true and no agent is installed.
	// The time before an agent has armed is not modelled.
	listed       []string
	expectsAgent bool
	// takesDeletions is true if the guard has the pipe node-deleted.
	takesDeletions bool
	// misses counts the polls in a row without the Node, unreported those at which stranded was true.
	misses, unreported int
	// lockouts counts those at which lockedOut was true, because of a new CA unless expired is true.
	lockouts           int
	expired, signalled bool
	// due is the time of the next poll.
	due time.Time
}

func newGuard(h *Host) *guard {
	g := &guard{takesDeletions: !h.has(EarlierGuard)}
	if h.scheduled != nil && !h.has(EarlierGuard) {
		g.listed = reclaim.ConfigFor(h.scheduled.Spec.KillIfCommands).Entries()
	}
	return g
}

func (g *guard) hasExpired() bool  { return g != nil && g.expired }
func (g *guard) isSignalled() bool { return g != nil && g.signalled }

// ExpireCredential lets the certificate of a lent host's kubelet expire. The host needs a guard.
func (h *Host) ExpireCredential() {
	h.act("fault: the kubelet's certificate has expired", func() { h.k0s.credential, h.k0s.guard.expired = false, true })
}

// lockedOut reports whether the guard reaches the API server with a credential that no longer works.
func (h *Host) lockedOut() bool {
	return h.On() && h.k0s != nil && h.k0s.guard != nil && h.k0s.guard.node != "" &&
		!h.k0s.credential && !h.has(NoNetwork) && !h.w.faults.childAway
}

// guardAnswered reports whether the host has a guard, and the API server answers it.
func (h *Host) guardAnswered() bool { return h.online() && h.k0s.guard != nil && !h.w.faults.childAway }

func (h *Host) stranded() bool { return h.unreportedProgram() != "" }

// unreportedProgram returns a listed program that the guard finds and the agent cannot report, because
// it is not installed, does not run, or its credential is rejected. It returns "" if there is none.
func (h *Host) unreportedProgram() string {
	if !h.On() || h.k0s == nil || h.k0s.guard == nil {
		return ""
	}
	switch g := h.k0s.guard; {
	case !h.agent.installed && g.expectsAgent && !g.begun:
		return firstEntry(g.listed, func(entry string) bool { return h.Runs(entry) && !h.Tolerates(entry) })
	case h.agent.installed && (h.lockedOut() || h.has(AgentDead)):
		return firstEntry(h.agent.entries, h.Runs)
	}
	return ""
}

func firstEntry(entries []string, matches func(string) bool) string {
	if i := slices.IndexFunc(entries, matches); i >= 0 {
		return entries[i]
	}
	return ""
}

// noteAgent remembers whether the Node has the agent's label.
func (h *Host) noteAgent() {
	if h.guardAnswered() && h.node != nil {
		g := h.k0s.guard
		hasArmed := g.expectsAgent || h.agent.installed
		g.expectsAgent = hasArmed && h.node.Labels[reclaim.LabelAgent] == reclaim.LabelAgentEnabled
	}
}

// wakeGuard plans the next poll, unless that would find nothing new.
func (h *Host) wakeGuard() {
	h.noteAgent()
	alarmed := h.stranded() || h.lockedOut()
	if !h.guardAnswered() && !alarmed {
		return
	}
	k, g := h.k0s, h.k0s.guard
	if g.due.After(time.Now()) || h.node != nil && h.node.UID == g.node && !alarmed && g.unreported == 0 {
		return
	}
	interval := guardInterval
	if g.node == "" {
		interval = guardJoinInterval
	}
	g.due = time.Now().Truncate(interval).Add(interval)
	h.during(time.Until(g.due), func() {
		if h.k0s != k || !g.poll(h) {
			return
		}
		if g.unreported >= h.strandedLimit() {
			k.endLoanForOwner(reclaim.ProcessMatch(h.unreportedProgram()))
			return
		}
		k.cleanItself()
	})
}

// strandedLimit returns how often in a row the host has to be stranded.
func (h *Host) strandedLimit() int {
	if h.agent.installed {
		return guardMisses
	}
	return guardMatches
}

// poll reports whether the loan has to end.
func (g *guard) poll(h *Host) bool {
	if g.unreported++; !h.stranded() {
		g.unreported = 0
	}
	if g.lockouts++; !h.lockedOut() {
		g.lockouts = 0
	}
	switch {
	case g.unreported >= h.strandedLimit(), g.expired && g.lockouts >= guardRejections, g.lockouts >= guardDistrusts:
		return true
	case !h.guardAnswered():
		g.misses = 0
		return false
	case h.node == nil:
		g.misses++
		return g.misses >= guardPatience || g.node != "" && g.misses >= guardMisses
	}
	g.node, g.misses = cmp.Or(g.node, h.node.UID), 0
	return g.node != h.node.UID
}

// guardBoot runs before k0s starts.
func (h *Host) guardBoot() {
	if h.k0s == nil || h.k0s.guard == nil {
		return
	}
	if g := h.k0s.guard; g.begun || h.guardAnswered() && g.node != "" && (h.node == nil || h.node.UID != g.node) {
		h.k0s.cleanItself()
	}
}

// endPods is the guard's answer to a signal. The agent stays until the clean-up.
func (k *k0s) endPods() {
	if k.guard.begun {
		return
	}
	k.h.Note("guard: ends the pods")
	k.running, k.stopped, k.guard.begun, k.guard.signalled = false, true, true, true
	k.h.during(guardKillTime, func() { clear(k.h.containers) })
	k.h.w.loop.After(guardStoreTime, k.cleanWhenAwake)
}

// ExceedReserve has the owner of a lent host need more memory than the reserve. The host needs a guard.
func (h *Host) ExceedReserve() {
	h.act("owner: needs more memory than the reserve", func() { h.k0s.endLoanForOwner(MemoryReason) })
}

// endLoanForOwner ends the pods and the kubelet, and then requests a reclaim.
func (k *k0s) endLoanForOwner(reason string) {
	if k.guard.begun {
		return
	}
	k.endPods()
	request := reclaim.Request{Reason: reason, At: time.Now()}
	k.h.during(guardKillTime, func() { k.storeRequest(request) })
}

// storeRequest never overwrites a request that exists.
func (k *k0s) storeRequest(request reclaim.Request) {
	switch h := k.h; {
	case h.k0s != k, time.Since(request.At) > guardRequestLimit:
	case !h.guardAnswered():
		h.during(guardRequestInterval, func() { k.storeRequest(request) })
	case h.node != nil && !requests(h.node):
		h.Note("guard: requests the Node's removal")
		h.agent.annotate(request.Annotations())
		h.requested()
	}
}

func (k *k0s) cleanWhenAwake() {
	switch h := k.h; {
	case h.k0s != k || h.power == off: // guardBoot continues
	case h.power == asleep:
		h.w.loop.After(guardInterval, k.cleanWhenAwake)
	default:
		h.update(k.cleanItself)
	}
}

func (k *k0s) cleanItself() {
	k.h.Note("guard: cleans the host")
	k.stop(true)
	k.h.during(2*time.Second, func() {
		if k.h.k0s == k {
			k.h.reset()
		}
	})
}

// stop is the first step of a clean-up. The product's also kills the containers; otherwise only the
// reset ends them.
func (k *k0s) stop(byProduct bool) {
	k.running, k.stopped = false, true
	if byProduct {
		clear(k.h.containers)
		k.h.agent.installed = false
	}
	if byProduct && k.guard != nil {
		k.guard.begun, k.guard.signalled = true, false
	}
}
