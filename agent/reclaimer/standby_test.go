package reclaimer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/node"
)

func byInstaller(a *agent) { a.installed = true }

func TestStandby_SignalsTheGuardDuringALoan(t *testing.T) {
	ownCleanUp := func(a *agent) { a.guard.ownCleanUp = true }
	for name, test := range map[string]struct {
		before            func(*agent)
		refused, nodeGone []int
	}{
		"lent":                  {func(*agent) {}, []int{5}, []int{5}},
		"own clean-up commands": {ownCleanUp, []int{5}, nil},
		"not lent":              {before: func(a *agent) { a.guard.returned.Store(true) }},
		"suspended":             {before: func(a *agent) { a.change(suspend) }},
		"opted out":             {before: func(a *agent) { a.change(func(n *node.Node) { n.Labels = nil }) }},
		"installed by hand":     {before: func(a *agent) { a.installed = false }},
		"empty lists":           {before: func(a *agent) { a.config <- emptyConfig }},
	} {
		for standing, signals := range map[node.Standing][]int{node.NoCredential: test.refused, node.Gone: test.nodeGone, node.Foreign: nil} {
			synctest.Test(t, func(t *testing.T) {
				a := armed(t, byInstaller)
				synctest.Wait()
				test.before(a)
				a.see(standing)
				require.Empty(t, a.guard.secondsAfter(time.Now()), "there is no match yet")
				require.Equal(t, signals, a.guard.secondsAfter(a.run("java")), "%s, %s", name, standing)
				a.await(Standby)
				require.Empty(t, a.requests())
			})
		}
	}
}

func TestStandby_DoesNotWaitForOwnCleanUpDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t, byInstaller, func(a *agent) { a.guard.ownCleanUp = true })
		a.views <- node.View{Standing: node.Gone, Node: node.Node{Name: "ws-1"}, Stale: true}
		require.Equal(t, []int{5}, a.guard.secondsAfter(a.run("java")))
	})
}

func TestStandby_DoesNotWatchAfterAnOrdinaryReclaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t, byInstaller)
		a.run("java")
		a.await(Requested)
		a.see(node.Gone)
		require.Empty(t, a.guard.secondsAfter(a.run("java")))

		a.change(func(n *node.Node) { n.UID = "uid-2"; clear(n.Annotations) })
		a.see(node.Gone)
		require.Equal(t, []int{5}, a.guard.secondsAfter(a.run("java")), "the next loan")
	})
}

func TestStandby_ForgetsAMatchWithItsLoan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t, byInstaller)
		a.see(node.Gone)
		require.Len(t, a.guard.secondsAfter(a.run("java")), 1)
		a.guard.returned.Store(true)
		a.turn()
		a.change(func(n *node.Node) { n.UID = "uid-2" })
		a.await(Armed)
		require.Empty(t, a.requests())
	})
}

func TestStandby_ToleratesProgramsUntilTheUnlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := besideAnIDE(t)
		byInstaller(a)
		a.see(node.NoCredential)
		synctest.Wait()
		require.Same(t, &toleratesAll, a.changedFrom())
		a.at(desk.Unlocked)
		require.Empty(t, a.changedFrom().Tolerated)
		require.Equal(t, []int{5}, a.guard.secondsAfter(a.run("java")))
	})
}
