package scenarios

import (
	"errors"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

// The child cluster's kube-router overrules the annotation. A failed read does not show that it is gone.
func TestSkippedChecks_FailedReadReplacesNoMachine(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.w.Pass(time.Second) // the controller connects
		d.Refusal = hostscripts.StatusFirewallAtRisk
		d.add(specNotIsolated).annotate(d.SM(), v1beta1.KubeRouterAnnotation, `"none"`)
		d.w.Pass(3 * time.Minute)
		d.awaitCondition("HostUnfit=True/HostRefuses", "")
		d.answer(listRouters, sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))})
		d.w.Always("the Machine is kept", 5*time.Minute, func() bool { return d.Joins() == 1 && !d.machineDeleted() })
	})
}
