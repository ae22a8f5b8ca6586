package scheduledmachine

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// The condition is already stored, as after an upgrade from a release that always probed port 10250.
func TestKubeletRuns_LastsOnlyForTheMachinesOwnKubelet(t *testing.T) {
	const (
		otherPort = `{"args": ["--kubelet-extra-args=--port=10260"]}`
		dropIn    = `{"files": [{"path": "/etc/systemd/system/k0sworker.service.d/network.conf", "content": "NetworkNamespacePath=/run/netns/k0s"}]}`
	)
	for name, tt := range map[string]struct {
		bootstrap, openPort string
		networking          v1beta1.HostNetworking
		lasts               bool
	}{
		"a kubelet on the default port":           {bootstrap: `{}`, openPort: "10250", lasts: true},
		"a kubelet on the port of the spec":       {bootstrap: otherPort, openPort: "10260", lasts: true},
		"a kubelet with a worker profile":         {bootstrap: `{"args": ["--profile=desk"]}`, openPort: "10250", lasts: true},
		"the owner's k3s beside another port":     {bootstrap: otherPort, openPort: "10250"},
		"the owner's k3s beside a dedicated IP":   {bootstrap: `{}`, openPort: "10250", networking: v1beta1.HostNetworkingDedicated},
		"the owner's k3s beside a user's network": {bootstrap: dropIn, openPort: "10250"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
				sm.Spec.Schedule.Enabled = new(false)
				sm.Spec.BootstrapSpec.Spec.Raw, sm.Spec.HostNetworking = []byte(tt.bootstrap), tt.networking
				hostprobe.SetNotClean(sm, v1beta1.ReasonKubeletRuns, "A kubelet still runs", monday)
			})
			d.reconciler.Hosts.Kubelet = func(_ context.Context, address string) bool { return address == "10.0.0.1:"+tt.openPort }
			d.reconcile()
			d.now = d.now.Add(selfCleanDelay)
			d.reconcile()

			unclean := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionHostNotClean)
			if !tt.lasts {
				require.Nil(t, unclean)
				return
			}
			require.NotNil(t, unclean)
			require.Equal(t, v1beta1.ReasonKubeletRuns, unclean.Reason)
		})
	}
}
