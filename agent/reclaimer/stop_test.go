package reclaimer

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestStop_WritesStandbyOnTheNode(t *testing.T) {
	a := armed(t)
	a.stop()
	require.JSONEq(t, fmt.Sprintf(`{"state":"standby","mode":"none (stopped)","configHash":%q,"version":"v1"}`, javaConfig.Config.Hash()),
		a.annotation(reclaim.AnnotationAgentState))
}

// A write of the state was in progress, and its result is not known.
func TestStop_WritesStandbyAfterConflict(t *testing.T) {
	a := armed(t)
	a.edit(func(*node.Node) {})
	a.stop()
	require.Contains(t, a.annotation(reclaim.AnnotationAgentState), `"state":"standby"`)
}

// The controller removes the agent's annotations when it opts a Node out. The agent must not write
// them again.
func TestStop_DoesNotWriteIfOptedOutOrGone(t *testing.T) {
	for name, before := range map[string]func(*agent){
		"opted out": func(a *agent) {
			a.edit(func(n *node.Node) { n.Labels, n.Annotations = map[string]string{}, map[string]string{} })
			a.see(node.Present)
			a.await(Standby)
		},
		"gone": func(a *agent) { a.see(node.Gone); a.await(Standby) },
	} {
		t.Run(name, func(t *testing.T) {
			a := armed(t, func(a *agent) { a.installed = true })
			before(a)
			a.turn()
			patches := len(a.patches)
			a.stop()
			require.Len(t, a.patches, patches)
		})
	}
}

// The API server can store a write whose answer the agent never gets, even after the agent has stopped.
func TestStop_WritesStandbyIfFirstWriteIsUnanswered(t *testing.T) {
	for name, storedFirst := range map[string]bool{"stored before the stop": true, "arrives after the stop": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := start(t)
				read, _ := a.Get(t.Context())
				a.failWith(func() error { return context.Canceled })
				a.see(node.Present)
				synctest.Wait()
				a.failWith(nil)
				if !storedFirst {
					a.stop()
				}
				_, err := a.Annotate(t.Context(), read, map[string]string{reclaim.AnnotationAgentState: `{"state":"armed"}`})
				require.Equal(t, storedFirst, err == nil)
				a.stop()
				require.Contains(t, a.annotation(reclaim.AnnotationAgentState), `"state":"standby"`)
			})
		})
	}
}

func TestStop_DoesNotWriteAfterUnseenOptOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		a.edit(func(n *node.Node) { n.Labels, n.Annotations = map[string]string{}, map[string]string{} })
		a.stop()
		require.Empty(t, a.annotation(reclaim.AnnotationAgentState))
	})
}
