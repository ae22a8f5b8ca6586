package check

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNeedsFirewall_NotWithAnAddressOfItsOwn(t *testing.T) {
	with := func(files string) *machine {
		return new(fromYAML[machine](t, `spec: {hostIsolation: Full,
  infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: RemoteMachine, spec: {address: 192.0.2.1}},
  bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta1, kind: K0sWorkerConfig, spec: {files: [`+files+`]}}}`))
	}
	require.True(t, needsFirewall(with("")))
	require.False(t, needsFirewall(with(`{path: /etc/systemd/system/k0sworker.service.d/net.conf, content: "[Service]\nNetworkNamespacePath=/run/netns/a"}`)))
}
