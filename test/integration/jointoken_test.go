package integration

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestJoinToken_IsRevokedAfterJoin(t *testing.T) {
	l, ctx := newEnvironment(t)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte("users: [{name: kubelet-bootstrap, user: {token: abc123.0123456789abcdef}}]"))
	require.NoError(t, errors.Join(err, w.Close()))
	sm := testenv.ScheduledMachine("token-1", "127.0.25.1")
	require.NoError(t, l.Admin.Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: sm.Namespace, Name: sm.Name}, Type: childcluster.SecretType,
		StringData: map[string]string{"value": "write_files:\n- content: " + base64.StdEncoding.EncodeToString(packed.Bytes())},
	}))
	token := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "bootstrap-token-abc123"}}
	require.NoError(t, l.ChildAdmin.Create(ctx, token))
	active(t, l, sm)
	require.Eventually(t, func() bool {
		return apierrors.IsNotFound(l.ChildAdmin.Get(ctx, client.ObjectKeyFromObject(token), token))
	}, waitTimeout, poll)
}
