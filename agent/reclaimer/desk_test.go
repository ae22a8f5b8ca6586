package reclaimer

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

type fakeDesk struct {
	changes chan desk.Presence
	lent    atomic.Bool
}

func (d *fakeDesk) Changes() <-chan desk.Presence { return d.changes }
func (d *fakeDesk) SetLent(lent bool)             { d.lent.Store(lent) }

var (
	// toleratesAll is the result of changedFrom after Tolerate.
	toleratesAll watch.Record
	withIDE      = watch.Record{Config: javaConfig.Config, Tolerated: []watch.Running{{PID: 42, Entry: "java"}}}
)

func lendWhileLocked(a *agent) { a.first.LendWhileLocked = true }

func (a *agent) at(state desk.State) {
	a.desk.changes <- desk.Presence{State: state}
	synctest.Wait()
}

// besideAnIDE starts an agent that tolerates a program.
func besideAnIDE(t *testing.T) *agent {
	a := start(t, lendWhileLocked)
	a.see(node.Present)
	a.at(desk.Locked)
	require.Same(t, &toleratesAll, a.changedFrom())
	a.records <- withIDE
	synctest.Wait()
	require.Contains(t, a.annotation(reclaim.AnnotationAgentState), `"armed"`)
	require.NotContains(t, a.annotation(reclaim.AnnotationAgentState), "java")
	return a
}

func (a *agent) reasonOfMatch() string {
	a.run("java")
	synctest.Wait()
	return a.annotation(reclaim.AnnotationReason)
}

func TestDesk_EndOfToleranceIsTheReason(t *testing.T) {
	for state, reason := range map[desk.State]string{
		desk.Unlocked: reclaim.ReasonUnlocked, desk.RemoteLogin: reclaim.ReasonRemoteLogin, desk.Unknown: "process-match: java",
	} {
		synctest.Test(t, func(t *testing.T) {
			a := besideAnIDE(t)
			a.at(state)
			a.at(desk.Locked)
			require.Equal(t, &watch.Record{Config: withIDE.Config}, a.changedFrom())
			require.Empty(t, a.saved().Tolerated)
			require.Equal(t, reason, a.reasonOfMatch())
			require.Equal(t, []int{5}, a.guard.secondsAfter(time.Now()))
		})
	}
}

func TestDesk_LaterStartsHaveTheirOwnReason(t *testing.T) {
	for name, before := range map[string]func(*agent){
		"at the locked desk": func(*agent) {},
		"after the end of the session": func(a *agent) {
			a.at(desk.NoSessions)
			require.Same(t, &toleratesAll, a.changedFrom())
		},
		"after an unlock that has found no program": func(a *agent) {
			a.at(desk.Unlocked)
			a.records <- watch.Record{Config: withIDE.Config}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := besideAnIDE(t)
			before(a)
			require.Equal(t, "process-match: java", a.reasonOfMatch(), name)
		})
	}
}

func TestDesk_ToleratesNothingUnlessLockedAndWanted(t *testing.T) {
	for state, wanted := range map[desk.State]bool{desk.Locked: false, desk.Unlocked: true, desk.NoSessions: true, desk.Unknown: true} {
		synctest.Test(t, func(t *testing.T) {
			a := start(t, func(a *agent) { a.first.LendWhileLocked = wanted })
			a.see(node.Present)
			a.at(state)
			require.Nil(t, a.changedFrom(), state)
			require.Equal(t, "process-match: java", a.reasonOfMatch())
		})
	}
}

func TestDesk_RestartKeepsToleranceOnlyWhileLocked(t *testing.T) {
	for state, want := range map[desk.State][]watch.Running{desk.Locked: withIDE.Tolerated, desk.Unlocked: nil} {
		synctest.Test(t, func(t *testing.T) {
			a := start(t, lendWhileLocked, func(a *agent) { a.Save(&withIDE) })
			a.at(state)
			require.Equal(t, &watch.Record{Config: withIDE.Config, Tolerated: want}, a.changedFrom())
		})
	}
}

func TestDesk_OptOutEndsTolerance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := besideAnIDE(t)
		a.config <- javaConfig
		synctest.Wait()
		require.Equal(t, &watch.Record{Config: withIDE.Config}, a.changedFrom())
	})
}

func TestDesk_IsLentFromItsNodeUntilARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := start(t)
		synctest.Wait()
		require.False(t, a.desk.lent.Load())
		a.see(node.Present)
		synctest.Wait()
		require.True(t, a.desk.lent.Load())
		a.reasonOfMatch()
		require.False(t, a.desk.lent.Load())
	})
}
