package cli

import (
	"context"
	"errors"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// signaled returns a context that has ended with a cause of its own, as after SIGTERM.
func signaled(t *testing.T) context.Context {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("terminated signal received"))
	return ctx
}

func (h *host) runService(ctx context.Context, flags ...string) int {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0)) // the service changes it
	missing := filepath.Join(h.t.TempDir(), "missing")
	h.t.Setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path="+missing)
	h.t.Setenv("NOTIFY_SOCKET", "")
	return Run(ctx, h.env, append([]string{"run", "--poll", "--config", h.config(java), "--kubeconfig", missing}, flags...))
}

func TestService_SucceedsAfterASignal(t *testing.T) {
	h := newHost(t)
	require.Equal(t, ExitOK, h.runService(signaled(t)), &h.err)
	require.Contains(t, h.err.String(), "agent stopped")
}

func TestService_FailsIfItCannotWatch(t *testing.T) {
	h := newHost(t)
	h.env.Proc = filepath.Join(t.TempDir(), "missing")
	require.Equal(t, ExitFailed, h.runService(t.Context()))
	require.Contains(t, h.err.String(), "5spot-reclaim-agent: watching processes: ")
}

// After SIGTERM, sync may have to uninstall the agent. A slow Getenv stands in for that work.
func TestSync_RunsToItsEndAfterASignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		h.env.Getenv = func(string) string {
			<-time.After(time.Minute)
			return ""
		}
		code := Run(signaled(t), h.env, []string{"sync"})
		synctest.Sleep(time.Hour) // lets an abandoned command end
		require.Equal(t, ExitUsage, code, &h.err)
		require.Contains(t, h.err.String(), "NODE_NAME and POD_NAMESPACE must be set")
	})
}

// The API server answers no write, so the log shows whether the service has waited for the last one.
func TestService_WritesItsStopBeforeItExits(t *testing.T) {
	ctx, terminate := context.WithCancel(t.Context())
	defer terminate()
	h := newHost(t)
	kubeconfig := h.serveNode(`"5spot.finos.org/reclaim-agent-state":"{}"`, terminate)
	require.Equal(t, ExitOK, h.runService(ctx, "--log-level=debug", "--node-name=ws-1", "--skip-host-id-check", "--kubeconfig", kubeconfig), &h.err)
	require.Regexp(t, `(?s)state annotation not written[^\n]*deadline.*agent stopped`, h.err.String())
}
