package main

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/spotschedule"
	"5spot.finos.org/node-reclaim/test/sim"
)

const (
	// jobsArrive is just after a run of the sample's job, so that they wait for the next one.
	jobsArrive = 21*time.Hour + time.Second
	jobLength  = 4 * time.Hour
	// jobsPerHost is the number of jobs of a night for each workstation.
	jobsPerHost      = 0.6
	dispatchInterval = 10 * time.Second
	// sampleInterval and sampleIdle are those of deploy/samples/wake-for-work.yaml.
	sampleInterval, sampleIdle = time.Minute, 30 * time.Minute
)

// job needs a host of its own, and starts again if it loses that.
type job struct {
	host *sim.Host
	// since is when it began to wait, or to run.
	since time.Time
}

func sharedSchedule() v1beta1.Schedule {
	return v1beta1.Schedule{APIVersion: spotschedule.Group + "/v1alpha1", Kind: "TimeBasedSpotSchedule", Name: "desks"}
}

// planWork has jobs arrive on Tuesdays and Thursdays.
func (m *month) planWork(t *testing.T) {
	for day := range m.days {
		at := time.Now().Add(time.Duration(day)*24*time.Hour + jobsArrive)
		if at.Weekday() == time.Tuesday || at.Weekday() == time.Thursday {
			m.w.At(at, m.submit)
		}
	}
	if m.forWork {
		m.followWork(t)
	}
}

func (m *month) submit() {
	for range int(jobsPerHost * float64(m.machines)) {
		m.jobs = append(m.jobs, &job{since: time.Now()})
		m.report.Jobs++
	}
	m.dispatch()
}

// dispatch advances the jobs, until all are done or the night is over.
func (m *month) dispatch() {
	for _, j := range slices.Clone(m.jobs) {
		m.advance(j)
	}
	if !open(time.Now()) {
		m.jobs = nil
	}
	if len(m.jobs) > 0 {
		m.w.At(time.Now().Add(dispatchInterval), m.dispatch)
	}
}

func (m *month) advance(j *job) {
	free := func(h *sim.Host) bool {
		return h.On() && lent(h) && !slices.ContainsFunc(m.jobs, func(other *job) bool { return other.host == h })
	}
	switch {
	case j.host == nil:
		m.report.Waited = max(m.report.Waited, time.Since(j.since))
		if i := slices.IndexFunc(m.hosts, free); i >= 0 {
			*j = job{m.hosts[i], time.Now()}
		}
	case !j.host.On() || j.host.Containers() == 0:
		*j = job{since: time.Now()}
	case time.Since(j.since) >= jobLength:
		m.report.Done++
		m.report.Worked += jobLength
		m.jobs = slices.DeleteFunc(m.jobs, func(other *job) bool { return other == j })
	}
}

// followWork is a model of the sample's job with one step. test/integration runs the job itself.
func (m *month) followWork(t *testing.T) {
	ref := sharedSchedule()
	spec := map[string]any{"daysOfWeek": []any{"mon-sun"}, "hoursOfDay": []any{"19-6"}, "timezone": "UTC", "enabled": false}
	shared := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": ref.APIVersion, "kind": ref.Kind, "metadata": map[string]any{"namespace": sim.Namespace, "name": ref.Name}, "spec": spec,
	}}
	require.NoError(t, m.w.Management.Create(t.Context(), shared))
	var busy time.Time
	var enabled bool
	var run func()
	run = func() {
		m.w.At(time.Now().Add(sampleInterval), run)
		if len(m.jobs) > 0 {
			busy = time.Now()
		}
		if wanted := time.Since(busy) < sampleIdle; wanted != enabled {
			enabled = wanted
			assert.NoError(t, unstructured.SetNestedField(shared.Object, enabled, "spec", "enabled"))
			assert.NoError(t, m.w.Management.Update(t.Context(), shared))
		}
	}
	run()
}

const workHeader = "| Hosts are woken | Jobs done | Longest wait | Extra hours on | Hours of work | kWh per host and year |\n|---|---|---|---|---|---|\n"

func (r report) workRow(name string) string {
	awake := r.weekly(r.Awake)
	kWh := func(watts float64) float64 { return awake * 52 * watts / 1000 }
	return fmt.Sprintf("| %s | %d of %d | %.1f min | %.1f | %.1f | %.0f to %.0f |\n",
		name, r.Done, r.Jobs, r.Waited.Minutes(), awake, r.weekly(r.Worked), kWh(60), kWh(100))
}

// compareWork fails the run unless the sample does all work in time, with half the hours awake.
func compareWork(t *testing.T, machines, days int) (without, with report) {
	o := options{
		Seed: 1, suspendAfter: 20 * time.Minute,
		wake: true, whileLocked: true, ReturnAfter: "1h", work: true, machines: machines, days: days,
	}
	without = simulate(t, o)
	o.forWork = true
	with = simulate(t, o)
	assert.Positive(t, with.Jobs)
	assert.Equal(t, with.Jobs, with.Done)
	assert.LessOrEqual(t, with.Waited, 15*time.Minute)
	assert.LessOrEqual(t, with.Awake, without.Awake/2)
	return without, with
}

type workResult struct {
	Machines, Jobs int
	JobHours       float64
	// Always and OnDemand are the hours a week that a host is awake for 5-Spot, without and with the sample.
	Always, OnDemand float64
	Table            string
}

// onlyForWork simulates an office with and without the sample.
func onlyForWork(t *testing.T, machines int) workResult {
	without, with := compareWork(t, machines, days)
	return workResult{
		Machines: machines, Jobs: int(jobsPerHost * float64(machines)), JobHours: jobLength.Hours(),
		Always: without.weekly(without.Awake), OnDemand: with.weekly(with.Awake),
		Table: workHeader + without.workRow("whenever the schedule is open") + with.workRow("on demand"),
	}
}
