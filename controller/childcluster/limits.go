package childcluster

import (
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"strings"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/runtime"
)

// Limits for the responses of one child cluster. All child clusters share the controller's memory
// and CPUs, and any of them may be malicious.
const (
	// maxObjects is the number of Nodes, and of other objects, that are kept of one child cluster.
	// Kubernetes supports 5,000 Nodes.
	maxObjects = 6_000
	// eventRate is the number of watch events a second that are read once maxObjects have come in a
	// burst. 5,000 kubelets that report every five minutes cause 17. An event that is larger than
	// eventSize counts as several.
	eventRate = 100
	eventSize = 32 << 10
	// maxEvent is the size of one watch event. etcd stores no object above 1.5 MiB.
	maxEvent = 2 << 20
	// maxAnswer is the size of any other answer: a page of Nodes, or the pods of one.
	maxAnswer = 16 << 20
	// maxText is the size of an answer that is not in Protobuf. What the API server refuses fits,
	// and so does the Node that a patch returns.
	maxText = 2 << 20
	// maxTextRead is the same for a GET. A JSON list of empty objects would need 300 times its size
	// once it is decoded.
	maxTextRead = 64 << 10
)

// limited is a transport with those limits.
type limited struct{ inner http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (l limited) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := l.inner.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	switch {
	case isWatch(request) && response.StatusCode == http.StatusOK:
		if !isProtobuf(response) {
			response.Body.Close()
			return nil, fmt.Errorf("the watch response is %q instead of Protobuf, so the size of its events cannot be limited: %w", response.Header.Get("Content-Type"), ErrTooLarge)
		}
		events := rate.NewLimiter(eventRate, maxObjects)
		response.Body = &eventReader{ReadCloser: response.Body, await: func(n int) error { return events.WaitN(request.Context(), n) }}
	case isProtobuf(response):
		response.Body = &limitedBody{ReadCloser: response.Body, left: maxAnswer}
	case request.Method == http.MethodGet:
		response.Body = &limitedBody{ReadCloser: response.Body, left: maxTextRead}
	default:
		response.Body = &limitedBody{ReadCloser: response.Body, left: maxText}
	}
	return response, nil
}

func isWatch(request *http.Request) bool {
	value := request.URL.Query().Get("watch")
	watches := value == "true" || value == "1"
	return request.Method == http.MethodGet && watches
}

func isProtobuf(response *http.Response) bool {
	return strings.HasPrefix(response.Header.Get("Content-Type"), runtime.ContentTypeProtobuf)
}

// limitedBody returns an error at its limit instead of io.EOF, because a truncated response must
// not count as complete.
type limitedBody struct {
	io.ReadCloser
	left int64
}

func (l *limitedBody) Read(into []byte) (int, error) {
	if l.left <= 0 {
		return 0, ErrTooLarge
	}
	n, err := l.ReadCloser.Read(into[:min(int64(len(into)), l.left)])
	l.left -= int64(n)
	return n, err
}

// eventReader reads a watch in Protobuf: each event follows its length in four bytes. await delays
// an event that counts as n.
type eventReader struct {
	io.ReadCloser
	await func(n int) error
	// header is what is still to be read of the length, left of the event.
	header []byte
	left   int64
}

func (e *eventReader) Read(into []byte) (int, error) {
	if e.left == 0 && len(e.header) == 0 {
		if err := e.begin(); err != nil {
			return 0, err
		}
	}
	if len(e.header) > 0 {
		n := copy(into, e.header)
		e.header = e.header[n:]
		return n, nil
	}
	n, err := e.ReadCloser.Read(into[:min(int64(len(into)), e.left)])
	e.left -= int64(n)
	return n, err
}

func (e *eventReader) begin() error {
	header := make([]byte, 4)
	if _, err := io.ReadFull(e.ReadCloser, header); err != nil {
		return err
	}
	if e.left = int64(binary.BigEndian.Uint32(header)); e.left > maxEvent {
		return ErrTooLarge
	}
	e.header = header
	return e.await(1 + int(e.left/eventSize))
}
