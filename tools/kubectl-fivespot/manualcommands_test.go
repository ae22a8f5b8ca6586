package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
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
	t.Run("a rotated and a restored Secret have the new key and their label", func(t *testing.T) {
		const page, heading = "start/workstation.md", "Rotate an SSH key"
		const show = `kubectl -n team-b get secret ws-1-ssh -o go-template='{{.data.value | base64decode}} {{.metadata.labels}}'`
		shell.sh(t, `mkdir .ssh && printf new | tee .ssh/ws-1-new >KEY_FILE
			kubectl create namespace team-b
			kubectl -n team-b create secret generic ws-1-ssh --from-literal=value=old --dry-run=client -o yaml |
				kubectl label --local -f - clusterctl.cluster.x-k8s.io/move= -o yaml | kubectl apply -f -`)
		for _, text := range []string{"patch secret", "label secret ws-1-ssh "} {
			shell.sh(t, strings.ReplaceAll(commandsWith(t, page, heading, text), "team-a", "team-b"))
			require.Equal(t, "new map[clusterctl.cluster.x-k8s.io/move:]", shell.sh(t, show), text)
			kubectl(t, i.Management, "-n team-b delete secret ws-1-ssh")
		}
	})
	t.Run("one host gets a new key, whether or not its machine exists", func(t *testing.T) {
		commands := func(text string) string {
			return strings.ReplaceAll(commandsWith(t, "start/workstation.md", "Give one host a new key", text), "team-a", "team-c")
		}
		lend := func(args string) {
			_, err := i.run(t, strings.Fields(args)...)
			require.NoError(t, err)
		}
		const show = `kubectl -n team-c get sm -o jsonpath='{.items[*].spec.infrastructureSpec.spec.sshKeyRef.name}'`
		shell.sh(t, "mkdir -p .ssh && printf new >.ssh/ws-1-new\nkubectl create namespace team-c\n"+commands("create secret"))
		lend("lend ws-1 -n team-c --address ws-1.example.org --cluster-name child --k0s-version 1.34.1 --programs comm:idea --ssh-key " + keyFile(t))
		lend("lend ws-2 -n team-c --address ws-2.example.org --like ws-1")

		shell.sh(t, commands("patch sm"))
		require.Equal(t, "ws-1-ssh-2 ws-1-ssh", shell.sh(t, show))
		kubectl(t, i.Management, "-n team-c delete sm ws-1")
		lend(strings.TrimPrefix(commands("fivespot lend"), "kubectl fivespot"))
		require.Equal(t, "ws-1-ssh-2 ws-1-ssh", shell.sh(t, show))
	})
	t.Run("removing a child cluster keeps the machines of another", func(t *testing.T) {
		kubectl(t, i.Management, "create namespace team-d")
		for _, cluster := range []string{"team-d-child", "other"} {
			require.NoError(t, stubk0smotron.CreateCluster(t.Context(), i.Admin, client.ObjectKey{Namespace: "team-d", Name: cluster}, i.Child.Kubeconfig))
			sm := testenv.ScheduledMachine("of-"+cluster, cluster+".test", "idea")
			sm.Namespace, sm.Spec.ClusterName = "team-d", cluster
			require.NoError(t, i.Admin.Create(t.Context(), sm))
		}
		shell.sh(t, strings.ReplaceAll(firstCommands(t, "guides/install.md", "Remove a child cluster"), "team-a", "team-d"))
		require.Equal(t, "of-other other", shell.sh(t, `kubectl -n team-d get sm,clusters.cluster.x-k8s.io -o jsonpath='{.items[*].metadata.name}'`))
	})
	t.Run("a child's manifests are removed from the management cluster", func(t *testing.T) {
		const page, heading = "on-call.md", "A child's manifests in the management cluster"
		const show = `kubectl get -A deployments,daemonsets,serviceaccounts,roles,clusterroles,validatingadmissionpolicybindings -o name | grep 5spot
			kubectl get namespace 5spot-system -o jsonpath='{.metadata.labels}{.metadata.deletionTimestamp}'`
		before := shell.sh(t, `build() { for directory; do kubectl kustomize "$ROOT/deploy/$directory"; echo ---; done; }
			build controller admission/management >install-management.yaml
			build node-agent admission/child >install-child.yaml
			build admission/pod-security >install-pod-security.yaml
			`+show)
		undo := commandsWith(t, page, heading, "install-pod-security") + commandsWith(t, page, heading, "install-child")
		// This control plane never finishes deleting a namespace, so kubectl would wait forever.
		undo = `kubectl() { timeout 2m kubectl "$@"; }; ` + strings.ReplaceAll(undo, "MANAGEMENT", `"$(kubectl config current-context)"`)
		for _, mistake := range []string{
			"kubectl apply --server-side -f install-pod-security.yaml",
			"kubectl apply --server-side -f install-child.yaml",
			"kubectl apply --server-side -f install-child.yaml -f install-pod-security.yaml",
			"kubectl apply --server-side -f install-child.yaml && kubectl -n 5spot-system delete daemonset 5spot-reclaim-agent",
		} {
			require.NotEqual(t, before, shell.sh(t, "("+mistake+") >&2\n"+show), mistake)
			for _, run := range []string{"first", "second"} {
				shell.sh(t, undo)
				require.Equal(t, before, shell.sh(t, show), "the %s undo of: %s", run, mistake)
			}
		}
	})
}

// firstCommands returns the first block of commands below a heading of the manual.
func firstCommands(t *testing.T, page, heading string) string {
	t.Helper()
	return commandsWith(t, page, heading, "")
}

// commandsWith returns the first block of commands below a heading that contains a text.
func commandsWith(t *testing.T, page, heading, text string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(controlplane.Root(), "docs", page))
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(content), "# "+heading+"\n")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	require.FailNow(t, "no commands", "%s has none with %q below %q", page, text, heading)
	return ""
}
