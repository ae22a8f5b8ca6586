package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"
)

func TestLink_KeepsItsClientUntilTheKubeconfigIsReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kubelet.conf")
	l := NewLink(Options{Kubeconfigs: []string{path}, NodeName: "ws-1", Clock: clock.RealClock{}})
	defer l.drop()
	connectWith := func(token string) *Client {
		require.NoError(t, os.WriteFile(path, []byte(kubeconfig("https://127.0.0.1:1", "", "token: "+token)), 0o600))
		client, err := l.connect()
		require.NoError(t, err)
		return client
	}
	first := connectWith("first")
	require.Same(t, first, connectWith("first"))
	require.NotSame(t, first, connectWith("second"))
	require.False(t, l.outdated())
}
