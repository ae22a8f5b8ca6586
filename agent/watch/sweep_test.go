package watch

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

// pausingClock pauses a sweep at its first read of arguments, until resume is closed. Tree.Hold
// cannot do that here, because synctest.Wait does not return while a read blocks in the kernel.
type pausingClock struct {
	clock.WithTicker
	resume <-chan struct{}
}

func (c pausingClock) NewTimer(d time.Duration) clock.Timer {
	return pausingTimer{c.WithTicker.NewTimer(d), c.resume}
}

type pausingTimer struct {
	clock.Timer
	resume <-chan struct{}
}

func (t pausingTimer) Reset(d time.Duration) bool {
	if d == sweepReadTimeout {
		<-t.resume
	}
	return t.Timer.Reset(d)
}

// The clock does not advance and the feed reports nothing, so only an immediate second sweep can
// find the program.
func TestObserver_RestartsASweepWhenArmedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resume := make(chan struct{})
		w := start(t, func(w *watched, o *Options) { o.Clock = pausingClock{w.clock, resume} })
		w.tree.Add(9, proctest.Process{Comm: "tool"})
		w.tree.Add(10, java)
		synctest.Wait() // the feed is open
		w.Arm(substrings("blender"))
		synctest.Wait()
		w.Arm(commands("java"))
		synctest.Wait()
		assert.Zero(t, w.Counters().Sweeps, "the first sweep is still in progress")

		close(resume)
		synctest.Wait()
		require.Len(t, w.matches, 1, "a new sweep follows the cancelled one")
		require.Equal(t, 10, receive(t, w.Matches()).PID)
	})
}
