package scenarios

import (
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestKubeletRuns_IsAboutTheLastLoan(t *testing.T) {
	const specOtherPort = `"bootstrapSpec":{"spec":{"args":["--kubelet-extra-args=--port=10260"]}}`
	each(t, map[string]struct{ during, after string }{
		"another port during the loan":   {during: specOtherPort},
		"another port afterwards":        {after: specOtherPort},
		"a dedicated IP during the loan": {during: specDedicated},
		"a dedicated IP afterwards":      {after: specDedicated},
	}, func(_ *testing.T, d hostFixture, _ string, edit struct{ during, after string }) {
		d.Break(sim.NoGuard)
		d.add("").AwaitLent(time.Minute)
		d.spec(edit.during)
		d.Break(sim.NoLogin)
		d.spec(specKill)
		d.awaitCondition("HostNotClean=True/KubeletRuns", "")
		d.spec(edit.after)
		d.w.KillLeader()
		d.w.Always("it is reported", 10*time.Minute, func() bool {
			return d.Condition(v1beta1.ConditionHostNotClean).Reason == v1beta1.ReasonKubeletRuns
		})
	})
}
