//go:build topology

package topology

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os/exec"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

const (
	// router is the address of the test itself, which isolate.sh sets.
	router = "192.0.2.1"
	// repository has the images of images.sh.
	repository = "registry.example.org/test"
	// installer stands in for the script of get.k0s.sh.
	installer = `curl -sSf https://get.k0s.sh/k0s >"$K0S_INSTALL_PATH/k0s" && chmod 755 "$K0S_INSTALL_PATH/k0s"`
)

// startServers starts the name server, the registry and the stand-in of k0s' download site.
func (s *topology) startServers() {
	certificate, key, err := cert.GenerateSelfSignedCertKey("registry.example.org", nil, []string{"get.k0s.sh", "*.capi-system.svc", "*.k0smotron.svc"})
	require.NoError(s, err)
	s.certificate = certificate
	s.write("tls.crt", string(certificate))
	s.write("tls.key", string(key))

	registry := &url.URL{Scheme: "http", Host: process.FreeAddress()}
	s.background("coredns", "-conf=testdata/Corefile")
	crane := s.background("crane", "registry", "serve", "--address="+registry.Host, "--disk="+s.TempDir())
	require.NoError(s, crane.AwaitReady(registry.String()+"/v2/_catalog"))

	log.SetLogger(logr.Discard()) // that of the webhook
	site := http.NewServeMux()
	site.Handle("/v2/", httputil.NewSingleHostReverseProxy(registry))
	site.Handle("/admit", &admission.Webhook{Handler: admission.HandlerFunc(acceptCgroupV1)})
	site.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, installer) })
	site.HandleFunc("/k0s", func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, k0s) })
	listener, err := net.Listen("tcp", router+":443")
	require.NoError(s, err)
	server := &http.Server{Handler: site, Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true) // faster than HTTP/2 for large files
	go func() { _ = server.ServeTLS(listener, s.path("tls.crt"), s.path("tls.key")) }()
	s.Cleanup(func() { _ = server.Close() })
}

func (s *topology) background(command ...string) *process.Process {
	p, err := process.Start(exec.Command(command[0], command[1:]...))
	require.NoError(s, err)
	s.Cleanup(func() { _ = p.Stop() })
	return p
}

// acceptCgroupV1 turns off the pre-flight checks of a K0sWorkerConfig, which refuse cgroup v1.
func acceptCgroupV1(_ context.Context, request admission.Request) admission.Response {
	var config map[string]any
	if err := json.Unmarshal(request.Object.Raw, &config); err != nil {
		return admission.Errored(http.StatusBadRequest, err)
	}
	args, _, _ := unstructured.NestedStringSlice(config, "spec", "args")
	_ = unstructured.SetNestedStringSlice(config, append(args, "--ignore-pre-flight-checks"), "spec", "args")
	changed, _ := json.Marshal(config)
	return admission.PatchResponseFromRaw(request.Object.Raw, changed)
}
