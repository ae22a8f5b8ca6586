package main

import (
	"bytes"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/internal/interrupt"
)

func TestLend_ListsCreatedMachinesAfterASignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, signal := context.WithCancel(t.Context())
		defer signal()
		// Once the machine exists, a read hangs and ignores its context, as API discovery does.
		api := interceptor.NewClient(newAPI(), interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
				if sm := machine("ws-1"); c.Get(ctx, client.ObjectKeyFromObject(sm), sm) == nil {
					signal()
					<-t.Context().Done()
				}
				return c.Get(ctx, key, object)
			},
		})
		var out bytes.Buffer
		p := &plugin{out: &out, now: time.Now, connect: func(clientcmd.ClientConfig) (client.Client, error) { return api, nil }}
		command := p.command()
		command.SetArgs([]string{"--kubeconfig=/dev/null", "-n=team-a", "lend", "ws-1", "--address=ws-1.test", "--ssh-key", keyFile(t),
			"--cluster-name=child", "--k0s-version=1.34.1", "--programs=comm:idea", "--timezone=UTC"})
		require.ErrorIs(t, interrupt.Run(ctx, func() error { return command.ExecuteContext(ctx) }), context.Canceled)
		require.Regexp(t, `ws-1 +created`, out.String())
	})
}
