package main

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

const (
	rotationGuide = "docs/start/workstation.md#rotate-an-ssh-key"
	newKeyGuide   = "docs/start/workstation.md#give-one-host-a-new-key"
)

// remoteMachineKeepsItsSecret is a part of TestCheck_ReportsWhatRuns. The spec names the Secret "key".
func remoteMachineKeepsItsSecret(t *testing.T, i *installation) {
	remote := func(name, secret string) string {
		return "apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, metadata: {namespace: team-a, name: " + name + "}, " +
			"spec: {address: ws-1.test, sshKeyRef: {name: " + secret + "}}"
	}
	kubeconfig, err := i.Management.KubeconfigOf("keys")
	require.NoError(t, err)
	limited := &server{owner: file(t, string(kubeconfig))}
	kubectl(t, i.Management, "create clusterrole keys --verb=get,list --resource=secrets,scheduledmachines", "create clusterrolebinding keys --clusterrole=keys --user=keys")
	prints := func(s *server, want ...string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) { // the role takes effect with a delay
			out, _ := s.run(t, "check", "-n=team-a", "--probe-hosts=false", "-o=wide")
			var lines []string
			for line := range strings.Lines(out) {
				if strings.Contains(line, " ssh-keys ") {
					lines = append(lines, oneLine(line))
				}
			}
			require.Equal(c, want, lines)
		}, time.Minute, 200*time.Millisecond)
	}
	const healthy = "ok ssh-keys the Secret has a private key (ws-1, ws-2)"

	put(t, i.Admin, remote("ws-1", "key"))
	prints(&i.server, healthy)

	put(t, i.Admin, remote("ws-1", "old"))
	i.finds(t, `error ssh-keys: the RemoteMachine uses the Secret old, which does not exist, .* \[ws-1\] => .*`+rotationGuide)
	prints(limited, healthy)
	kubectl(t, i.Management, `patch clusterrole keys --type=json -p [{"op":"replace","path":"/rules","value":[{"apiGroups":["*"],"resources":["scheduledmachines","remotemachines"],"verbs":["get","list"]}]}]`)
	prints(limited, "warning ssh-keys not checked: no permission to read Secrets (ws-1, ws-2)")

	kubectl(t, i.Management, "-n team-a create secret generic old --from-literal=value=text")
	i.finds(t, `error ssh-keys: the RemoteMachine uses the Secret old, which has no usable private key.* \[ws-1\] => .*`+rotationGuide)

	kubectl(t, i.Management, "-n team-a delete secret old", "-n team-a create secret generic old --from-file=value="+keyFile(t))
	prints(&i.server, healthy, "ok ssh-keys the RemoteMachine still uses the Secret old, which has a private key (ws-1)")
	remove(t, i.Admin, remote("ws-1", "old"))

	// The RemoteMachine of a Machine that the Rust version has created has another name.
	put(t, i.Admin, remote("ws-2-infra", "gone"))
	const reference = `-n team-a patch sm ws-2 --subresource=status --type=merge -p {"status":{"infrastructureRef":%s}}`
	kubectl(t, i.Management, fmt.Sprintf(reference, `{"kind":"RemoteMachine","name":"ws-2-infra"}`))
	i.finds(t, `error ssh-keys: the RemoteMachine uses the Secret gone, .* \[ws-2\] => .*`)
	kubectl(t, i.Management, fmt.Sprintf(reference, "null"))
}

// keyWarnings runs lend, which has to succeed, and returns its warnings about SSH keys.
func keyWarnings(t *testing.T, api client.Client, args ...string) (warnings []string) {
	t.Helper()
	var stdout, stderr strings.Builder
	command := (&plugin{out: &stdout, now: time.Now, connect: func(clientcmd.ClientConfig) (client.Client, error) { return api, nil }}).command()
	command.SetErr(&stderr)
	command.SetArgs(append([]string{"--kubeconfig=/dev/null", "-n=team-a", "lend", "--programs=comm:idea", "--cluster-name=child", "--k0s-version=1.34.1"}, args...))
	require.NoError(t, command.ExecuteContext(t.Context()))
	require.NotContains(t, stdout.String(), rotationGuide)
	for line := range strings.Lines(stderr.String()) {
		if strings.Contains(line, rotationGuide) {
			warnings = append(warnings, line)
		}
	}
	return warnings
}

