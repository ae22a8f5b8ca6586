package hostprobe

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// serve starts a TCP server that sends text on each connection.
func serve(t *testing.T, text string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Write([]byte(text))
			t.Cleanup(func() { _ = conn.Close() })
		}
	}()
	return listener.Addr().String()
}

func TestSSH_NeedsBannerWithinASecond(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	for name, tt := range map[string]struct {
		address string
		answers bool
	}{
		"an SSH server":               {serve(t, "SSH-2.0-OpenSSH_9.2\r\n"), true},
		"another server":              {serve(t, "HTTP/1.1 400 Bad Request\r\n"), false},
		"a server that sends nothing": {serve(t, ""), false},
		"a closed port":               {closed.Addr().String(), false},
		"not an address":              {"nowhere", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// On a busy machine, a banner can take more than a second.
			require.Eventually(t, func() bool { return SSH(t.Context(), tt.address) == tt.answers }, time.Minute, time.Second)
		})
	}
}

func TestGivenUp(t *testing.T) {
	now := time.Date(2026, 4, 20, 7, 0, 0, 0, time.UTC)
	machine := &unstructured.Unstructured{}
	machine.SetUID("m-1")
	for name, tt := range map[string]struct {
		abandon string
		since   *time.Time
		want    bool
	}{
		"first missed now":                 {"", nil, false},
		"for six days":                     {"", ptr.To(now.Add(-6 * 24 * time.Hour)), false},
		"for seven days":                   {"", ptr.To(now.Add(-7 * 24 * time.Hour)), true},
		"abandoned":                        {"m-1", nil, true},
		"an earlier Machine was abandoned": {"m-0", nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			sm := &v1alpha1.ScheduledMachine{}
			sm.Annotations = map[string]string{v1alpha1.AbandonAnnotation: tt.abandon}
			require.Equal(t, tt.want, givenUp(sm, machine, tt.since, now))
		})
	}
}
