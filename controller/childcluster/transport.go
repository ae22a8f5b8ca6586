package childcluster

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"k8s.io/client-go/rest"

	"5spot.finos.org/node-reclaim/controller/idlewatch"
)

// HTTP/2 pings distinguish a slow connection from a dead one, which is closed with all its calls.
// An API server that stalls for five seconds, for example on an overloaded machine, must not count
// as dead. The defaults of client-go are 30 s and 15 s, and can only be changed for the whole
// process.
const (
	pingDelay   = 2 * time.Second
	pingTimeout = 6 * time.Second
)

const (
	dialTimeout = 2 * time.Second
	tlsTimeout  = 10 * time.Second
	// idleTimeout closes connections that no call uses any more.
	idleTimeout = 90 * time.Second
)

// newHTTPClient returns a client for one child cluster alone. It shares no connections, ignores the
// environment's proxies, and closes its connections when ctx ends.
func newHTTPClient(ctx context.Context, config *rest.Config) (*http.Client, error) {
	tlsConfig, err := rest.TLSConfigFor(config)
	if err != nil {
		return nil, refused("its certificates do not parse: %s", err)
	}
	transport := &http.Transport{
		TLSClientConfig:     tlsConfig,
		DialContext:         dial(ctx),
		TLSHandshakeTimeout: tlsTimeout,
		IdleConnTimeout:     idleTimeout,
		ForceAttemptHTTP2:   true,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: pingDelay, PingTimeout: pingTimeout},
	}
	authenticated, err := rest.HTTPWrappersForConfig(config, transport)
	if err != nil {
		return nil, fmt.Errorf("setting up authentication: %w", err)
	}
	return &http.Client{
		Transport: limited{idlewatch.Wrap(authenticated)},
		// A tenant's API server must not send the controller, with its credential, to another address.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// dial makes connections that end with running. http.Transport.CloseIdleConnections would miss
// those whose last call is just being cancelled.
func dial(running context.Context) func(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dialer.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &boundConn{conn, context.AfterFunc(running, func() { conn.Close() })}, nil
	}
}

// boundConn forgets the context that it is bound to when it is closed.
type boundConn struct {
	net.Conn
	unbind func() bool
}

func (c *boundConn) Close() error {
	c.unbind()
	return c.Conn.Close()
}
