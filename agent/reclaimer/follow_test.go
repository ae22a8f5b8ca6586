package reclaimer

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestFollow_EscalatesLikeTheService(t *testing.T) {
	nothing := func(*agent) {}
	changes := func(edit func(*node.Node)) func(*agent) { return func(a *agent) { a.change(edit) } }
	takeOver := changes(func(n *node.Node) { n.Annotations[reclaim.AnnotationAgentState] = `{"state":"requested"}` })
	for name, test := range map[string]struct {
		before, afterASecond func(*agent)
		seconds              int
		signals, deletions   int
	}{
		"the controller does not act": {nothing, nothing, 5, 1, 0},
		"an outage begins":            {nothing, func(a *agent) { a.see(node.Away) }, 5, 1, 0},
		"volumes are unmounted":       {func(a *agent) { a.unmounts = func(context.Context) bool { return true } }, nothing, 20, 1, 0},
		"the agent has crashed":       {takeOver, nothing, 5, 1, 0},
		"an agent takes over":         {nothing, takeOver, 1, 0, 0},
		"the Node is deleted":         {nothing, func(a *agent) { a.see(node.Gone) }, 1, 0, 1},
		"the request is cleared":      {nothing, changes(func(n *node.Node) { clear(n.Annotations) }), 1, 0, 0},
		"a suspension begins":         {nothing, changes(suspend), 1, 0, 0},
		"suspended":                   {func(a *agent) { a.edit(suspend) }, nothing, 0, 0, 0},
		"no guard":                    {func(a *agent) { a.guard.returned.Store(true) }, nothing, 0, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			a := &agent{t: t, guard: &fakeGuard{}, fakeNode: linkWith(node.Present, node.Present)}
			<-a.views // the other view is from before the request
			a.edit(func(n *node.Node) {
				n.Labels, n.Annotations = map[string]string{reclaim.LabelAgent: reclaim.LabelAgentEnabled}, byHand.Annotations()
			})
			test.before(a)
			began, stored := time.Now(), a.copy()
			time.AfterFunc(time.Second, func() { test.afterASecond(a) })
			Follow(t.Context(), a.fakeNode, a.guard, stored, func(string) {})
			require.Equal(t, test.seconds, int(time.Since(began).Seconds()), name)
			require.Len(t, a.guard.secondsAfter(began), test.signals, name)
			require.Len(t, a.guard.deleted, test.deletions, name)
		})
	}
}
