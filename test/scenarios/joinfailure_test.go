package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const specPreinstalled = `"bootstrapSpec":{"spec":{"preInstalledK0s":true}}`

func TestFailedJoin_NamesItsCauseUntilItIsReplaced(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.NoLogin)
		d.add("").awaitCondition("Ready=False/WaitingForInfrastructure", "cannot log in")
		message := d.SM().Status.Message
		require.Contains(t, message, "Try: ssh")
		d.w.Always("the message stays", 13*time.Minute, func() bool { return d.SM().Status.Message == message })
		d.w.Await("it is replaced", 5*time.Minute, func() bool { return d.Joins() == 2 })
		require.Contains(t, d.Condition(v1beta1.ConditionReplacement).Message, message)
	})
}

func TestCorrection_RetriesAMachineWithoutANodeAtOnce(t *testing.T) {
	type row struct {
		defect sim.Defect
		spec   string
	}
	each(t, map[string]row{
		"the login fails": {sim.NoLogin, `"infrastructureSpec":{"spec":{"user":"admin"}}`},
		"no Node follows": {sim.NoRegistration, specPreinstalled},
		"another field":   {sim.NoLogin, `"memoryReserve":"1Gi"`},
	}, func(t *testing.T, d hostFixture, _ string, tt row) {
		d.Break(tt.defect)
		d.add("")
		d.w.Pass(time.Minute)
		d.spec(specNoGrace)
		d.w.Always("other changes keep the Machine", time.Minute, func() bool { return d.Joins() == 1 })
		d.spec(tt.spec)
		d.w.Await("there is a new Machine", 30*time.Second, func() bool { return d.Joins() == 2 })
		d.Repair(tt.defect)
		d.AwaitLent(3 * time.Minute)
		require.Equal(t, 2, d.Joins())
		require.Empty(t, d.Condition(v1beta1.ConditionReplacement))
	})
}

func TestCorrection_KeepsOtherMachines(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"it is lent": func(d hostFixture) { d.add("").AwaitLent(time.Minute) },
		"its Node was deleted": func(d hostFixture) {
			d.add("").AwaitLent(time.Minute)
			require.NoError(d.t, d.w.Child.Delete(d.t.Context(), d.Node()))
		},
		"an earlier version created it": func(d hostFixture) {
			d.Break(sim.NoRegistration)
			d.add("").w.Pass(time.Minute)
			d.patch(d.w.Management, d.Machine(), `{"metadata":{"annotations":{"`+v1beta1.JoinSpecAnnotation+`":null}}}`)
		},
		"its host is off": func(d hostFixture) {
			d.Break(sim.NoRegistration)
			d.add("").w.Pass(time.Minute)
			d.PowerOff()
		},
	}, func(_ *testing.T, d hostFixture, _ string, prepare func(hostFixture)) {
		prepare(d)
		d.w.Pass(time.Second)
		d.spec(specPreinstalled)
		d.w.Always("the Machine stays", 5*time.Minute, func() bool { return d.Joins() == 1 && !d.machineDeleted() })
	})
}

func TestCreation_KeepsLeftOverObjectOnlyIfItIsCurrent(t *testing.T) {
	each(t, map[string]string{
		"unchanged": "", "programs": `"killIfCommands":["idea","blender"]`, "isolation": `"hostIsolation":"Full"`, "memory": `"memoryReserve":"9Gi"`,
	}, func(t *testing.T, d hostFixture, _, change string) {
		d.w.Pass(10 * time.Minute) // the hosts of a new cluster get other checks
		repair := d.answer("create Machine", webhookFails)
		d.add(`"hostIsolation":"None"`).w.Pass(time.Minute)
		leftOver := d.WorkerConfig().GetUID()
		d.spec(change)
		repair()
		d.AwaitLent(5 * time.Minute)
		require.Equal(t, change == "", d.WorkerConfig().GetUID() == leftOver)
		require.Equal(t, 1, d.Joins())
	})
}
