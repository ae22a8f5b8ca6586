package hostprobe

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptrace"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// lan describes how a name resolves, and how long it takes to connect to each of its addresses.
type lan struct {
	// lookup is the time that the name server needs.
	lookup    time.Duration
	addresses []string
	// servfail makes the name server report a failure.
	servfail bool
	// connect delays the connections to an address. Only 127.0.0.1 accepts them. A probe that gives
	// up during such a delay returns at its end.
	connect delays
}

type delays map[string]time.Duration

// never is longer than every limit of a probe.
const never = time.Hour

func TestProbes_LimitTheLookupAndTheConnectionSeparately(t *testing.T) {
	const ms = time.Millisecond
	up, three := []string{"127.0.0.1"}, []string{"127.0.0.3", "127.0.0.2", "127.0.0.1"}
	port := sshServer(t)
	for name, tt := range map[string]struct {
		lan     lan
		answers bool
		limit   time.Duration
	}{
		"a slow name server":      {lan{lookup: 1500 * ms, addresses: up}, true, 1500 * ms},
		"a very slow name server": {lan{lookup: 11990 * ms, addresses: up}, true, 11990 * ms},
		"a dead name server":      {lan{lookup: never, addresses: up}, false, 12 * time.Second},
		"an unknown name":         {lan{}, false, 0},
		"a dead IPv6 address":     {lan{addresses: []string{"::1", "127.0.0.1"}, connect: delays{"::1": never}}, true, 300 * ms},
		"a host that is off":      {lan{addresses: three, connect: delays{"127.0.0.1": 1010 * ms}}, false, 1010 * ms},
		"both are slow":           {lan{lookup: 11500 * ms, addresses: three, connect: delays{"127.0.0.1": 990 * ms}}, true, 12490 * ms},

		"all addresses share one second": {lan{lookup: 2 * time.Second, addresses: three, connect: delays{"127.0.0.2": 600 * ms, "127.0.0.1": 600 * ms}}, false, 3200 * ms},
	} {
		for probeName, probe := range map[string]func(context.Context, string) bool{"SSH": SSH, "Listens": Listens} {
			t.Run(probeName+"/"+name, func(t *testing.T) {
				tt.lan.run(t, func(ctx context.Context, t *testing.T) {
					start := time.Now()
					require.Equal(t, tt.answers, probe(ctx, "ws-1.localhost.:"+port))
					require.LessOrEqual(t, time.Since(start), tt.limit)
				})
			})
		}
	}
}

// run runs a test in virtual time, in which real sockets take no time.
func (l lan) run(t *testing.T, test func(context.Context, *testing.T)) {
	system := net.DefaultResolver
	defer func() { net.DefaultResolver = system }()
	// The first lookup of a process creates channels, which must not belong to one synctest bubble.
	_, _ = (&net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }}).
		LookupHost(t.Context(), "ws-1.localhost.")
	synctest.Test(t, func(t *testing.T) {
		answerAt := time.Now().Add(l.lookup)
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			// The delay is here and not in the answer, because the limits of resolv.conf vary.
			pause(t.Context(), time.Until(answerAt))
			client, server := net.Pipe()
			go l.answer(server)
			return withoutDeadline{client}, nil
		}}
		test(httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{ConnectStart: func(_, address string) {
			pause(t.Context(), l.connect[netip.MustParseAddrPort(address).Addr().String()])
		}}), t)
		pause(t.Context(), Interval) // lookups continue until the next probe
	})
}

type withoutDeadline struct{ net.Conn }

func (withoutDeadline) SetDeadline(time.Time) error { return nil }

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// answer answers one DNS query over TCP (RFC 1035, section 4).
func (l lan) answer(conn net.Conn) {
	defer conn.Close()
	var size uint16
	_ = binary.Read(conn, binary.BigEndian, &size)
	query, _ := io.ReadAll(io.LimitReader(conn, int64(size)))
	const header, typeA = 12, 1
	question := query[header : header+bytes.IndexByte(query[header:], 0)+5]
	kind := question[len(question)-3]
	reply := slices.Concat(query[:2], []byte{0x85, 0x80, 0, 1, 0, 0, 0, 0, 0, 0}, question)
	if l.servfail {
		reply[3] |= 2
	}
	for _, address := range l.addresses {
		if ip := netip.MustParseAddr(address); ip.Is4() == (kind == typeA) {
			reply[7]++
			reply = slices.Concat(reply, []byte{0xc0, header, 0, kind, 0, 1, 0, 0, 0, 5, 0, byte(ip.BitLen() / 8)}, ip.AsSlice())
		}
	}
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
}

// sshServer returns the port of a server on 127.0.0.1.
func sshServer(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			fmt.Fprint(conn, "SSH-2.0-OpenSSH_9.2\r\n")
			go func() { _, _ = io.Copy(io.Discard, conn); conn.Close() }()
		}
	}()
	return strings.TrimPrefix(listener.Addr().String(), "127.0.0.1:")
}
