package main

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
)

// clusterLabel is the label with the child cluster of a Node.
const clusterLabel = "example.org/bench-cluster"

// startProxy starts a proxy to the child control plane that lists only the Nodes of one cluster, and
// returns its kubeconfig.
func (b bench) startProxy(cluster string) []byte {
	target, err := url.Parse(b.env.Child.Config.Host)
	b.OK(err)
	transport, err := rest.TransportFor(b.env.Child.Config)
	b.OK(err)
	proxy := &httputil.ReverseProxy{
		Transport:     transport,
		FlushInterval: -1, // watches
		ErrorHandler:  func(http.ResponseWriter, *http.Request, error) {},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Header.Del("Authorization") // the transport has the credential
			if r.In.Method == http.MethodGet && r.In.URL.Path == "/api/v1/nodes" {
				query := r.In.URL.Query()
				query.Set("labelSelector", clusterLabel+"="+cluster)
				r.Out.URL.RawQuery = query.Encode()
			}
		},
	}
	server := httptest.NewUnstartedServer(proxy)
	server.EnableHTTP2 = true
	server.StartTLS()
	b.env.Add(func() error { server.Close(); return nil }) // after the controller, whose connections it waits for

	const name = "bench"
	data, err := clientcmd.Write(api.Config{
		Clusters: map[string]*api.Cluster{name: {
			Server:                   server.URL,
			CertificateAuthorityData: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		}},
		AuthInfos:      map[string]*api.AuthInfo{name: {Token: name}},
		Contexts:       map[string]*api.Context{name: {Cluster: name, AuthInfo: name}},
		CurrentContext: name,
	})
	b.OK(err)
	return data
}
