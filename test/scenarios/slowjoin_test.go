package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

// awaitAlert lets time pass until an alert fires.
func (m *monitor) awaitAlert(limit time.Duration) {
	m.t.Helper()
	for end := time.Now().Add(limit); m.firing == nil; m.scrape() {
		require.True(m.t, time.Now().Before(end), "no alert within %s", limit)
		m.w.Pass(scrapeInterval)
	}
}

func TestSlowJoin_OnlyWarns(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add("").SetUpTime = 58 * time.Minute
		m := d.monitor()
		m.staysQuiet(57 * time.Minute)
		require.Equal(t, check.Warning, check.Machine(d.SM(), time.Now()).Level)
		m.staysQuiet(5 * time.Minute)
		require.True(t, d.Schedulable())
	})
}

func TestSlowJoin_ThatHangsIsReportedAlthoughLaterHostsJoin(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add("").SetUpTime = 24 * time.Hour
		m := d.monitor()
		m.staysQuiet(55 * time.Minute)
		d.other("ws-2").lend("")
		d.w.Pass(16 * time.Minute)
		report := check.Machine(d.SM(), time.Now())
		require.Equal(t, check.Error, report.Level)
		require.Contains(t, fmt.Sprint(report), "does not join")
		m.awaitAlert(20 * time.Minute)
	})
}

func TestSlowJoin_ThatHangsIsReportedAfterTheQueueHasEnded(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.other("ws-2").add("").SetUpTime = 30 * time.Minute
		d.w.Pass(time.Minute)
		d.add("").SetUpTime = 24 * time.Hour
		m := d.monitor()
		m.staysQuiet(90 * time.Minute)
		m.awaitAlert(30 * time.Minute)
	})
}

func TestSlowJoin_WaitsForTheQueueOfOtherNamespaces(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		ahead := capi.EmptyMachine()
		ahead.SetNamespace("team-b")
		ahead.SetName("ws-2")
		ahead.SetLabels(d.other("ws-2").lend("").Machine().GetLabels())
		require.NoError(t, d.w.Management.Create(t.Context(), ahead))
		d.add("").SetUpTime = 24 * time.Hour
		m := d.monitor()
		m.staysQuiet(50 * time.Minute)
		setUp := map[string]any{"type": "InfrastructureReady", "status": "True", "lastTransitionTime": time.Now().Format(time.RFC3339)}
		ahead.Object["status"] = map[string]any{"conditions": []any{setUp}}
		require.NoError(t, d.w.Management.Status().Update(t.Context(), ahead))
		m.staysQuiet(55 * time.Minute)
		m.awaitAlert(40 * time.Minute)
	})
}

// In the second fleet, the last Machines wait for a worker of k0smotron for more than an hour.
func TestSlowJoin_QueueThatMovesIsNeitherReportedNorRepaired(t *testing.T) {
	each(t, map[int]time.Duration{40: 8 * time.Minute, 15: 40 * time.Minute}, func(t *testing.T, d hostFixture, hosts int, setUp time.Duration) {
		var monitors []*monitor
		for i := range hosts {
			h := d.other(fmt.Sprint("ws-", i+1)).add("")
			h.SetUpTime = setUp
			monitors = append(monitors, h.monitor())
		}
		for range (time.Duration(hosts)*setUp/5 + 10*time.Minute) / time.Minute {
			d.w.Pass(time.Minute)
			for _, m := range monitors {
				m.scrape()
				require.Empty(t, m.firing, m.Name)
				require.Empty(t, blocked(m.Host), m.Name)
			}
		}
		for _, m := range monitors {
			require.True(t, m.Schedulable(), m.Name)
			require.Equal(t, 1, m.Joins(), m.Name)
		}
	})
}

// k0smotron writes nothing when an attempt begins or when it repeats a failure, so this join looks like
// an owner who still works. docs/on-call.md describes the limit.
func TestSlowJoin_ThatHangsAfterARefusalIsReportedWhenItsMachineIsDeleted(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Start(sim.Program)
		d.add("").SetUpTime = 24 * time.Hour
		m := d.monitor()
		m.staysQuiet(2 * time.Hour)
		refused := d.RemoteMachine().DeepCopy().Object["status"]
		d.Close(sim.Program)
		d.w.Pass(time.Hour)
		require.Equal(t, refused, d.RemoteMachine().Object["status"])
		d.spec(specClosed)
		m.awaitAlert(30 * time.Minute)
		require.Equal(t, v1beta1.ReasonInfrastructureStuck, blocked(d.Host))
	})
}
