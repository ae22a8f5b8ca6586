package hostprobe

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestSSH_NeedsAServer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			fmt.Fprint(conn, "SSH-2.0-OpenSSH_9.2\r\n")
			conn.Close()
		}
	}()
	// On a busy machine, connecting can take more than a second.
	require.Eventually(t, func() bool { return SSH(t.Context(), listener.Addr().String()) }, time.Minute, 10*time.Millisecond)
	require.NoError(t, listener.Close())
	require.False(t, SSH(t.Context(), listener.Addr().String()))
	require.False(t, SSH(t.Context(), "no port"))
}

// Each of these servers waits for the client's greeting.
func TestGreets_AcceptsWhatSSHClientsAccept(t *testing.T) {
	const version = "SSH-2.0-OpenSSH_9.2\r\n"
	for name, tt := range map[string]struct {
		delay  time.Duration
		text   string
		greets bool
		took   time.Duration
	}{
		"at once":           {0, version, true, 0},
		"after 5 s":         {5 * time.Second, version, true, 5 * time.Second},
		"after a notice":    {0, "Authorized use only\r\n\n" + version, true, 0},
		"nothing":           {0, "", false, greetingTimeout},
		"another server":    {0, "220 no SSH-2.0 here\r\n", false, greetingTimeout},
		"an endless notice": {0, strings.Repeat("x\n", noticeBytes) + version, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				go func() {
					if line, _ := bufio.NewReader(server).ReadString('\n'); strings.HasPrefix(line, "SSH-2.0-") {
						<-time.After(tt.delay)
						fmt.Fprint(server, tt.text)
					}
				}()
				start := time.Now()
				require.Equal(t, tt.greets, greets(t.Context(), client))
				require.Equal(t, tt.took, time.Since(start))
			})
		})
	}
}

func TestGivenUp(t *testing.T) {
	machine := &unstructured.Unstructured{}
	machine.SetUID("m-1")
	for name, tt := range map[string]struct {
		abandon           string
		overdue, mayWrite bool
		want              bool
	}{
		"for less than seven days":         {"", false, false, false},
		"for seven days":                   {"", true, false, true},
		"for seven days, with volumes":     {"", true, true, false},
		"abandoned, with volumes":          {"m-1", false, true, true},
		"an earlier Machine was abandoned": {"m-0", false, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			sm := &v1beta1.ScheduledMachine{}
			sm.Annotations = map[string]string{v1beta1.AbandonAnnotation: tt.abandon}
			require.Equal(t, tt.want, givenUp(sm, machine, tt.overdue, tt.mayWrite))
		})
	}
}
