package scheduledmachine

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

func (d *fixture) runRouterWith(args ...string) *appsv1.DaemonSet {
	router := &appsv1.DaemonSet{Namespace: "kube-system", Name: "kube-router"}
	router.Spec.Template.Spec.Containers = []corev1.Container{{Name: "kube-router", Args: args}}
	d.child.Put(router)
	return router
}

// dataAfterRefusal returns the files of a new Machine, which stays although its host refuses.
func dataAfterRefusal(t *testing.T, d *fixture, status int) string {
	t.Helper()
	d.reconcile()
	d.refuse(status)
	d.reconcile()
	require.NotNil(t, d.machine(), "nothing has changed")
	bootstrap, err := capi.Bootstrap(d.stored())
	require.NoError(t, err)
	require.NoError(t, d.management.Get(t.Context(), d.name, bootstrap))
	return fmt.Sprint(bootstrap.Object["spec"])
}

func TestPodNetwork_JoinStartsOverWhenTheMetricsPortIsTurnedOff(t *testing.T) {
	d := newFixture(t)
	d.runRouterWith("--metrics-port=8080")
	require.Contains(t, dataAfterRefusal(t, d, hostscripts.StatusPortInUse), "\nbgp-port 179\nmetrics-port 8080\n")
	d.runRouterWith("--metrics-port=0")
	d.reconcile()
	require.Nil(t, d.machine())
	require.NotContains(t, dataAfterRefusal(t, d, hostscripts.StatusPortInUse), "\nmetrics-port ")
}

func TestPodNetwork_JoinStartsOverWhenThePodCIDRBecomesKnown(t *testing.T) {
	d := newFixture(t)
	d.runRouterWith()
	require.NotContains(t, dataAfterRefusal(t, d, hostscripts.StatusFirewallAtRisk), "\npod-cidr 10.88.")
	d.child.Put(&corev1.ConfigMap{
		Namespace: "kube-system", Name: "kube-proxy", Labels: map[string]string{"k8s-app": "kube-proxy"},
		Data: map[string]string{"config.conf": "clusterCIDR: 10.88.0.0/16\n"},
	})
	d.reconcile()
	require.Nil(t, d.machine())
	require.Contains(t, dataAfterRefusal(t, d, hostscripts.StatusFirewallAtRisk), "\npod-cidr 10.88.0.0/16\n")
}

func TestPodNetwork_RefusalStaysWhileNoDaemonSetIsListed(t *testing.T) {
	d := newFixture(t)
	router := d.runRouterWith("--metrics-port=8080")
	dataAfterRefusal(t, d, hostscripts.StatusPortInUse)
	require.NoError(t, d.child.Delete(t.Context(), router))
	d.reconcile()
	require.NotNil(t, d.machine())
}

func TestPodNetwork_ChangeLeavesOtherMachinesAlone(t *testing.T) {
	for name, reach := range map[string]func(*fixture){
		"lent":              func(d *fixture) { d.join() },
		"used by its owner": func(d *fixture) { d.refuse(hostscripts.StatusProgramRuns) },
	} {
		d := newFixture(t)
		d.reconcile()
		reach(d)
		machine := d.machine()
		d.runRouterWith("--metrics-port=8080")
		d.reconcile()
		require.Equal(t, machine, d.machine(), name)
	}
}
