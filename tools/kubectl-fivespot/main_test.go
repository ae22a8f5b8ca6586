package main

import (
	"os"
	"os/exec"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// runMainVariable is set in a test process that leaves the set-up of the loggers to main.
const runMainVariable = "FIVESPOT_TEST_RUN_MAIN"

// controller-runtime prints a stack trace if it has no logger and is used 30 seconds after the
// process has started. The logger can be set only once, so the test runs in a new process.
func TestPlugin_PrintsNoStackTraceInASlowCommand(t *testing.T) {
	if os.Getenv(runMainVariable) != "" {
		connectAnHourAfterMain(t)
		return
	}
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), self, "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), runMainVariable+"=1")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Contains(t, string(out), "--- PASS: "+t.Name())
	require.NotContains(t, string(out), "goroutine")
}

// connectAnHourAfterMain runs main, and then creates a client in virtual time. It sends no request.
func connectAnHourAfterMain(t *testing.T) {
	os.Args = []string{"kubectl-fivespot", "version"}
	main()
	later := time.Now().Add(time.Hour)
	synctest.Test(t, func(t *testing.T) {
		synctest.Sleep(time.Until(later)) // virtual time begins in the year 2000
		server := &clientcmd.ConfigOverrides{ClusterInfo: clientcmdapi.Cluster{Server: "http://management.test"}}
		_, err := connect(clientcmd.NewDefaultClientConfig(clientcmdapi.Config{}, server))
		require.NoError(t, err)
	})
}
