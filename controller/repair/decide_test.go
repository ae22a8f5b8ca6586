package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// start is the time 0 of the table, whose times are in minutes.
var start = time.Date(2026, 4, 20, 19, 0, 0, 0, time.UTC)

func at(minutes int) time.Time { return start.Add(time.Duration(minutes) * time.Minute) }

const yesterday = -24 * 60

// in returns a machine that has joined yesterday, and has been in a state since a minute.
func in(state State, since int, edits ...func(*Machine)) Machine {
	m := Machine{State: state, Since: at(since), TriedAt: at(yesterday)}
	for _, edit := range edits {
		edit(&m)
	}
	return m
}

func runsPods(m *Machine)    { m.RunsPods = true }
func unprotected(m *Machine) { m.UnprotectedSince, m.RunsPods = m.Since, true }
func installs(m *Machine)    { m.Installs = true }
func alone(m *Machine)       { m.Alone = true }
func released(m *Machine)    { m.Released = true }

func tried(minute int) func(*Machine) { return func(m *Machine) { m.TriedAt = at(minute) } }

func failed(attempts int32, minute int) func(*Machine) {
	return func(m *Machine) { m.Attempts, m.FirstFailedAt, m.FailedAt = attempts, at(minute), at(minute) }
}

// rule is one rule of the repair. The machines are named a, b, c …; want has their decisions until
// the minute, and from it on.
type rule struct {
	sentence string
	machines []Machine
	rollsOut bool
	minute   int
	want     [2]string
}

func rules() []rule {
	works, noNode, lent := in(Works, yesterday), in(NoReadyNode, 0), in(NoReadyNode, 0, runsPods)
	return []rule{
		{"A Ready Node that has lacked its agent for 10 minutes loses its pods, whatever other machines do.",
			[]Machine{in(NoAgent, 0, unprotected), in(Absent, 0, unprotected), lent, lent}, true,
			10, [2]string{"AgentRollout - outage outage", "AgentRollout+pods pods outage outage"}},

		{"A machine is replaced if its host is up and has had no Ready Node for 15 minutes.",
			[]Machine{lent, lent, in(Absent, 0)}, false, 15, [2]string{"- - -", "replace replace -"}},
		{"It is also replaced after 10 minutes without an armed agent.",
			[]Machine{in(NoAgent, 0)}, false, 10, [2]string{"-", "replace"}},
		{"A pull of the agent's image that shows no error is awaited for an hour.",
			[]Machine{in(NoAgent, 0, installs)}, false, 60, [2]string{"Installing", "replace"}},
		{"No machine is replaced for its agent while the agent's DaemonSet rolls out.",
			[]Machine{in(NoAgent, 0), noNode}, true, 15, [2]string{"AgentRollout -", "AgentRollout replace"}},
		{"Nothing is removed until the agent has had the time to report to a new leader.",
			[]Machine{in(NoAgent, -60, unprotected, func(m *Machine) { m.NotBefore = at(5) })}, false, 5, [2]string{"-", "replace+pods"}},
		{"The time between two joins is 15 minutes, then 20, and then doubles, up to a day.",
			[]Machine{
				in(BacksOff, 0, tried(-15), failed(1, -5)), in(BacksOff, 0, tried(-20), failed(2, -5)), in(BacksOff, 0, tried(-80), failed(4, -5)),
				in(BacksOff, 0, tried(yesterday), failed(1000, -5)), works, works, works, works,
			}, false, 0, [2]string{"- - - - - - - -", "join join join join - - - -"}},
		{"While no machine of the cluster works, that time is at most 90 minutes.",
			[]Machine{in(BacksOff, 0, tried(0), failed(9, 15))}, false, 90, [2]string{"-", "join"}},
		{"The wait ends when another machine begins to work.",
			[]Machine{in(BacksOff, 0, tried(0), failed(9, 15)), in(Works, 30)}, false, 31, [2]string{"- -", "join -"}},
		{"A host that fails although others have begun to work keeps waiting, because the fault is its own.",
			[]Machine{in(BacksOff, 0, tried(0), failed(4, 15), alone), in(Works, 30)}, false, 80, [2]string{"- -", "join -"}},

		{"They take turns, one every 15 minutes, the least recently tried first.",
			[]Machine{in(NoReadyNode, 0, tried(0), failed(1, 0)), in(NoReadyNode, -30, tried(-30)), in(BacksOff, 0, tried(-60), failed(9, -45)), works}, false,
			15, [2]string{"outage outage - -", "outage outage join -"}},
		{"Of those that still run pods, the first is taken after 30 minutes.",
			[]Machine{lent, lent, lent}, false, 30, [2]string{"outage outage outage", "replace outage outage"}},
		{"The others that run pods follow one an hour.",
			[]Machine{in(Joining, 0, tried(30), failed(1, 30)), lent, lent}, false, 90, [2]string{"- outage outage", "- replace outage"}},
		{"A host that is off or refuses passes its turn on at once.",
			[]Machine{in(Absent, 0, tried(29), failed(1, 29)), lent, lent, lent}, false,
			30, [2]string{"- outage outage outage", "- replace outage outage"}},
		{"When a replaced machine works again, the turns and the waits of the others end.",
			[]Machine{in(Works, 32, tried(30), failed(1, 30)), lent, lent, in(BacksOff, 0, tried(10), failed(9, 25), alone), in(Joining, 0, tried(29), failed(1, 29))}, false,
			33, [2]string{"- outage outage - -", "- replace replace join -"}},
		{"When most machines recover by themselves, the others get 10 more minutes.",
			[]Machine{in(NoReadyNode, 0, func(m *Machine) { m.RecoveringSince = at(20) }), in(SilentHost, 0, func(m *Machine) { m.InOutage = true }), in(Works, 20)}, false,
			30, [2]string{"Recovering Recovering -", "replace Recovering -"}},

		{"It loses its pods after 10 minutes.",
			[]Machine{in(SilentHost, 0), lent, lent}, false, 10, [2]string{"- outage outage", "release outage outage"}},
		{"While most hosts of the cluster answer neither way, it keeps its pods for an hour.",
			[]Machine{in(SilentHost, 0), in(SilentHost, 0), in(SilentHost, 0), works}, false,
			60, [2]string{"outage outage outage -", "release release release -"}},
		{"Once it has lost its pods, it counts as off: neither as working nor as down.",
			[]Machine{in(SilentHost, -20, released), in(SilentHost, -70), lent, lent}, false, 15, [2]string{"release release - -", "release release replace replace"}},
	}
}

