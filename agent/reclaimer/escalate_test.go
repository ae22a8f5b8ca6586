package reclaimer

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/guard"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// fakeGuard records the times of the signals, and fails them with err.
type fakeGuard struct {
	mu      sync.Mutex
	signals []time.Time
	deleted []string
	err     error
	veto    atomic.Bool
	// returned ends the loan. ownCleanUp is a host with clean-up commands of the user.
	returned   atomic.Bool
	ownCleanUp bool
}

func (g *fakeGuard) Lent() bool              { return !g.returned.Load() }
func (g *fakeGuard) TakesDeletions() bool    { return !g.ownCleanUp }
func (g *fakeGuard) Vetoed() bool            { return g.veto.Load() }
func (g *fakeGuard) SetVeto(veto bool) error { g.veto.Store(veto); return nil }

func (g *fakeGuard) Signal(context.Context, string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.signals = append(g.signals, time.Now())
	return g.err
}

func (g *fakeGuard) NodeDeleted(uid string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.ownCleanUp {
		return guard.ErrNoGuard
	}
	g.deleted = append(g.deleted, uid)
	return g.err
}

// secondsAfter lets an hour pass, and returns how long after start each signal came.
func (g *fakeGuard) secondsAfter(start time.Time) (seconds []int) {
	synctest.Sleep(time.Hour)
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, at := range g.signals {
		seconds = append(seconds, int(at.Sub(start).Seconds()))
	}
	return seconds
}

func (a *agent) change(edit func(*node.Node)) {
	a.edit(edit)
	a.see(node.Present)
}

func (a *agent) loseAPIServer() {
	a.failWith(func() error { return errors.New("timeout") })
	a.unmounts = func(ctx context.Context) bool { <-ctx.Done(); return false }
	a.see(node.Away)
}

func suspend(n *node.Node) { n.Annotations[reclaim.AnnotationSuspended] = "true" }

func TestEscalation_FollowsTheRequest(t *testing.T) {
	nothing := func(*agent) {}
	for name, test := range map[string]struct {
		before, afterFourSeconds func(*agent)
		signals                  []int
	}{
		"the controller does not act": {nothing, nothing, []int{5}},
		"the API server is silent":    {(*agent).loseAPIServer, nothing, []int{6}},
		"the credential has expired":  {(*agent).loseAPIServer, func(a *agent) { a.see(node.NoCredential) }, []int{6}},
		"the Node is deleted":         {nothing, func(a *agent) { a.see(node.Gone) }, nil},
		"the request is cleared":      {nothing, func(a *agent) { a.change(func(n *node.Node) { clear(n.Annotations) }) }, nil},
		"volumes are unmounted":       {func(a *agent) { a.unmounts = func(context.Context) bool { return true } }, nothing, []int{20}},
		"suspended before an outage":  {func(a *agent) { a.change(suspend); a.loseAPIServer() }, nothing, nil},
		"no killIfCommands":           {func(a *agent) { a.change(func(n *node.Node) { n.Labels = nil }) }, nothing, nil},
		"the suspension ends": {func(a *agent) { a.change(suspend) }, func(a *agent) {
			a.change(func(n *node.Node) { delete(n.Annotations, reclaim.AnnotationSuspended) })
		}, []int{9}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := armed(t)
				test.before(a)
				matched := a.run("java")
				synctest.Sleep(4 * time.Second)
				test.afterFourSeconds(a)
				require.Equal(t, test.signals, a.guard.secondsAfter(matched))
			})
		})
	}
}

func TestDeletion_IsReportedOnlyAfterARequest(t *testing.T) {
	for name, test := range map[string]struct {
		before  func(*agent)
		deleted []string
	}{
		"no request":                   {func(*agent) {}, nil},
		"stored":                       {func(a *agent) { a.run("java"); a.await(Requested) }, []string{"uid-1"}},
		"the answer is outstanding":    {func(a *agent) { a.loseAPIServer(); a.run("java") }, []string{"uid-1"}},
		"by hand, in the deleted Node": {func(a *agent) { a.edit(func(n *node.Node) { n.Annotations = byHand.Annotations() }) }, []string{"uid-1"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := armed(t)
			test.before(a)
			a.see(node.Gone)
			synctest.Wait()
			require.Equal(t, test.deleted, a.guard.deleted, name)
		})
	}
}

func TestDeletion_IsReportedAfterABrokenWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		last := node.Node{Name: "ws-1", UID: "uid-1", ResourceVersion: "100"}
		a.run("java")
		a.await(Requested)
		a.views <- node.View{Standing: node.Gone, Node: node.Node{Name: last.Name}, Deleted: last}
		synctest.Wait()
		require.Equal(t, []string{"uid-1"}, a.guard.deleted)
	})
}

func TestEscalation_NeedsARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		a.see(node.Away)
		require.Empty(t, a.guard.secondsAfter(time.Now()))
		a.change(func(n *node.Node) { n.Annotations = byHand.Annotations() })
		require.Equal(t, []int{5}, a.guard.secondsAfter(time.Now()), "the command reclaim has stored one")
	})
}

func TestEscalation_FollowsASecondRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		a.change(func(n *node.Node) { n.Annotations = byHand.Annotations() })
		synctest.Sleep(time.Second)
		a.change(func(n *node.Node) { clear(n.Annotations) })
		a.await(Armed)
		require.Equal(t, []int{5}, a.guard.secondsAfter(a.run("java")))
	})
}

// A veto that stayed would keep a restarted agent from signalling the guard during an outage.
func TestVeto_FollowsTheSuspension(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		a.change(suspend)
		synctest.Wait()
		require.True(t, a.guard.Vetoed())
		a.change(func(n *node.Node) { delete(n.Annotations, reclaim.AnnotationSuspended) })
		synctest.Wait()
		require.False(t, a.guard.Vetoed())
	})
}

func TestEscalation_AfterAStartDuringAnOutage(t *testing.T) {
	for name, test := range map[string]struct {
		installed, veto bool
		signals         []int
	}{
		"installed":         {true, false, []int{5}},
		"suspended earlier": {true, true, nil},
		"installed by hand": {false, false, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := start(t, func(a *agent) { a.installed = test.installed; a.guard.veto.Store(test.veto) })
			a.views <- node.View{Standing: node.Away}
			require.Equal(t, test.signals, a.guard.secondsAfter(a.run("java")), name)
		})
	}
}

func TestEscalation_WithoutAGuardStillStoresTheRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t, func(a *agent) { a.guard.err = guard.ErrNoGuard })
		a.loseAPIServer()
		require.Len(t, a.guard.secondsAfter(a.run("java")), 1, "a later guard would belong to the next join")
		require.Contains(t, a.logged(), guard.ErrNoGuard.Error())
		a.failWith(nil)
		a.see(node.Present)
		a.await(Requested)
	})
}

func TestByHand_SignalsTheGuardIfNothingIsStored(t *testing.T) {
	for name, test := range map[string]struct {
		standing node.Standing
		repair   time.Duration
		veto     bool
		err      error
		signals  []int
	}{
		"short outage": {node.Away, 4 * time.Second, false, nil, nil},
		"stored late":  {node.Away, 15 * time.Second, false, nil, []int{5}},
		"never stored": {node.Away, time.Minute, false, ErrLeftToGuard, []int{5}},
		"rejected":     {node.NoCredential, time.Minute, false, ErrLeftToGuard, []int{0}},
		"suspended":    {node.Away, time.Minute, true, nil, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, link, g := time.Now(), linkWith(test.standing), &fakeGuard{}
			g.veto.Store(test.veto)
			time.AfterFunc(test.repair, func() { link.views <- node.View{Standing: node.Present, Node: link.copy()} })
			_, err := ByHand(t.Context(), link, g, byHand, func(string) {})
			require.ErrorIs(t, err, test.err, name)
			require.Equal(t, test.signals, g.secondsAfter(began), name)
			require.Equal(t, test.err == nil, len(link.requests()) == 1, name)
		})
	}
}
