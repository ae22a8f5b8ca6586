package childcluster

import (
	"context"
	"net/http"

	"k8s.io/client-go/rest"
)

// Direct returns what a client without a cache needs to use a tenant's kubeconfig, with the same
// restrictions and limits as a Cache. The connections end with ctx.
func Direct(ctx context.Context, kubeconfig []byte) (*rest.Config, *http.Client, error) {
	config, err := ParseKubeconfig(kubeconfig)
	if err != nil {
		return nil, nil, err
	}
	httpClient, err := newHTTPClient(ctx, config)
	return config, httpClient, err
}
