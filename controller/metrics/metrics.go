// Package metrics has all metrics of the controller. The values of labels are constants in this
// package, never text from a Node, tenant or user.
package metrics

import (
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Outcome is the result of a Node's request.
type Outcome string

// Outcomes of requests.
const (
	Accepted  Outcome = "accepted"
	Ignored   Outcome = "ignored"
	Suspended Outcome = "suspended"
)

// Drain is the result of a drain.
type Drain string

// Results of drains.
const (
	Drained       Drain = "drained"
	DrainTimedOut Drain = "timed_out"
)

// Eviction is the result of an eviction.
type Eviction string

// Results of evictions. A refused eviction is retried, because a PodDisruptionBudget does not allow
// it now.
const (
	Evicted         Eviction = "evicted"
	EvictionRefused Eviction = "refused"
	EvictionFailed  Eviction = "failed"
)

// Metrics are the counters and histograms of the controller. There is one instance per process.
type Metrics struct {
	errors, replacements                     *prometheus.CounterVec
	evaluations, requests, drains, evictions *prometheus.CounterVec
	returns                                  prometheus.Counter
	waiting, failing                         prometheus.Gauge
	requested, steps                         *prometheus.HistogramVec
	duration                                 prometheus.Histogram
	running                                  running
}

// stopwatch returns the histogram buckets for the steps of a removal, in seconds. They are densest
// below the limit for the deletion of the Node, five seconds.
func stopwatch() []float64 {
	return []float64{0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 3, 4, 5, 7.5, 10, 15, 30, 60, 300}
}

// waitBuckets returns the histogram buckets for an owner's whole wait, in seconds. During an outage or
// a suspension, that can be hours.
func waitBuckets() []float64 {
	return []float64{0.05, 0.1, 0.25, 0.5, 1, 2, 5, 10, 20, 60, 120, 300, 600, 900, 1200, 1800, 3600, 3 * 3600, 12 * 3600}
}

// New creates and registers the metrics.
func New(registry prometheus.Registerer, now func() time.Time) (*Metrics, error) {
	m := &Metrics{
		errors:       counter("errors_total", "Reconcile errors by controller and kind. Failed watches of the management cluster have the controller informers.", "controller", "kind"),
		replacements: counter("replacements_total", "Broken Machines that were removed, by reason: NodeNotReady, AgentNotArmed or AddressInUse.", "reason"),
		evaluations: counter("schedule_evaluations_total",
			"Evaluated schedules by result: active, inactive or invalid.", "result"),
		requests: counter("requests_total",
			"Removal requests of Nodes by outcome: accepted, ignored without spec.killIfCommands, or suspended by --suspend-eject.", "outcome"),
		drains:    counter("drains_total", "Completed drains by result: drained, or timed_out with pods left. Drains that an emergency removal ended are not counted.", "result"),
		evictions: counter("evictions_total", "Evictions in drains by result: evicted, refused by a PodDisruptionBudget, or failed.", "result"),
		returns: prometheus.NewCounter(prometheus.CounterOpts{Namespace: namespace, Name: "returns_total",
			Help: "Reclaimed machines that were released to follow their schedule again."}),
		waiting: prometheus.NewGauge(prometheus.GaugeOpts{Namespace: namespace, Name: "reclaim_requests_waiting",
			Help: "Requests of Nodes whose removal has not begun after ten seconds. Only the leader counts them."}),
		failing: prometheus.NewGauge(prometheus.GaugeOpts{Namespace: namespace, Name: "failing_machines",
			Help: "Machines for which requests to an API server keep failing. Only the leader counts them."}),
		requested: histogram("reclaim_observed_seconds",
			"Time from a Node's request, by the node's clock, until the controller observed it."),
		steps: histogram("removal_step_seconds",
			"Time from when the controller observed the request or the kill switch until a step of the removal was complete, by cause and step.", "cause", "step"),
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{Namespace: namespace, Name: "reclaim_duration_seconds",
			Help: "Time from a Node's request, by the node's clock, until the Node was deleted.", Buckets: waitBuckets()}),
		running: running{now: now, since: map[int64]time.Time{}},
	}
	m.zero()
	for _, collector := range []prometheus.Collector{
		m.errors, m.replacements, m.evaluations, m.requests, m.drains, m.evictions, m.returns, m.waiting, m.failing, m.requested, m.steps, m.duration,
	} {
		if err := registry.Register(collector); err != nil {
			return nil, fmt.Errorf("registering metrics: %w", err)
		}
	}
	return m, nil
}

// zero creates the series of all labels. Otherwise rate() would miss the first increment of each
// series.
func (m *Metrics) zero() {
	for step := range stepsOf(&v1beta1.Removal{}) {
		m.steps.WithLabelValues(causeRequest, step)
		m.steps.WithLabelValues(causeKillSwitch, step)
	}
	m.requested.WithLabelValues()
	m.replacements.WithLabelValues(v1beta1.ReasonNodeNotReady)
	m.replacements.WithLabelValues(v1beta1.ReasonAgentNotArmed)
	for _, outcome := range []Outcome{Accepted, Ignored, Suspended} {
		m.requests.WithLabelValues(string(outcome))
	}
	for _, result := range []string{"active", "inactive", "invalid"} {
		m.evaluations.WithLabelValues(result)
	}
	for _, result := range []Drain{Drained, DrainTimedOut} {
		m.drains.WithLabelValues(string(result))
	}
	for _, result := range []Eviction{Evicted, EvictionRefused, EvictionFailed} {
		m.evictions.WithLabelValues(string(result))
	}
}

// Evaluated counts one evaluation of a schedule.
func (m *Metrics) Evaluated(active bool, err error) {
	result := "inactive"
	switch {
	case err != nil:
		result = "invalid"
	case active:
		result = "active"
	}
	m.evaluations.WithLabelValues(result).Inc()
}

// Request counts a request, once.
func (m *Metrics) Request(outcome Outcome) { m.requests.WithLabelValues(string(outcome)).Inc() }

// AddWaiting changes the number of requests that wait.
func (m *Metrics) AddWaiting(change int) { m.waiting.Add(float64(change)) }

// AddFailing changes the number of machines with an API error that persists. It is not taken from their
// status, because that may be what cannot be written.
func (m *Metrics) AddFailing(change int) { m.failing.Add(float64(change)) }

// Replacement counts the removal of a broken Machine, by status.replacement.reason.
func (m *Metrics) Replacement(reason string) { m.replacements.WithLabelValues(reason).Inc() }

// Drain counts a drain that ended.
func (m *Metrics) Drain(end Drain) { m.drains.WithLabelValues(string(end)).Inc() }

// Eviction counts an eviction.
func (m *Metrics) Eviction(answer Eviction) { m.evictions.WithLabelValues(string(answer)).Inc() }

const namespace = "fivespot"

func counter(name, help string, labels ...string) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help}, labels)
}

func histogram(name, help string, labels ...string) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{Namespace: namespace, Name: name, Help: help, Buckets: stopwatch()}, labels)
}