func secrets(t *testing.T, api client.Client) []corev1.Secret {
	t.Helper()
	var list corev1.SecretList
	require.NoError(t, api.List(t.Context(), &list))
	return list.Items
}

func secret(name string) *corev1.Secret {
	return &corev1.Secret{Namespace: "team-a", Name: name}
}

// sameKey returns a file with the same key, but with another comment and with Windows line ends.
func sameKey(t *testing.T, path string) string {
	t.Helper()
	key, err := ssh.ParseRawPrivateKey(contentOf(t, path))
	require.NoError(t, err)
	block, err := ssh.MarshalPrivateKey(key, "another comment")
	require.NoError(t, err)
	return file(t, strings.ReplaceAll(string(pem.EncodeToMemory(block)), "\n", "\r\n"))
}

func TestLend_WarnsOfAKeyThatItDoesNotStore(t *testing.T) {
	api, old, next := newAPI(), keyFile(t), keyFile(t)
	lend := func(api client.Client, flags ...string) string {
		return strings.Join(keyWarnings(t, api, append(flags, "ws-1", "--address=ws-1.test")...), "")
	}
	require.Empty(t, lend(api, "--ssh-key", old))
	before := secrets(t, api)
	require.Empty(t, lend(api, "--ssh-key", old))
	require.Empty(t, lend(api, "--ssh-key", sameKey(t, old)))
	require.Empty(t, lend(api, "--ssh-secret=ws-1-ssh"))
	for _, flag := range []string{"--dry-run=none", "--dry-run=server", "--for=1h", "-o=json"} {
		require.Regexp(t, "^Warning: .*the Secret ws-1-ssh holds a different key", lend(api, "--ssh-key", next, flag), flag)
	}
	require.Equal(t, before, secrets(t, api))

	require.Empty(t, lend(interceptor.NewClient(api, interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
			return apierrors.NewForbidden(corev1.Resource("secrets"), key.Name, errors.New("no role"))
		},
	}), "--ssh-key", next))

	require.NoError(t, api.Delete(t.Context(), secret("ws-1-ssh")))
	require.Contains(t, lend(api, "--ssh-key", old), "the Secret ws-1-ssh does not exist")
	require.Empty(t, secrets(t, api))
}

func TestLend_WarnsOnceOfTheKeysOfAnInventory(t *testing.T) {
	api, old, next := newAPI(), keyFile(t), keyFile(t)
	inventory := func(keys ...string) string {
		rows := "name,address,ssh-key\n"
		for n, key := range keys {
			rows += fmt.Sprintf("ws-%d,ws-%[1]d.test,%s\n", n+1, key)
		}
		return "--from=" + file(t, rows)
	}
	require.Empty(t, keyWarnings(t, api, inventory(old, old, old)))
	for _, name := range []string{"ws-4", "ws-5"} {
		require.Empty(t, keyWarnings(t, api, name, "--address="+name+".test", "--ssh-secret=ws-1-ssh"))
	}
	require.Empty(t, keyWarnings(t, api, inventory(old, old, old, old, old)), "ws-4 and ws-5 have no Secret of their own")

	require.NoError(t, api.Delete(t.Context(), secret("ws-3-ssh")))
	warnings := keyWarnings(t, api, inventory(old, next, next, next, next, next))
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0], "the Secrets ws-1-ssh, ws-2-ssh hold different keys, and the Secret ws-3-ssh does not exist")
	require.NoError(t, api.Get(t.Context(), client.ObjectKeyFromObject(secret("ws-6-ssh")), secret("")), "a new machine gets its key")
}
