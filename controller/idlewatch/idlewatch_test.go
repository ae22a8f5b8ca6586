package idlewatch

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// pipeListener accepts one connection in memory.
type pipeListener struct {
	net.Listener
	conns chan net.Conn
	once  sync.Once
}

func (l *pipeListener) Accept() (net.Conn, error) {
	if conn, open := <-l.conns; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.conns) })
	return nil
}

func TestWrap_EndsAWatchThatStalls(t *testing.T) {
	for _, http2 := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			listener := &pipeListener{conns: make(chan net.Conn, 1)}
			listener.conns <- far
			protocols := &http.Protocols{}
			protocols.SetUnencryptedHTTP2(http2)
			protocols.SetHTTP1(!http2)
			server := &http.Server{Protocols: protocols, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				for range 3 {
					<-time.After(time.Minute)
					_, _ = io.WriteString(w, "bookmark ")
					w.(http.Flusher).Flush()
				}
				<-r.Context().Done()
			})}
			go func() { _ = server.Serve(listener) }()
			defer server.Close()
			inner := &http.Transport{Protocols: protocols, DialContext: func(context.Context, string, string) (net.Conn, error) { return near, nil }}

			start := time.Now()
			response, err := (&http.Client{Transport: Wrap(inner)}).Get("http://cluster.invalid/api/v1/nodes?watch=true")
			require.NoError(t, err)
			defer response.Body.Close()
			text, err := io.ReadAll(response.Body)
			require.NoError(t, err)
			require.Equal(t, "bookmark bookmark bookmark ", string(text))
			require.Equal(t, 3*time.Minute+Timeout, time.Since(start))
		})
	}
}
