package scheduledmachine

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

func TestJoin_StartsOverWhenAFailedCheckNoLongerApplies(t *testing.T) {
	for check, test := range map[string]struct {
		status int
		change func(*fixture)
	}{
		hostscripts.CheckIPv6Filter: {hostscripts.StatusFirewallAtRisk, func(d *fixture) {
			router := &appsv1.DaemonSet{Namespace: "kube-system", Name: "kube-router"}
			router.Spec.Template.Spec.Containers = []corev1.Container{{Name: "kube-router", Args: []string{"--enable-ipv6=false"}}}
			d.child.Put(router)
		}},
		hostscripts.CheckIPv4Filter: {hostscripts.StatusFirewallUntested, func(d *fixture) {
			sm := d.stored()
			metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1beta1.KubeRouterAnnotation, "none")
			d.management.Put(sm)
		}},
		hostscripts.CheckSavedRules: {hostscripts.StatusFirewallUnlisted, func(d *fixture) { d.declareFirewallSaved("never") }},
		hostscripts.CheckDisk: {hostscripts.StatusDiskFull, func(d *fixture) {
			d.child.Put(&corev1.ConfigMap{
				Namespace: "kube-system", Name: "worker-config-default-1.36", Labels: map[string]string{k0smotron.ProfileLabel: "default"},
				Data: map[string]string{"kubeletConfiguration": `{"evictionHard":{"nodefs.available":"1%"}}`},
			})
		}},
	} {
		t.Run(check, func(t *testing.T) {
			d := newFixture(t)
			skipsAfterRefusal := func() string {
				d.reconcile()
				d.refuse(test.status)
				d.reconcile()
				require.NotNil(t, d.machine(), "nothing has changed")
				bootstrap, err := capi.Bootstrap(d.stored())
				require.NoError(t, err)
				require.NoError(t, d.management.Get(t.Context(), d.name, bootstrap))
				return fmt.Sprint(bootstrap.Object["spec"])
			}
			require.NotContains(t, skipsAfterRefusal(), "\nskip-check ")
			test.change(d)
			d.reconcile()
			require.Nil(t, d.machine())
			require.Contains(t, skipsAfterRefusal(), "\nskip-check "+check+"\n")
		})
	}
}

func TestJoin_StartsOverWhenASkippedCheckIsDeclared(t *testing.T) {
	d := newFixture(t)
	declare := func(families string) {
		sm := d.stored()
		metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1beta1.KubeRouterAnnotation, families)
		d.management.Put(sm)
		d.reconcile()
	}
	declare("none")
	d.refuse(hostscripts.StatusProgramRuns)
	d.reconcile()
	require.NotNil(t, d.machine(), "nothing has changed")
	declare("ipv4")
	require.Nil(t, d.machine(), "the host would join untested when the program ends")
	d.reconcile()
	require.Equal(t, hostscripts.CheckIPv6Filter, d.machine().GetAnnotations()[v1beta1.SkippedChecksAnnotation])
}

func (d *fixture) declareFirewallSaved(value string) {
	sm := d.stored()
	metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1beta1.FirewallSavedAnnotation, value)
	d.management.Put(sm)
}

func TestJoin_StartsOverWhenTheFirewallMayBeSavedAgain(t *testing.T) {
	d := newFixture(t)
	d.declareFirewallSaved("never")
	d.reconcile()
	d.refuse(hostscripts.StatusProgramRuns)
	d.reconcile()
	require.NotNil(t, d.machine(), "nothing has changed")
	d.declareFirewallSaved("")
	d.reconcile()
	require.Nil(t, d.machine(), "the host would join unchecked when the program ends")
	d.reconcile()
	require.Empty(t, d.machine().GetAnnotations()[v1beta1.SkippedChecksAnnotation])
}

func TestFirewallSavedAnnotation_LeavesALentMachineAlone(t *testing.T) {
	for before, after := range map[string]string{"": "never", "never": ""} {
		d := newFixture(t)
		d.declareFirewallSaved(before)
		d.reconcile()
		d.join()
		machine, remote, hash := d.machine(), d.remoteMachine(), k0smotron.JoinSpec(d.stored())
		d.declareFirewallSaved(after)
		d.reconcileUntilStable()
		require.Equal(t, v1beta1.PhaseActive, d.stored().Status.Phase)
		require.Equal(t, machine, d.machine())
		require.Equal(t, remote, d.remoteMachine())
		require.Equal(t, hash, k0smotron.JoinSpec(d.stored()))
	}
}
