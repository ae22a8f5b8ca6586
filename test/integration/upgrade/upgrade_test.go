package upgrade

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/compat/released"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

func TestUpgrade_KeepsMachinesAndReclaimsInEveryOrder(t *testing.T) {
	controlplane.Require(t)
	e := newEnvironment(t)
	for _, commit := range released.Commits() {
		if !t.Run(commit, func(t *testing.T) { upgradeFrom(t, e, released.Checkout(t, commit)) }) {
			return // the next version needs an empty cluster
		}
	}
}

func upgradeFrom(t *testing.T, e *environment, old released.Tree) {
	current, oldProgram, newProgram := released.Current(t), old.Build(t, "controller"), os.Args[0]
	e.kubectl(t, "delete", "--ignore-not-found", "-k", "deploy/admission/management")
	e.kubectl(t, "delete", "-k", "deploy/crds")
	leaveOut(t, old, "service.yaml") // Kubernetes before 1.36 refuses the name that the first release gave it
	e.apply(t, old)
	e.run(t, oldProgram)
	lent := e.lend(t, 7)
	kept, leaving, drained := lent[4], lent[5], lent[6]
	keptUID := e.machine(t, kept).GetUID()

	// The hook keeps this removal in progress until the controller is replaced.
	const hook = `{"metadata":{"annotations":{"pre-terminate.delete.hook.machine.cluster.x-k8s.io/test":`
	e.patch(t, e.machine(t, leaving), hook+`""}}}`)
	e.requestReclaim(t, leaving)
	e.await(t, leaving, func(sm *v1alpha1.ScheduledMachine) bool { return sm.Status.Reclaim != nil })

	e.run(t, newProgram)
	e.patch(t, e.machine(t, leaving), hook+`null}}}`)
	e.patch(t, drained, `{"spec":{"schedule":{"daysOfWeek":["`+time.Now().UTC().AddDate(0, 0, 3).Format("Mon")+`"]}}}`)
	joined := e.lend(t, 1)[0]
	e.awaitProtected(t, joined)
	e.reclaim(t, "only the image", lent[0])
	e.awaitRemoved(t, leaving)
	// Without evictions, the drain would take its timeout of an hour.
	e.await(t, drained, func(sm *v1alpha1.ScheduledMachine) bool { return sm.Status.Phase == v1alpha1.PhaseInactive })

	e.kubectl(t, "apply", "--server-side", "-k", "deploy/crds")
	e.reclaim(t, "the old role", lent[1])

	e.apply(t, current)
	e.run(t, oldProgram)
	e.reclaim(t, "only the manifests", lent[2])

	e.run(t, newProgram)
	e.reclaim(t, "the complete upgrade", lent[3])

	leaveOut(t, old, "../crds")
	e.apply(t, old)
	e.run(t, oldProgram)
	e.reclaim(t, "one step back", joined)

	e.apply(t, current)
	e.run(t, newProgram)
	e.patch(t, kept, `{"spec":{"priority":60}}`)
	e.awaitProtected(t, kept)
	require.Equal(t, keptUID, e.machine(t, kept).GetUID(), "no version may replace a lent Machine")
	require.Zero(t, e.reclaimEvents(t, kept))
	for _, sm := range lent[:4] {
		e.awaitRemoved(t, sm) // and none may return a reclaimed one
	}
	e.patch(t, joined, `{"metadata":{"annotations":{"5spot.finos.org/release":"`+e.awaitRemoved(t, joined).ID+`"}}}`)
	e.await(t, joined, func(sm *v1alpha1.ScheduledMachine) bool { return sm.Status.Phase == v1alpha1.PhaseActive })
	e.kubectl(t, "delete", "scheduledmachines", "--all", "--all-namespaces", "--timeout="+timeout.String())
}
