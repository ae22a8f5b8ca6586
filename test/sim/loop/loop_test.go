package loop_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim/loop"
)

func TestLoop_RunsEventsInOrderOfTime(t *testing.T) {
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
		l.Run(start.Add(2 * time.Hour))
		require.Equal(t, []string{"second 1s", "same 1s", "two 2s", "hour 1h0m0s"}, order)
	})
}

func TestLoop_OrdersConcurrentSubmissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := loop.New()
		var order []string
		for _, key := range strings.Split("d b a c", " ") {
			go func() {
				time.Sleep(time.Minute) //nolint:forbidigo // virtual time
				l.Submit(key, func() { order = append(order, key) })
			}()
		}
		l.Run(time.Now().Add(time.Hour))
		require.Equal(t, []string{"a", "b", "c", "d"}, order)
	})
}

func TestLoop_ServesASubmissionBeforeALaterEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := loop.New(), time.Now()
		var answered time.Duration
		go func() {
			answer := make(chan struct{})
			time.Sleep(time.Second) //nolint:forbidigo // virtual time
			l.Submit("call", func() { l.After(time.Millisecond, func() { close(answer) }) })
			<-answer
			answered = time.Since(start)
		}()
		l.After(time.Hour, func() {})
		l.Run(start.Add(2 * time.Hour))
		require.Equal(t, time.Second+time.Millisecond, answered)
	})
}
