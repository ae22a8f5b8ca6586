package main

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

type secretData = map[string][]byte

func contentOf(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return content
}

// withSecret returns a cluster that has only the Secret ws-1-ssh.
func withSecret(data secretData) client.WithWatch {
	existing := secret("ws-1-ssh")
	existing.Data = data
	return newAPI(existing)
}

// waysToGive returns the arguments of lend that give ws-1 a key, by flag and by column.
func waysToGive(t *testing.T, key string) [][]string {
	const lend = "lend --programs=comm:idea --cluster-name=child --k0s-version=1.34.1 "
	return [][]string{
		append(strings.Fields(lend+"ws-1 --address=ws-1.test --ssh-key"), key),
		append(strings.Fields(lend+"--from"), file(t, "name,address,ssh-key\nws-1,ws-1.test,"+key)),
	}
}

func TestLend_AcceptsASecretWithTheSameKey(t *testing.T) {
	key := keyFile(t)
	parsed, err := ssh.ParseRawPrivateKey(contentOf(t, key))
	require.NoError(t, err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(*parsed.(*ed25519.PrivateKey))
	require.NoError(t, err)
	for name, data := range map[string]secretData{
		"the same file":   {"value": contentOf(t, key)},
		"another comment": {"value": contentOf(t, sameKey(t, key))},
		"another format":  {"value": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})},
		"further data":    {"value": contentOf(t, key), "note": []byte("floor 2")},
	} {
		t.Run(name, func(t *testing.T) {
			for _, args := range waysToGive(t, key) {
				api := withSecret(data)
				before := secrets(t, api)
				_, err := run(t, api, args...)
				require.NoError(t, err)
				require.Contains(t, string(stored(t, api, "ws-1").Spec.InfrastructureSpec.Spec.Raw), `"ws-1-ssh"`)
				require.Equal(t, before, secrets(t, api))
			}
		})
	}
}

// No ScheduledMachine uses the Secret in this test. A RemoteMachine or a pool could still need it.
func TestLend_NeverAdvisesDeletingASecret(t *testing.T) {
	key, other := keyFile(t), secretData{"value": contentOf(t, keyFile(t))}
	unreadable := interceptor.NewClient(withSecret(other), interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
			return apierrors.NewForbidden(corev1.Resource("secrets"), key.Name, errors.New("no role"))
		},
	})
	const useIt, unusable = "replace ssh-key with ssh-secret ws-1-ssh", `has no usable private key under "value"`
	for name, tt := range map[string]struct {
		api        client.Client
		want, omit string
	}{
		"a different key":          {withSecret(other), "holds a different SSH key.*" + useIt, unusable},
		"no data":                  {withSecret(nil), unusable, "different|" + useIt},
		"other text":               {withSecret(secretData{"value": []byte("text")}), unusable, "different|" + useIt},
		"the key in another field": {withSecret(secretData{"ssh-privatekey": contentOf(t, key)}), unusable, "different|" + useIt},
		"no permission to read":    {unreadable, "already exists.*" + useIt, "different|" + unusable},
	} {
		t.Run(name, func(t *testing.T) {
			before := secrets(t, tt.api)
			for _, args := range waysToGive(t, key) {
				_, err := run(t, tt.api, args...)
				require.ErrorContains(t, err, "other machines may need it")
				require.Regexp(t, tt.want, err.Error())
				require.Regexp(t, "another Secret.*ssh-secret.*"+newKeyGuide, err.Error())
				require.NotRegexp(t, "(?i)\\bdelet|"+tt.omit, err.Error())
			}
			var machines v1beta1.ScheduledMachineList
			require.NoError(t, tt.api.List(t.Context(), &machines))
			require.Empty(t, machines.Items)
			require.Equal(t, before, secrets(t, tt.api))
		})
	}
}

func TestLend_ReportsWhyASecretCannotBeCreated(t *testing.T) {
	overQuota := apierrors.NewForbidden(corev1.Resource("secrets"), "ws-1-ssh", errors.New("exceeded quota"))
	api := interceptor.NewClient(newAPI(), interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
			if object.GetObjectKind().GroupVersionKind().Kind == "Secret" {
				return overQuota
			}
			return c.Create(ctx, object, options...)
		},
	})
	_, err := run(t, api, waysToGive(t, keyFile(t))[0]...)
	require.ErrorIs(t, err, overQuota)
	require.NotContains(t, err.Error(), "already exists")
}
