package process

import (
	"fmt"
	"io"
	"net/http"
	"syscall"
	"time"

	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
)

// FreePort returns a loopback port on which a program can listen with SO_REUSEADDR, as servers do. A
// socket stays bound to it, so the kernel gives it to no other test, also while the program is down.
func FreePort() int {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	utilruntime.Must(err)
	utilruntime.Must(syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	utilruntime.Must(syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	bound, err := syscall.Getsockname(socket)
	utilruntime.Must(err)
	return bound.(*syscall.SockaddrInet4).Port
}

// FreeAddress is FreePort with the host.
func FreeAddress() string { return fmt.Sprint("127.0.0.1:", FreePort()) }

// Get returns the body of an HTTP GET, or "" unless its status is 200.
func Get(url string) string {
	response, err := (&http.Client{Timeout: time.Minute}).Get(url) //nolint:noctx // it has a timeout
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return string(text)
}
