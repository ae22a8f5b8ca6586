package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestManual_CommandsWork(t *testing.T) {
	i := install(t, testenv.Options{})
	shell := gitOps{&i.server, t.TempDir(), filepath.Dir(i.Management.Kubectl()) + ":" + os.Getenv("PATH")}
	require.NoError(t, os.WriteFile(filepath.Join(shell.dir, "child.kubeconfig"), i.Child.Kubeconfig, 0o600))

	// No kubelet runs, so the test reads the credentials that a kubelet would use.
	t.Run("both clusters get the login of a registry, and keep it in an upgrade", func(t *testing.T) {
		shell.sh(t, "PULL_USER=puller PULL_TOKEN='two words'\n"+firstCommands(t, "guides/install.md", "A registry that needs a login"))
		for _, cluster := range []string{
			"manifests=controller workload=deployment/5spot-controller",
			"manifests=node-agent workload=daemonset/5spot-reclaim-agent KUBECONFIG=child.kubeconfig",
		} {
			login := shell.sh(t, cluster+`
				kubectl apply --server-side -k "$ROOT/deploy/$manifests" >&2
				secret=$(kubectl -n 5spot-system get "$workload" -o jsonpath='{.spec.template.spec.imagePullSecrets[0].name}')
				kubectl -n 5spot-system get secret "$secret" -o go-template='{{index .data ".dockerconfigjson" | base64decode}}'`)
			require.Contains(t, login, `"registry.example.org":{"username":"puller","password":"two words"`, cluster)
		}
	})
	t.Run("the listed programs are shown", func(t *testing.T) {
		kubectl(t, i.Management, "create namespace team-a", "create -f deploy/samples/scheduledmachine.yaml")
		require.Contains(t, shell.sh(t, firstCommands(t, "guides/owner.md", "Which programs are listed")), "comm:idea")
	})
}

// firstCommands returns the first block of commands below a heading of the manual.
func firstCommands(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(controlplane.Root(), "docs", page))
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)# " + heading + "\n.*?```sh\n(.*?)```").FindSubmatch(text)
	require.NotNil(t, block, "%s has no commands below %q", page, heading)
	return string(block[1])
}
