package main

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
	"k8s.io/klog/v2"

	"5spot.finos.org/node-reclaim/internal/help/helptest"
)

func rootCommand() *cobra.Command {
	return (&plugin{out: io.Discard, now: time.Now, connect: connect}).command()
}

func TestPlugin_HasHelpAndVersion(t *testing.T) { helptest.Check(t, rootCommand) }

func TestHelp_ListsKubectlFlagsOnlyOnce(t *testing.T) {
	require.Contains(t, helptest.Output(t, rootCommand(), "--help"), "--tls-server-name")
	for _, command := range rootCommand().Commands() {
		page := helptest.Output(t, rootCommand(), command.Name(), "--help")
		require.NotContains(t, page, "--tls-server-name")
		require.Contains(t, page, "--namespace")
		require.Contains(t, page, "kubectl fivespot --help")
	}
}

// This test changes the global state of klog, so it must not be parallel.
func TestGlobalFlags_ChooseServerAndLogRequests(t *testing.T) {
	t.Cleanup(klog.CaptureState().Restore)
	empty := httptest.NewServer(http.NotFoundHandler())
	defer empty.Close()
	for verbosity, logged := range map[string]bool{"-v=0": false, "-v=2": false, "-v=6": true, "-v6": true, "--v=7": true} {
		var log bytes.Buffer
		root := rootCommand()
		root.SetErr(&log)
		root.SetArgs([]string{"status", "--kubeconfig=/dev/null", "-s", empty.URL, verbosity})
		require.ErrorContains(t, root.ExecuteContext(t.Context()), "could not find the requested resource")
		require.Equal(t, logged, strings.Contains(log.String(), empty.URL+"/api"), "%s: %s", verbosity, &log)
	}
}

func TestPlugin_NamesWrongArguments(t *testing.T) {
	for line, want := range map[string]string{
		"timeline": "the name of one machine", "return": "no machine selected", "lend": "give one name",
		"status ws-1": `unexpected argument "ws-1"`, "check ws-1": `unexpected argument "ws-1"`, "preview idea": `unexpected argument "idea"`,
	} {
		root := rootCommand()
		root.SetArgs(append(strings.Fields(line), "--kubeconfig=/dev/null"))
		require.ErrorContains(t, root.ExecuteContext(t.Context()), want)
	}
}
