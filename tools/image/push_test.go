package main

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func TestPush_KeepsTheDigestThatTheManifestsName(t *testing.T) {
	server := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer server.Close()
	d := description{name: server.Listener.Addr().String() + "/platform/agent:v1", binaries: []binary{{"amd64", "go.mod"}}}
	dir := filepath.Join(t.TempDir(), "image")
	check(t, mayPush(d.name))
	check(t, write(d, dir))
	check(t, push(dir))

	index, err := d.index()
	check(t, err)
	digest, err := index.Digest()
	check(t, err)
	reference, err := name.ParseReference(d.name + "@" + digest.String())
	check(t, err)
	image, err := remote.Image(reference)
	check(t, err)
	_, err = image.ConfigFile()
	check(t, err)
}

func TestMayPush_NamesTheVariable(t *testing.T) {
	for _, image := range []string{"127.0.0.1:1/Platform/agent:v1", "127.0.0.1:1/agent:v1"} {
		if err := mayPush(image); err == nil || !strings.Contains(err.Error(), "REGISTRY") {
			t.Errorf("%s: %v", image, err)
		}
	}
}

// The library also tries plain HTTP for 127.0.0.1 and private addresses, but not for 127.0.0.2.
func TestMayPush_NamesTLSInsteadOfALogin(t *testing.T) {
	for want, start := range map[string]func(*httptest.Server){
		"a registry with TLS": (*httptest.Server).Start, "certificate is not trusted": (*httptest.Server).StartTLS,
	} {
		listener, err := net.Listen("tcp", "127.0.0.2:0")
		check(t, err)
		quiet := log.New(io.Discard, "", 0)
		server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: registry.New(registry.Logger(quiet)), ErrorLog: quiet}}
		start(server)
		err = mayPush(listener.Addr().String() + "/platform/agent:v1")
		server.Close()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "log in") {
			t.Errorf("want %q: %v", want, err)
		}
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
