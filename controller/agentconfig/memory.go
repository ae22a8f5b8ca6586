package agentconfig

import (
	"maps"
	"sync"
	"time"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// yieldDelay is how long a Node is left to another controller that has taken it over. Two
// management clusters with the same Machine would otherwise overwrite each other in a tight loop.
const yieldDelay = 5 * time.Minute

// history is what the controller has observed of a Node, by its own clock.
type history struct {
	// reportedAt is when the agent's state last changed. expired reports whether that state had
	// expired in the last pass.
	reportedAt time.Time
	expired    bool
	// marked reports whether the Node had this controller's mark in the last pass. lostAt is when
	// another controller replaced it.
	marked bool
	lostAt time.Time
}

// memory has the history of the Nodes of each child cluster since it was connected.
type memory struct {
	mu sync.Mutex
	of map[childcluster.ClusterKey]map[string]history
}

// reported records a change of the agent's state. late is true if the previous one has expired.
func (m *memory) reported(key childcluster.ClusterKey, node string, now time.Time) (late bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	h := m.of[key][node]
	late = h.expired
	h.reportedAt = now
	m.nodes(key)[node] = h
	return late
}

func (m *memory) nodes(key childcluster.ClusterKey) map[string]history {
	if m.of == nil {
		m.of = map[childcluster.ClusterKey]map[string]history{}
	}
	if m.of[key] == nil {
		m.of[key] = map[string]history{}
	}
	return m.of[key]
}

// forget drops the history of a child cluster. During an outage no report can be observed.
func (m *memory) forget(key childcluster.ClusterKey) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.of, key)
}

// recall sets expired and yields of the machines, and forgets deleted Nodes. It returns the time
// until one of these can change without a watch event, or 0.
func (m *memory) recall(key childcluster.ClusterKey, o *observed, machines []desired, now time.Time) (next time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	pending := func(end time.Time) bool {
		left := end.Sub(now)
		if sooner := next == 0 || left < next; left > 0 && sooner {
			next = left
		}
		return left > 0
	}
	nodes := m.nodes(key)
	maps.DeleteFunc(nodes, func(name string, _ history) bool { return o == nil || o.nodes[name] == nil })
	for i := range machines {
		if d := &machines[i]; d.wantsAgent() {
			h := nodes[d.node.Name].next(o, *d, now)
			state := stateOf(d.node)
			h.expired = state.RenewedAt != "" && !pending(h.reportedAt.Add(state.Timeout()))
			nodes[d.node.Name], d.expired = h, h.expired
			if o.foreign(*d) {
				d.yields = d.unmapped || pending(h.lostAt.Add(yieldDelay))
			}
		}
	}
	if len(nodes) == 0 {
		delete(m.of, key)
	}
	return next
}

// next returns the history after a pass. Without one, as after a restart of the controller, the
// taint counts: a Node that has it keeps it until the agent reports.
func (h history) next(o *observed, d desired, now time.Time) history {
	if h.reportedAt.IsZero() && !d.node.NotArmed {
		h.reportedAt = now
	}
	if h.marked && o.foreign(d) {
		h.lostAt = now
	}
	h.marked = d.node.ProjectedBy == o.ownerID
	return h
}
