package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The controller's probe gives up early while many lookups are slow, and relies on the next probe.
// check probes only once, so it would report such a host as off.
func TestCheck_WaitsForEverySlowLookup(t *testing.T) {
	const hosts, lookup = 200, 2 * time.Second
	p := &plugin{
		now:     time.Now,
		connect: func(clientcmd.ClientConfig) (client.Client, error) { return newAPI(), nil },
		config:  clientcmd.NewDefaultClientConfig(clientcmdapi.Config{}, &clientcmd.ConfigOverrides{ClusterInfo: clientcmdapi.Cluster{Server: "https://api.test"}}),
	}
	checker, err := p.checker(true)
	require.NoError(t, err)

	system := net.DefaultResolver
	defer func() { net.DefaultResolver = system }()
	// The first lookup of a process creates channels, which must not belong to a synctest bubble.
	_, _ = failsAt(time.Now()).LookupHost(t.Context(), "ws-1.test.")
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		net.DefaultResolver = failsAt(start.Add(lookup))
		var probes sync.WaitGroup
		for n := range hosts {
			probes.Go(func() {
				checker.Probe(t.Context(), fmt.Sprintf("ws-%d.test.:22", n))
				assert.Equal(t, lookup, time.Since(start))
			})
		}
		probes.Wait()
	})
}

// failsAt returns a resolver whose lookups wait until a time, and then fail.
func failsAt(end time.Time) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		<-time.After(time.Until(end))
		return nil, errors.ErrUnsupported
	}}
}
