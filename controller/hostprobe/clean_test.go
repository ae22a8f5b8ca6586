package hostprobe

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestListens(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.True(t, Listens(t.Context(), listener.Addr().String()))
	require.NoError(t, listener.Close())
	require.False(t, Listens(t.Context(), listener.Addr().String()))
}
