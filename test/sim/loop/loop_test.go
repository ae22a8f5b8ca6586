package loop_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim/loop"
)

func TestLoop_OrdersEventsByTimeAndSubmissionsByKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := loop.New(), time.Now()
		var order []string
		note := func(text string) func() { return func() { order = append(order, text+" "+time.Since(start).String()) } }
		l.After(time.Hour, note("hour"))
		l.After(time.Second, func() {
			note("second")()
			l.After(time.Second, note("two"))
		})
		l.After(time.Second, note("same"))
		l.After(24*time.Hour, note("never"))
		for _, key := range []string{"d", "b", "a", "c"} {
			time.AfterFunc(time.Minute, func() { l.Submit(key, func() { l.After(time.Second, note(key)) }) })
		}
		l.Run(start.Add(2 * time.Hour))
		require.Equal(t, []string{"second 1s", "same 1s", "two 2s", "a 1m1s", "b 1m1s", "c 1m1s", "d 1m1s", "hour 1h0m0s"}, order)
	})
}
