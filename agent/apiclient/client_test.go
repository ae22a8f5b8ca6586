package apiclient

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/connrotation"
)

// pipes is a listener in memory, so that the tests can run in virtual time.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }
func (p pipes) Close() error   { p <- nil; return nil }

func (p pipes) Accept() (net.Conn, error) {
	if c := <-p; c != nil {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) dial(context.Context, string, string) (net.Conn, error) {
	near, far := net.Pipe()
	p <- far
	return near, nil
}

// connection is the context key of a request's connection.
type connection struct{}

// server speaks HTTP/2, as an API server does.
func server(t *testing.T, handler http.HandlerFunc) *Client {
	t.Helper()
	listener := make(pipes, 2) // it is closed twice
	s := &httptest.Server{Listener: listener, EnableHTTP2: true, Config: &http.Server{
		Handler:     handler,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connection{}, c) },
	}}
	s.StartTLS()
	c, err := New(&rest.Config{Host: s.URL, Insecure: true}, "test")
	require.NoError(t, err)
	*c.dialer = *connrotation.NewDialer(listener.dial)
	t.Cleanup(func() { c.Close(); synctest.Wait(); s.Close() })
	return c
}

// A write that waits for an admission webhook must succeed at the first attempt, because every
// further one would wait as long.
func TestCase46_WriteWaitsForASlowAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests, checks atomic.Int64
		c := server(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/livez/ping" {
				checks.Add(1)
				w.WriteHeader(http.StatusForbidden) // which is an answer, too
				return
			}
			requests.Add(1)
			for checks.Load() < 5 { // a connection that was closed would end the request
				select {
				case <-r.Context().Done():
					return
				case <-time.After(time.Millisecond):
				}
			}
			_, _ = w.Write([]byte(`{}`))
		})
		require.NoError(t, c.Create(t.Context(), "/api/v1/nodes", &struct{}{}))
		require.EqualValues(t, 1, requests.Load())
	})
}

// Case 47: a canceled request does not affect the others on the connection.
func TestCase47_CanceledWriteDoesNotAffectOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		arrived, givenUp := make(chan struct{}), make(chan struct{})
		c := server(t, func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/api/request":
				close(arrived)
				<-givenUp
				_, _ = w.Write([]byte(`{}`))
			case "/api/other":
				<-r.Context().Done()
				close(givenUp)
			}
		})
		var request sync.WaitGroup
		request.Go(func() { require.NoError(t, c.Get(t.Context(), "/api/request", &struct{}{})) })
		<-arrived
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		require.Error(t, c.Get(ctx, "/api/other", &struct{}{}))
		request.Wait()
	})
}

func TestCall_ReplacesADeadConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var first atomic.Value
		c := server(t, func(w http.ResponseWriter, r *http.Request) {
			first.CompareAndSwap(nil, r.Context().Value(connection{}))
			if r.Context().Value(connection{}) == first.Load() {
				<-r.Context().Done()
				return
			}
			_, _ = w.Write([]byte(`{}`))
		})
		require.Error(t, c.Create(t.Context(), "/api/v1/events", struct{}{}))
		require.NoError(t, c.Create(t.Context(), "/api/v1/events", struct{}{}))
	})
}

// Otherwise a request to an API server that is slower than the check would never complete.
func TestCheck_DoublesItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := server(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
		require.False(t, c.alive(t.Context()))
		require.Equal(t, 2*minCheckTimeout, c.timeout)
	})
}

func TestIsAbsent(t *testing.T) {
	for name, tt := range map[string]struct {
		code   int
		body   string
		absent bool
	}{
		"object":         {404, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","details":{"name":"ws-1","kind":"nodes"},"code":404}`, true},
		"unserved path":  {404, "404 page not found", false},
		"unserved group": {404, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","details":{},"code":404}`, false},
		"forbidden":      {403, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","details":{"name":"ws-1"},"code":403}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := server(t, func(w http.ResponseWriter, _ *http.Request) {
					w.Header().Set("Content-Type", "application/json")
					w.WriteHeader(tt.code)
					_, _ = w.Write([]byte(tt.body))
				})
				err := c.Get(t.Context(), "/api/v1/nodes/ws-1", &struct{}{})
				require.Error(t, err)
				require.Equal(t, tt.absent, IsAbsent(err), "%v", err)
			})
		})
	}
}
