// Package apiclient sends requests to one API server over one connection, and replaces that
// connection when it is dead.
//
// A slow answer is no sign of a dead connection: an admission webhook may delay a write for as long
// as the API server allows it to. So a request is never cancelled for being slow. After a second
// without an answer the client asks for /livez/ping over the same connection. Only when that isn't
// answered either are the connections closed, and the caller's next attempt opens a new one.
package apiclient

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/connrotation"
)

const (
	dialTimeout = 3 * time.Second
	// writeTimeout is above the API server's own limit for a write, which is 34 s.
	writeTimeout = 40 * time.Second
	// readTimeout is shorter, because no webhook delays a read.
	readTimeout = 15 * time.Second
	// checkDelay is the time without an answer after which the connection is checked.
	checkDelay = time.Second
	// minCheckTimeout and maxCheckTimeout bound the time that a check may take.
	minCheckTimeout = time.Second
	maxCheckTimeout = 16 * time.Second
)

// Client is safe for concurrent use. All its requests and watches share one connection, which a
// watch keeps warm.
type Client struct {
	metadata.Interface
	rest   rest.Interface
	http   *http.Client
	dialer *connrotation.Dialer
	health string

	mu sync.Mutex
	// timeout of the next check. It doubles each time a connection is closed. Otherwise a request
	// to an overloaded API server would never complete.
	timeout time.Duration
}

// New prepares a client. Nothing is sent yet.
func New(config *rest.Config, userAgent string) (*Client, error) {
	dialer := connrotation.NewDialer((&net.Dialer{Timeout: dialTimeout}).DialContext)
	config = rest.CopyConfig(config)
	config.Dial = dialer.DialContext
	config.QPS = -1 // no client-side throttling, which would delay the reclaim request
	config.UserAgent = userAgent
	base, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, fmt.Errorf("the API server's address: %w", err)
	}
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("preparing the API client: %w", err)
	}
	objects, err := metadata.NewForConfigAndClient(config, client)
	if err != nil {
		return nil, fmt.Errorf("preparing the API client: %w", err)
	}
	whole, err := rest.UnversionedRESTClientForConfigAndClient(metadata.ConfigFor(config), client)
	if err != nil {
		return nil, fmt.Errorf("preparing the API client: %w", err)
	}
	return &Client{
		Interface: objects, rest: whole, http: client, dialer: dialer, health: base.JoinPath("livez", "ping").String(),
		timeout: minCheckTimeout,
	}, nil
}

// Close ends every connection.
func (c *Client) Close() { c.dialer.CloseAll() }

// Read runs a request that changes nothing, given as a function.
func (c *Client) Read(ctx context.Context, request func(context.Context) error) error {
	return c.call(ctx, readTimeout, request)
}

// Write runs a request that changes something, given as a function.
func (c *Client) Write(ctx context.Context, request func(context.Context) error) error {
	return c.call(ctx, writeTimeout, request)
}

// call checks the connection while the answer is outstanding.
func (c *Client) call(ctx context.Context, timeout time.Duration, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	check := time.AfterFunc(checkDelay, func() { c.check(ctx) })
	defer check.Stop()
	return request(ctx)
}

// check closes the connections if /livez/ping gets no answer, which makes the request fail. It
// repeats until the request has ended.
func (c *Client) check(ctx context.Context) {
	for ctx.Err() == nil {
		if !c.alive(ctx) && ctx.Err() == nil {
			c.dialer.CloseAll()
		}
		select {
		case <-ctx.Done():
		case <-time.After(checkDelay):
		}
	}
}

// alive reports whether the API server answers over the connection in use. Any HTTP status counts
// as an answer.
func (c *Client) alive(ctx context.Context) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.health, nil)
	if err != nil {
		return false
	}
	response, err := c.http.Do(request)
	if err == nil {
		_ = response.Body.Close()
		c.timeout = minCheckTimeout
		return true
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		c.timeout = min(2*c.timeout, maxCheckTimeout)
	}
	return false
}
