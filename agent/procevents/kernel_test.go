package procevents

import (
	"context"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

func TestKernel_ReportsAnExec(t *testing.T) {
	proctest.NeedProcessEvents(t)
	c, err := Dial(t.Context(), ReceiveBuffer)
	require.NoError(t, err)
	defer c.Close()
	cmd := exec.Command("/bin/true")
	require.NoError(t, cmd.Run())
	for next(t, c) != cmd.Process.Pid { // others' come in between
	}
}

func TestNap_EndsAtAnEvent(t *testing.T) {
	proctest.NeedProcessEvents(t)
	c, err := Dial(t.Context(), ReceiveBuffer)
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, exec.Command("/bin/true").Run())
	// The runtime's preemption signal would end the nap, too. The locked thread ends with the test.
	runtime.LockOSThread()
	var preemption unix.Sigset_t
	preemption.Val[0] = 1 << (unix.SIGURG - 1)
	require.NoError(t, unix.PthreadSigmask(unix.SIG_BLOCK, &preemption, nil))
	const long = 5 * time.Minute
	began := time.Now()
	c.wire.Nap(long)
	require.Less(t, time.Since(began), long)
}

func TestCase49_AProgramThatRenamesItself(t *testing.T) {
	proctest.NeedProcessEvents(t)
	cmd := exec.Command("/bin/bash", "-c", "read; printf java >/proc/$$/comm; read")
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	defer func() { _ = stdin.Close(); _ = cmd.Wait() }()
	c, err := Dial(t.Context(), ReceiveBuffer)
	require.NoError(t, err)
	defer c.Close()
	_, err = stdin.Write([]byte("\n"))
	require.NoError(t, err)
	for event := (Event{}); event != (Event{PID: cmd.Process.Pid, Renamed: true}); { // others' come in between
		event, err = c.Next()
		require.NoError(t, err)
	}
}

func TestKernel_AnswersAProbe(t *testing.T) {
	proctest.NeedProcessEvents(t)
	c, err := Dial(t.Context(), ReceiveBuffer)
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.ask())
	for c.awaited {
		_, err := c.receive()
		require.NoError(t, err)
	}
}

func TestClose_EndsAWaitingNext(t *testing.T) {
	proctest.NeedProcessEvents(t)
	c, err := Dial(t.Context(), ReceiveBuffer)
	require.NoError(t, err)
	ended := make(chan error)
	go func() {
		var err error
		for err == nil {
			_, err = c.Next()
		}
		ended <- err
	}()
	require.NoError(t, c.Close())
	select {
	case err := <-ended:
		require.Error(t, err)
	case <-time.After(time.Minute):
		t.Fatal("Next still waits")
	}
}

func TestDial_EndsWithItsContext(t *testing.T) {
	proctest.NeedProcessEvents(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Dial(ctx, ReceiveBuffer)
	require.ErrorIs(t, err, context.Canceled)
}

// In each environment, the error has to name the cause.
func TestDial_WithoutConnector(t *testing.T) {
	if proctest.InSubprocess() {
		_, err := Dial(t.Context(), ReceiveBuffer)
		t.Log("reason:", err)
		return
	}
	proctest.NeedProcessEvents(t)
	for name, tt := range map[string]struct {
		namespaces uintptr
		want       string
	}{
		"Case 23 unshare -n": {syscall.CLONE_NEWNET, "connection refused: in a network namespace of its own"},
		"Case 21 unshare -p": {syscall.CLONE_NEWPID, "no ACK within 1s: in a PID or user namespace of its own"},
		// Some kernels ignore the request, others reject the bind with EPERM.
		"a user namespace of its own": {syscall.CLONE_NEWUSER, "no ACK within 1s: in a PID or user namespace of its own" +
			"|operation not permitted: needs CAP_NET_ADMIN in the initial user namespace"},
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := Dial(t.Context(), ReceiveBuffer) // makes the kernel send events to all sockets
			require.NoError(t, err)
			defer listener.Close()
			require.Regexp(t, tt.want, proctest.RunInNamespaces(t, "TestDial_WithoutConnector", tt.namespaces))
		})
	}
}
