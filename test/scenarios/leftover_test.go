package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const (
	specOtherUser  = `"infrastructureSpec":{"spec":{"user":"lender"}}`
	notProvisioned = `"initialization":{"provisioned":false}`
	ownedByMachine = `{"metadata":{"ownerReferences":[{"apiVersion":"cluster.x-k8s.io/v1beta2","kind":"Machine","name":"ws-1","uid":"m","controller":true}]}}`
	joinWasRetried = `{"metadata":{"annotations":{"` + v1beta1.JoinAttemptAnnotation + `":"2026-01-01T00:00:00Z"}}}`
)

// leaveRemoteMachine makes the creation of the Machine fail, and calls meanwhile while the controller
// is stopped. It returns the UID of the RemoteMachine that was left over.
func (d hostFixture) leaveRemoteMachine(meanwhile func(hostFixture)) types.UID {
	d.w.Pass(10 * time.Minute) // the hosts of a new cluster get other checks
	repair := d.answer("create Machine", webhookFails)
	d.add("").w.Pass(time.Minute)
	require.NotEmpty(d.t, d.RemoteMachine().GetFinalizers())
	uid := d.RemoteMachine().GetUID()
	d.w.StopController()
	meanwhile(d)
	repair()
	d.w.StartController(sim.Flags{})
	return uid
}

func (d hostFixture) deleteRemoteMachine() {
	require.NoError(d.t, d.w.Management.Delete(d.t.Context(), d.RemoteMachine().DeepCopy()))
}

func (d hostFixture) setRemoteStatus(fields string) {
	patch := client.RawPatch(types.MergePatchType, []byte(`{"status":{`+fields+`}}`))
	require.NoError(d.t, d.w.Management.Status().Patch(d.t.Context(), d.RemoteMachine().DeepCopy(), patch))
}

func (d hostFixture) forgetJoinSpec() {
	d.annotate(d.RemoteMachine(), v1beta1.JoinSpecAnnotation, "null")
}

func TestLeftOverRemoteMachine_IsReplaced(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"created by 1.7.2": hostFixture.forgetJoinSpec,
		"deleted by 1.7.3": hostFixture.deleteRemoteMachine,
		"after an edit":    func(d hostFixture) { d.spec(specOtherUser) },
		"converted from v1beta1": func(d hostFixture) {
			d.setRemoteStatus(notProvisioned)
			d.spec(specOtherUser)
		},
		"deleted with an earlier ScheduledMachine": func(d hostFixture) {
			d.annotate(d.RemoteMachine(), v1beta1.OwnerUIDAnnotation, `"earlier"`)
			d.deleteRemoteMachine()
		},
	}, func(t *testing.T, d hostFixture, _ string, change func(hostFixture)) {
		leftOver := d.leaveRemoteMachine(change)
		d.AwaitLent(5 * time.Minute)
		require.NotEqual(t, leftOver, d.RemoteMachine().GetUID())
	})
}

func TestLeftOverRemoteMachine_EndsWithItsScheduledMachine(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.leaveRemoteMachine(hostFixture.delete)
		d.awaitOut("")
	})
}

func TestLeftOverRemoteMachine_SurvivesAnUpgradeIfItWasUsed(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		leftOver := d.leaveRemoteMachine(func(d hostFixture) {
			d.forgetJoinSpec()
			d.patch(d.w.Management, d.RemoteMachine(), joinWasRetried)
		})
		d.AwaitLent(5 * time.Minute)
		require.Equal(t, leftOver, d.RemoteMachine().GetUID())
	})
}

func TestLeftOverRemoteMachine_NeedsAPersonInCaseOfDoubt(t *testing.T) {
	patch := func(text string) func(hostFixture) {
		return func(d hostFixture) { d.patch(d.w.Management, d.RemoteMachine(), text) }
	}
	each(t, map[string]func(hostFixture){
		"a Machine has owned it":         patch(ownedByMachine),
		"the host has joined":            patch(`{"spec":{"providerID":"remote-machine://ws-1:22"}}`),
		"a join was retried":             patch(joinWasRetried),
		"a join has failed":              func(d hostFixture) { d.setRemoteStatus(`"failureMessage":"failed"`) },
		"a join of v1beta1 has failed":   func(d hostFixture) { d.setRemoteStatus(notProvisioned + `,"failureMessage":"failed"`) },
		"it is provisioned":              func(d hostFixture) { d.setRemoteStatus(`"initialization":{"provisioned":true}`) },
		"another program has created it": patch(`{"metadata":{"labels":null,"annotations":null}}`),
		"it has another finalizer":       patch(`{"metadata":{"finalizers":["example.org/x","remotemachine.k0smotron.io/finalizer"]}}`),
		"the patch is forbidden":         func(d hostFixture) { d.forbid("patch RemoteMachine") },
		"it is adopted just before the patch": func(d hostFixture) {
			d.w.Intercept(func(r sim.Request) sim.Answer {
				if r.String() == "patch RemoteMachine" {
					patch(ownedByMachine)(d)
				}
				return sim.Answer{}
			})
		},
	}, func(t *testing.T, d hostFixture, _ string, change func(hostFixture)) {
		leftOver := d.leaveRemoteMachine(func(d hostFixture) {
			change(d)
			d.deleteRemoteMachine()
		})
		d.w.Pass(15 * time.Minute)
		require.Equal(t, leftOver, d.RemoteMachine().GetUID())
		require.NotEmpty(t, blocked(d.Host))
	})
}
