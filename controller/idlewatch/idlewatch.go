// Package idlewatch ends watches that deliver nothing, so that their informers resume them. A proxy
// can lose a stream and keep its connection, which then still answers pings. Not even the API
// server's own end of the watch arrives then.
package idlewatch

import (
	"context"
	"io"
	"net/http"
	"time"
)

// Timeout is how long a watch may be idle. The API server sends a bookmark every minute.
const Timeout = 90 * time.Second

// Wrap returns a transport whose watches end with io.EOF after Timeout without data. An informer
// then continues from its last resourceVersion, without a list.
func Wrap(inner http.RoundTripper) http.RoundTripper { return transport{inner} }

type transport struct{ inner http.RoundTripper }

func (t transport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Query().Get("watch") != "true" {
		return t.inner.RoundTrip(request)
	}
	ctx, cancel := context.WithCancel(request.Context())
	response, err := t.inner.RoundTrip(request.WithContext(ctx))
	if err != nil {
		cancel()
		return nil, err
	}
	response.Body = body{response.Body, cancel}
	return response, nil
}

type body struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (b body) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}

func (b body) Read(into []byte) (int, error) {
	idle := time.AfterFunc(Timeout, b.cancel)
	n, err := b.ReadCloser.Read(into)
	if !idle.Stop() {
		err = io.EOF
	}
	return n, err
}
