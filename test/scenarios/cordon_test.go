package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestWithdrawnRemoval_LiftsOnlyItsOwnCordon(t *testing.T) {
	const withdrawn = `"killSwitch":false`
	unrecorded := func(d hostFixture, begin, withdraw func()) {
		repair := d.answer("patch ScheduledMachine/status", webhookFails)
		begin()
		d.w.Pass(time.Second)
		d.w.Always("the Node is cordoned", 3*time.Second, func() bool { return d.Node().Spec.Unschedulable })
		withdraw()
		d.w.Pass(5 * time.Second)
		repair()
	}
	asleep := func(d hostFixture) {
		d.Sleep()
		d.w.Pass(2 * time.Minute)
		d.spec(specKill)
		d.w.Pass(time.Minute)
	}
	for name, withdraw := range map[string]func(hostFixture){
		"a kill switch that is not recorded": func(d hostFixture) {
			unrecorded(d, func() { d.spec(specKill) }, func() { d.spec(withdrawn) })
		},
		"a request that is not recorded": func(d hostFixture) {
			unrecorded(d, d.request, func() { d.annotateNode(reclaim.AnnotationRequested, "") })
		},
		"the host sleeps": func(d hostFixture) { asleep(d); d.spec(withdrawn) },
		"the child cluster is down": func(d hostFixture) {
			asleep(d)
			d.w.ChildDown()
			d.w.Pass(time.Minute)
			d.spec(withdrawn)
			d.w.Pass(time.Minute)
			d.w.ChildUp()
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, foreign := range []bool{false, true} {
				withLent(t, "", func(t *testing.T, d hostFixture) {
					d.w.Allow(sim.RuleOneEvent, sim.RuleNodeGone)
					d.EditNode(func(n *corev1.Node) { n.Spec.Unschedulable = foreign })
					d.w.Pass(time.Second)
					withdraw(d)
					d.w.Pass(time.Minute)
					d.PowerOn()
					d.w.Pass(time.Minute)
					require.Equal(t, foreign, d.Node().Spec.Unschedulable)
				})
			}
		})
	}
}
