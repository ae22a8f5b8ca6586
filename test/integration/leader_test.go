package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// keepRunning restarts a controller that has lost its Lease, like a kubelet: a leader exits if its
// API server pauses for seconds. stop sends the signal, and returns the last process.
func keepRunning(t *testing.T, signal syscall.Signal, start func() (*process.Process, error)) (stop func() *process.Process) {
	t.Helper()
	var running process.Cleanup
	var p *process.Process
	running.Run(func(ctx context.Context) (err error) {
		for range 3 {
			if p, err = start(); err != nil {
				return err
			}
			logOnFailure(t, p)
			select {
			case <-ctx.Done():
				p.End(signal)
				return nil
			case <-p.Ended():
			}
			if !strings.Contains(p.Log(), "leader election lost") {
				return fmt.Errorf("the controller has ended: %w", p.ExitError())
			}
			t.Log("the controller has lost its Lease")
		}
		return errors.New("the controller keeps losing its Lease")
	})
	stop = func() *process.Process { require.NoError(t, running.Stop()); return p }
	t.Cleanup(func() { stop() })
	return stop
}

// startReplica starts a controller with leader election, and waits until it has the metrics.
func startReplica(t *testing.T, signal syscall.Signal, metrics ...string) (stop func() *process.Process) {
	t.Helper()
	address, health := process.FreeAddress(), process.FreeAddress()
	stop = keepRunning(t, signal, func() (*process.Process, error) {
		return launch(account, "--leader-elect", "--metrics-address="+address, "--health-address="+health)
	})
	for _, path := range []string{"/readyz", "/healthz"} {
		require.Eventually(t, func() bool { return process.Get("http://"+health+path) != "" }, waitTimeout, poll, path)
	}
	for _, line := range metrics {
		require.Eventually(t, func() bool { return strings.Contains(process.Get("http://"+address+"/metrics"), "\n"+line+"\n") }, waitTimeout, poll, line)
	}
	return stop
}

func TestStandby_RemovesMachineWhileLeaderIsDead(t *testing.T) {
	requireShared(t)
	l := shared
	killLeader := startReplica(t, syscall.SIGKILL, "fivespot_leader 1")
	sm := testenv.ScheduledMachine("leader-1", "127.0.6.1", "java")
	active(t, l, sm)
	lease := &coordinationv1.Lease{Namespace: controllerNamespace, Name: "5spot-controller"}

	// The Lease is extended before the standby starts. Otherwise it could expire on a slow machine.
	killLeader()
	require.NoError(t, l.Admin.Patch(t.Context(), lease, mergePatch(`{"spec":{"holderIdentity":"dead","leaseDurationSeconds":3600}}`)))
	stopStandby := startReplica(t, syscall.SIGTERM, `fivespot_child_clusters{state="connected"} 1`, "fivespot_leader 0")
	require.NoError(t, annotate(t, l, sm.Name, sm.Name, request...))
	require.Eventually(t, func() bool { return childNode(t, l, sm.Name).UID == "" }, waitTimeout, poll, "the standby must not wait for the Lease")

	require.NoError(t, l.Admin.Patch(t.Context(), lease, mergePatch(`{"spec":{"leaseDurationSeconds":1}}`)))
	awaitRemoved(t, l, sm)
	remove(t, l, sm) // requires a leader

	require.NoError(t, stopStandby().ExitError())
	require.NoError(t, l.Admin.Get(t.Context(), client.ObjectKeyFromObject(lease), lease))
	require.Empty(t, *lease.Spec.HolderIdentity, "the next leader would have to wait until the Lease expires")
}
