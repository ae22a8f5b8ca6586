package interrupt

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRun_FailsSoonAfterASignal(t *testing.T) {
	const signal, soon = time.Minute, time.Minute + 100*time.Millisecond
	for name, test := range map[string]struct {
		takes, ends   time.Duration
		returns, want error
	}{
		"success before the signal": {time.Second, time.Second, nil, nil},
		"failure before the signal": {time.Second, time.Second, io.EOF, io.EOF},
		"success after the signal":  {soon, soon, nil, context.Canceled},
		"failure after the signal":  {soon, soon, io.EOF, io.EOF},
		"the command hangs":         {time.Hour, signal + time.Second/2, nil, context.Canceled},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				time.AfterFunc(signal, cancel)
				began := time.Now()
				err := Run(ctx, func() error {
					<-time.After(test.takes)
					return test.returns
				})
				require.Equal(t, test.want, err)
				require.Equal(t, test.ends, time.Since(began))
				synctest.Sleep(test.takes) // synctest requires the command to end
			})
		})
	}
}