func TestDecide(t *testing.T) {
	for _, r := range rules() {
		t.Run(r.sentence, func(t *testing.T) {
			for i := range r.machines {
				r.machines[i].Name = string(rune('a' + i))
			}
			cluster := Cluster{Machines: r.machines, RollsOut: r.rollsOut}
			before := Decide(cluster, at(r.minute).Add(-time.Second))
			require.Equal(t, r.want[0], describe(cluster, before))
			require.Equal(t, at(r.minute), before.Next)
			require.Equal(t, r.want[1], describe(cluster, Decide(cluster, at(r.minute))))
		})
	}
}

func describe(cluster Cluster, plan Plan) string {
	var all []string
	for _, m := range cluster.Machines {
		d := plan.Decisions[m.Name]
		parts := []string{map[Action]string{Replace: "replace", Join: "join", ReleasePods: "release"}[d.Action], string(d.Cause), map[bool]string{true: "pods"}[d.DeletePods]}
		all = append(all, cmp.Or(strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "+"), "-"))
	}
	return strings.ReplaceAll(strings.Join(all, " "), string(MostNodesDown), "outage")
}

func TestDecide_ReplacementHasItsBackoff(t *testing.T) {
	broken := in(NoReadyNode, 0, tried(0), failed(2, -30))
	broken.Name = "broken"
	for since, alone := range map[int]bool{yesterday: false, -10: true} {
		plan := Decide(Cluster{Machines: []Machine{broken, in(Works, since)}}, at(15))
		require.Equal(t, Decision{Action: Replace, JoinAt: at(40), Alone: alone}, plan.Decisions["broken"])
	}
}

func TestDecide_FirstJoinsAreNoOutage(t *testing.T) {
	joins := in(NoReadyNode, 0, tried(0))
	require.Equal(t, Plan{Decisions: map[string]Decision{}, Next: at(5)}, Decide(Cluster{Machines: []Machine{joins, joins, joins}}, at(4)))
}

// The time for each machine must not grow with the size of the cluster.
func BenchmarkDecide(b *testing.B) {
	for _, size := range []int{100, 1000, 10000} {
		machines := make([]Machine, size)
		for i := range machines {
			machines[i] = in(NoReadyNode, 0, runsPods)
			machines[i].Name = fmt.Sprint(i)
		}
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			for b.Loop() {
				Decide(Cluster{Machines: machines}, at(30))
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*size), "ns/machine")
		})
	}
}
