package main

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

func TestAwait_ReportsThatTheProgramHasExited(t *testing.T) {
	program, err := process.Start(proctest.Idle(t, "demo-program"))
	require.NoError(t, err)
	d := &demo{program: program, sm: &v1beta1.ScheduledMachine{}}
	done := func(context.Context) (bool, error) { return true, nil }
	require.NoError(t, d.await(t.Context(), time.Minute, "nothing", done))

	program.End(syscall.SIGTERM)
	require.ErrorContains(t, d.await(t.Context(), time.Minute, "nothing", done), "demo-program has exited")
}
