package check

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestSSHKeyInUse_RequiresAPrivateKeyWithoutPassphrase(t *testing.T) {
	_, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	plain, err := ssh.MarshalPrivateKey(key, "")
	require.NoError(t, err)
	encrypted, err := ssh.MarshalPrivateKeyWithPassphrase(key, "", []byte("passphrase"))
	require.NoError(t, err)
	public, err := ssh.NewPublicKey(key.Public())
	require.NoError(t, err)

	sm := fromYAML[machine](t, "metadata: {name: ws-1}, spec: {"+remoteMachine("address: ws-1.test, sshKeyRef: {name: new}")+"}")
	remote := fromYAML[unstructured.Unstructured](t, `apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine,
		metadata: {name: ws-1}, spec: {address: ws-1.test, sshKeyRef: {name: old}}`)
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{remote.GroupVersionKind().GroupVersion()})
	mapper.Add(remote.GroupVersionKind(), meta.RESTScopeNamespace)

	const unusable = "error the RemoteMachine uses the Secret old, which has no usable private key"
	for name, tt := range map[string]struct {
		value []byte
		want  string
	}{
		"a private key":           {pem.EncodeToMemory(plain), "ok the RemoteMachine still uses the Secret old"},
		"a key with a passphrase": {pem.EncodeToMemory(encrypted), unusable},
		"a public key":            {ssh.MarshalAuthorizedKey(public), unusable},
	} {
		t.Run(name, func(t *testing.T) {
			secret := &corev1.Secret{Name: "old", Data: map[string][]byte{"value": tt.value}}
			c := &Checker{Client: fake.NewClientBuilder().WithRESTMapper(mapper).WithObjects(remote.DeepCopy(), secret).Build()}
			require.Contains(t, fmt.Sprint(c.sshKeyInUse(t.Context(), &sm)), tt.want)
		})
	}
}
