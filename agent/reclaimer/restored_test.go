package reclaimer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// After a restore of the child cluster's etcd, the Node has its UID and a lower resourceVersion.
func TestState_IsRenewedAfterARestore(t *testing.T) {
	for name, standing := range map[string]node.Standing{"after an outage": node.Away, "without a noticed outage": node.Present} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := armed(t)
				synctest.Wait()
				last := a.edit(func(*node.Node) { a.fakeNode.version = 5000 })
				a.views <- node.View{Standing: node.Present, Node: last}
				a.views <- node.View{Standing: standing, Node: last}
				a.views <- node.View{Standing: node.Present, Node: a.edit(func(*node.Node) { a.fakeNode.version = 10 })}
				for range reclaim.SlowRenewInterval / time.Second {
					synctest.Sleep(time.Second)
					a.turn()
				}
				synctest.Wait()
				require.Contains(t, a.annotation(reclaim.AnnotationAgentState), time.Now().UTC().Format(time.RFC3339))
			})
		})
	}
}

// The backup is as old as the last watch event, and lacks only the agent's own write.
func TestState_IsWrittenAgainIfARestoreUndoesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := start(t)
		backup := a.edit(func(*node.Node) { a.fakeNode.version = 200 })
		a.see(node.Present)
		synctest.Wait()
		a.views <- node.View{Standing: node.Away, Node: backup}
		a.change(func(n *node.Node) { a.fakeNode.version = 200; clear(n.Annotations) })
		synctest.Sleep(time.Minute)
		require.Contains(t, a.annotation(reclaim.AnnotationAgentState), `"state":"armed"`)
	})
}
