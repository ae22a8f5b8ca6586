package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

// A tenant can write any label, annotation and status of a ScheduledMachine.
func TestOwnership_ForgedObjectDoesNotAffectOtherMachine(t *testing.T) {
	type object = *v1beta1.ScheduledMachine
	type forgery = func(sm, victim object, record *v1beta1.ReclaimStatus)
	eachLent(t, specTainted, map[string]forgery{
		"metadata": func(sm, victim object, _ *v1beta1.ReclaimStatus) {
			sm.Labels = map[string]string{v1beta1.ScheduledMachineLabel: victim.Name}
			sm.Annotations = map[string]string{v1beta1.OwnerUIDAnnotation: string(victim.UID)}
		},
		"references and taints": func(sm, victim object, _ *v1beta1.ReclaimStatus) {
			sm.Status = victim.Status
			sm.Status.AppliedNodeTaints = noSchedule("lent=1", "quarantine")
		},
		"reclaim":          func(sm, _ object, r *v1beta1.ReclaimStatus) { sm.Status.Reclaim = r },
		"complete reclaim": func(sm, _ object, r *v1beta1.ReclaimStatus) { sm.Status.Reclaim, r.MachineGoneAt = r, &r.ObservedAt },
		"termination":      func(sm, _ object, r *v1beta1.ReclaimStatus) { sm.Status.Termination = &r.Removal },
	}, func(t *testing.T, victim hostFixture, forge forgery) {
		victim.w.Allow(sim.RuleOneEvent) // a forged record has no request
		victim.taintNode("lent=1", "quarantine")
		thief := victim.other("thief").add("")
		thief.AwaitLent(2 * time.Minute)
		thief.Edit(func(sm object) { forge(sm, victim.SM().DeepCopy(), victim.forgedRecord()) })
		victim.staysIn()
		require.NotEqual(t, victim.SM().Status.NodeRef, thief.SM().Status.NodeRef)
		require.NotEqual(t, victim.SM().Status.MachineRef, thief.SM().Status.MachineRef)
		thief.spec(specKill)
		victim.staysIn()
		victim.awaitTaints("lent=1", "quarantine")
		thief.awaitOut(v1beta1.PhaseTerminated)
	})
}

func (d hostFixture) forgedRecord() *v1beta1.ReclaimStatus {
	return &v1beta1.ReclaimStatus{ID: "forged", RequestedAt: metav1.NowMicro(),
		NodeName: d.Name, NodeUID: d.Node().UID, MachineUID: d.Machine().GetUID(), ObservedAt: metav1.NowMicro(),
	}
}

// A Machine without the annotation belongs to another client, and so do its objects and its Node.
func TestOwnership_MachineOfOtherOwnerIsKept(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleOneEvent) // a forged record has no request
		d.annotate(d.Machine(), v1beta1.OwnerUIDAnnotation, "null")
		d.AwaitPhase(v1beta1.PhaseError, time.Minute)
		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillSwitch, sm.Status.Reclaim = true, d.forgedRecord() })
		d.staysIn()
		d.delete()
		d.staysIn()
		require.NotNil(t, d.WorkerConfig())

		d.add("").AwaitPhase(v1beta1.PhaseError, time.Minute)
		require.NoError(t, d.w.Management.Delete(t.Context(), d.Machine().DeepCopy()))
		d.AwaitLent(3 * time.Minute)
	})
}

func (d hostFixture) setNodeRef(name string) {
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"status":{"nodeRef":{"name":%q}}}`, name))
	require.NoError(d.t, d.w.Management.Status().Patch(d.t.Context(), d.Machine().DeepCopy(), patch))
}

// When a node registers, it chooses its labels, addresses and providerID, but not its name.
func TestNodeIdentity_ForgedNodeDoesNotAffectMachine(t *testing.T) {
	withLent(t, specTainted, func(t *testing.T, d hostFixture) {
		forged := d.other("forged")
		forged.register(&corev1.Node{
			Labels: map[string]string{childcluster.MachineNameLabel: d.Name},
			Spec:   corev1.NodeSpec{ProviderID: d.Node().Spec.ProviderID}, Status: d.Node().Status,
		})
		before := forged.Node()
		d.setNodeRef(forged.Name)
		d.awaitCondition("NodeIdentityMismatch=True/"+v1beta1.ReasonNodeNotOurs, "")
		d.awaitCondition("Ready=False/NodeIdentityMismatch", "")
		d.w.Pass(time.Minute)
		d.requireEvents(1, "NodeIdentityMismatch")
		require.Nil(t, d.SM().Status.NodeRef)
		require.Equal(t, before, forged.Node())
		forged.request()
		d.staysIn()
		d.setNodeRef(d.Name)
		d.awaitCondition("NodeIdentityMismatch=/", "")
		d.staysIn()
	})
}

// If hosts keep their host names, two Machines can refer to one Node.
func TestNodeIdentity_NodeClaimedTwiceIsKept(t *testing.T) {
	withLent(t, specHostname+","+specNoAgent, func(_ *testing.T, d hostFixture) {
		second := d.other("ws-2").add(specHostname + "," + specNoAgent)
		second.AwaitLent(2 * time.Minute)
		second.setNodeRef(d.Hostname)
		for _, claimant := range []hostFixture{d, second} {
			claimant.awaitCondition("NodeIdentityMismatch=True/"+v1beta1.ReasonNodeNotOurs, "")
			claimant.spec(specTainted)
		}
		d.awaitTaints()
		second.setNodeRef(second.Hostname)
		d.awaitTaints("lent=1")
	})
}
