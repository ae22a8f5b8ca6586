package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The functions of this file are parts of TestCheck_ReportsWhatRuns.

// childLacksItsManifests pastes the suggested commands into a shell whose context is the management
// cluster.
func childLacksItsManifests(t *testing.T, i *installation) {
	shell := gitOps{&i.server, t.TempDir(), filepath.Dir(i.Management.Kubectl()) + ":" + os.Getenv("PATH")}
	require.NoError(t, os.WriteFile(filepath.Join(shell.dir, "child.kubeconfig"), i.Child.Kubeconfig, 0o600))
	shell.sh(t, `kubectl kustomize "$ROOT/deploy/node-agent" >install-child.yaml
		kubectl kustomize "$ROOT/deploy/admission/pod-security" >install-pod-security.yaml`)
	kubectl(t, i.Child, "-n 5spot-system delete daemonset 5spot-reclaim-agent", "delete -k deploy/admission/pod-security")
	i.finds(t, `error children: Pod Security is not enforced.*`) // the agents have reported, so they need no DaemonSet

	out, err := i.run(t, "check", "-n=team-a", "--probe-hosts=false")
	require.Error(t, err)
	commands := regexp.MustCompile(`on the child cluster: (.*)`).FindAllStringSubmatch(out, -1)
	require.Len(t, commands, 1)
	command := commands[0][1]
	require.Contains(t, shell.sh(t, "! "+command+" 2>&1"), "CHILD", "it has to fail as printed")
	shell.sh(t, command+" --kubeconfig child.kubeconfig") // as a script would complete it
}

func secretsAreUnusable(t *testing.T, i *installation) {
	const kubeconfig = testenv.Cluster + "-kubeconfig"
	const keyRef = `-n team-a patch sm %s --type=merge -p {"spec":{"infrastructureSpec":{"spec":{"sshKeyRef":{"name":"%s"}}}}}`
	const keep = ` => keep the Secret.*correct sshKeyRef.* new Secret.*` + newKeyGuide
	kubectl(t, i.Management, "-n team-a create secret generic ssh-auth --type=kubernetes.io/ssh-auth --from-file=ssh-privatekey="+keyFile(t),
		fmt.Sprintf(keyRef, "ws-1", "ssh-auth"), fmt.Sprintf(keyRef, "ws-2", kubeconfig))
	i.finds(t, `error ssh-keys: the Secret ssh-auth has no data under the key "value" \[ws-1\]`+keep,
		`error ssh-keys: the Secret `+kubeconfig+` has no usable key: not an SSH private key.* \[ws-2\]`+keep)
	kubectl(t, i.Management, fmt.Sprintf(keyRef, "ws-1 ws-2", "key"))

	const recreate = "-n team-a create secret generic " + kubeconfig + " --type=%s --from-file=value=%s"
	const reference = `-n team-a patch sm ws-1 ws-2 --type=merge -p {"spec":{"kubeconfigSecretRef":%s}}`
	kubectl(t, i.Management, "-n team-a delete secret "+kubeconfig, fmt.Sprintf(recreate, "Opaque", i.Child.KubeconfigFile()))
	i.finds(t, `error children: the Secret `+kubeconfig+` does not have the type .* => keep the Secret, and name it in spec.kubeconfigSecretRef.*`)
	kubectl(t, i.Management, fmt.Sprintf(reference, `{"name":"`+kubeconfig+`"}`))
	i.finds(t)
	kubectl(t, i.Management, fmt.Sprintf(reference, "null"),
		"-n team-a delete secret "+kubeconfig, fmt.Sprintf(recreate, "cluster.x-k8s.io/secret", i.Child.KubeconfigFile()))
}
