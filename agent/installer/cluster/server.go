package cluster

import (
	"context"
	"net/http"
	"time"

	"k8s.io/client-go/rest"
)

// answerTimeout is how long FirstAnswering waits for each server.
const answerTimeout = 5 * time.Second

// FirstAnswering returns the first of the URLs that answers with a certificate of the config's CA, or
// else the first one. It sends no credential.
func FirstAnswering(ctx context.Context, config *rest.Config, servers []string) string {
	anonymous := rest.AnonymousClientConfig(config)
	anonymous.Timeout = answerTimeout
	client, err := rest.HTTPClientFor(anonymous)
	if err != nil || len(servers) == 1 {
		return servers[0] // Connect reports the error
	}
	defer client.CloseIdleConnections()
	for _, server := range servers {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, server+"/livez/ping", nil)
		if err != nil {
			continue
		}
		if response, err := client.Do(request); err == nil {
			_ = response.Body.Close()
			return server
		}
	}
	return servers[0]
}
