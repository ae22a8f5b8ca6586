package scheduledmachine

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kstatus "sigs.k8s.io/cli-utils/pkg/kstatus/status"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

var noon = time.Date(2026, 4, 20, 12, 0, 0, 0, time.UTC)

// inSchedule returns a ScheduledMachine whose schedule is open until 18:00 and whose child cluster
// is reachable.
func inSchedule() *scope {
	sm := &v1beta1.ScheduledMachine{}
	sm.Name, sm.Generation = "ws-1", 3
	sm.Status.InSchedule = true
	sm.Status.NextCleanup = new(metav1.NewTime(noon.Add(6 * time.Hour)))
	s := &scope{sm: sm, before: sm.DeepCopy(), now: noon, cluster: capi.EmptyCluster()}
	s.setReachable(nil)
	return s
}

// withMachine adds a Machine with that status.
func (s *scope) withMachine(t *testing.T, status string) *scope {
	t.Helper()
	s.machine = &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte("{apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, status: "+status+"}"), &s.machine.Object))
	return s
}

const provisioned = "{initialization: {bootstrapDataSecretCreated: true, infrastructureProvisioned: true}}"

func nodeWith(ready corev1.ConditionStatus, message string) *corev1.Node {
	return &corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: ready, Message: message}}}}
}

// withNode adds a provisioned Machine and a Node.
func (s *scope) withNode(t *testing.T, ready corev1.ConditionStatus, message string) *scope {
	t.Helper()
	s.withMachine(t, provisioned)
	s.node = childcluster.NodeOf(nodeWith(ready, message))
	s.sm.Status.NodeRef = &v1beta1.NodeReference{Name: "ws-1", UID: "n"}
	return s
}

func (s *scope) with(change func(*scope)) *scope {
	change(s)
	return s
}

// show runs the steps that only have a message, and updates the status.
func (s *scope) show() {
	current := (&Reconciler{}).lifecycle()[s.state()]
	if s.state() == waitingToJoin {
		s.waiting.message = creatingMessage
	} else if s.machine == nil {
		s.run(context.Background(), current.steps)
	}
	s.updateStatus(current)
}

func TestConditions(t *testing.T) {
	conflict := taintPlan{Conflicts: []taintConflict{{Wanted: v1beta1.NodeTaint{Key: "a", Value: "1", Effect: "NoSchedule"}, There: "x"}}}
	wantsTaint := func(s *scope) {
		s.sm.Spec.NodeTaints = []v1beta1.NodeTaint{{Key: "a", Value: "1", Effect: "NoSchedule"}}
	}
	held := &v1beta1.ReclaimStatus{ID: "x", MachineGoneAt: &metav1.MicroTime{Time: noon}}
	for _, tt := range []struct {
		name  string
		scope *scope
		phase v1beta1.Phase
		// conditions are the status and reason of the conditions to check.
		conditions map[string]string
		says       string
		kstatus    kstatus.Status
	}{
		{"no Machine yet", inSchedule(), v1beta1.PhasePending,
			map[string]string{"Ready": "False Pending", "MachineReady": "False NoMachine", "Scheduled": "True InSchedule", "NodeTainted": "True NoTaints"},
			"Creating the Machine", kstatus.InProgressStatus},
		{"bootstrap not ready", inSchedule().withMachine(t, "{conditions: [{type: BootstrapConfigReady, status: 'False', message: no join token}]}"),
			v1beta1.PhasePending, map[string]string{"Ready": "False WaitingForBootstrap", "MachineReady": "False WaitingForBootstrap"},
			"no join token", kstatus.InProgressStatus},
		{"host not set up", inSchedule().withMachine(t, "{initialization: {bootstrapDataSecretCreated: true}, conditions: [{type: InfrastructureReady, status: 'False', message: no route to host}]}"),
			v1beta1.PhasePending, map[string]string{"Ready": "False WaitingForInfrastructure"}, "no route to host", kstatus.InProgressStatus},
		{"host not set up, no message", inSchedule().withMachine(t, "{initialization: {bootstrapDataSecretCreated: true}}"),
			v1beta1.PhasePending, map[string]string{"Ready": "False WaitingForInfrastructure"}, "Waiting for the infrastructure provider to set up the host", kstatus.InProgressStatus},
		{"no Node yet", inSchedule().withMachine(t, provisioned),
			v1beta1.PhasePending, map[string]string{"Ready": "False WaitingForNode"}, "Waiting for the Node to join its cluster", kstatus.InProgressStatus},
		{"Node of the Machine gone", inSchedule().withMachine(t, provisioned).with(func(s *scope) { s.nodeGone = true }),
			v1beta1.PhasePending, map[string]string{"Ready": "False NodeGone"}, "no longer exists in the child cluster", kstatus.InProgressStatus},
		{"Node not Ready", inSchedule().withNode(t, corev1.ConditionUnknown, "Kubelet stopped posting node status."),
			v1beta1.PhasePending, map[string]string{"Ready": "False NodeNotReady", "MachineReady": "False NodeNotReady"},
			"Kubelet stopped posting node status.", kstatus.InProgressStatus},
		{"Node Ready", inSchedule().withNode(t, corev1.ConditionTrue, ""),
			v1beta1.PhaseActive, map[string]string{"Ready": "True NodeReady", "MachineReady": "True NodeReady"}, "", kstatus.CurrentStatus},
		{"Machine being deleted", inSchedule().withNode(t, corev1.ConditionTrue, "").with(func(s *scope) {
			s.machine.SetDeletionTimestamp(&metav1.Time{Time: noon})
		}), v1beta1.PhasePending, map[string]string{"Ready": "False MachineDeleting"}, "to be deleted", kstatus.InProgressStatus},
		{"child cluster unreachable", inSchedule().withMachine(t, provisioned).with(wantsTaint).with(func(s *scope) {
			s.setReachable(errors.New("connection refused"))
			s.before.Status.Phase = v1beta1.PhaseActive
			s.sm.Status.NodeRef = &v1beta1.NodeReference{Name: "ws-1"}
		}), v1beta1.PhaseActive, map[string]string{
			"Ready": "Unknown NotConnected", "MachineReady": "Unknown NotConnected", "NodeTainted": "Unknown NotConnected", "ChildClusterReachable": "False NotConnected",
		}, "connection refused", kstatus.InProgressStatus},
		{"taints not applied", inSchedule().withNode(t, corev1.ConditionTrue, "").with(wantsTaint).with(func(s *scope) { s.taints.Change = true }),
			v1beta1.PhaseActive, map[string]string{"Ready": "False ApplyingTaints", "MachineReady": "True NodeReady"}, "when the Node is Ready", kstatus.InProgressStatus},
		{"taints applied", inSchedule().withNode(t, corev1.ConditionTrue, "").with(wantsTaint),
			v1beta1.PhaseActive, map[string]string{"Ready": "True NodeReady", "NodeTainted": "True TaintsApplied"}, "", kstatus.CurrentStatus},
		{"taint refused", inSchedule().withNode(t, corev1.ConditionTrue, "").with(wantsTaint).with(func(s *scope) {
			s.taintErr = apierrors.NewForbidden(schema.GroupResource{Resource: "nodes"}, "ws-1", errors.New("no"))
		}),
			v1beta1.PhaseActive, map[string]string{"Ready": "False ApplyingTaints"}, "rejected the request: Forbidden", kstatus.InProgressStatus},
		{"taint of another client", inSchedule().withNode(t, corev1.ConditionTrue, "").with(wantsTaint).with(func(s *scope) { s.taints = conflict }),
			v1beta1.PhaseActive, map[string]string{
				"Ready": "False TaintOwnershipConflict", "NodeTainted": "False TaintOwnershipConflict", "TaintOwnershipConflict": "True ValueDiffers",
			}, `a:NoSchedule is "x" on the Node and "1" in spec.nodeTaints`, kstatus.InProgressStatus},
		{"out of schedule", inSchedule().with(func(s *scope) {
			s.sm.Status.InSchedule, s.sm.Status.NextActivation = false, new(metav1.NewTime(noon.Add(time.Hour)))
		}), v1beta1.PhaseInactive, map[string]string{"Ready": "True OutOfSchedule", "Scheduled": "False OutOfSchedule"}, "Out of schedule until 2026-04-20T13:00:00Z", kstatus.CurrentStatus},
		{"schedule open, but disabled", inSchedule().with(func(s *scope) { s.sm.Spec.Schedule.Enabled = new(false) }),
			v1beta1.PhaseDisabled, map[string]string{"Ready": "True ScheduleDisabled", "Scheduled": "False ScheduleDisabled"}, "spec.schedule.enabled is false", kstatus.CurrentStatus},
		{"held out after a reclaim", inSchedule().with(func(s *scope) { s.sm.Status.Reclaim = held }),
			v1beta1.PhaseDisabled, map[string]string{"Ready": "True EmergencyReclaim", "Scheduled": "True InSchedule"}, "Reclaimed by its owner", kstatus.CurrentStatus},
		{"kill switch", inSchedule().with(func(s *scope) { s.sm.Spec.KillSwitch = true }),
			v1beta1.PhaseTerminated, map[string]string{"Ready": "True KillSwitch"}, "spec.killSwitch is true", kstatus.CurrentStatus},
		{"end of the schedule", inSchedule().withNode(t, corev1.ConditionTrue, "").with(func(s *scope) { s.sm.Status.InSchedule = false }),
			v1beta1.PhaseShuttingDown, map[string]string{"Ready": "False ShuttingDown"}, "", kstatus.InProgressStatus},
		{"a zone that does not exist", inSchedule().withNode(t, corev1.ConditionTrue, "").with(func(s *scope) {
			s.fault = errors.Join(&Fault{Reason: v1beta1.ReasonInvalidSchedule, Message: "spec.schedule.timezone: no zone Mars/Phobos"})
		}), v1beta1.PhaseError, map[string]string{
			"Ready": "False InvalidSchedule", "Scheduled": "Unknown InvalidSchedule", "Stalled": "True InvalidSchedule", "MachineReady": "True NodeReady",
		}, "no zone Mars/Phobos", kstatus.FailedStatus},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.scope.show()
			status := tt.scope.sm.Status
			require.Equal(t, tt.phase, status.Phase)
			for kind, want := range tt.conditions {
				c := meta.FindStatusCondition(status.Conditions, kind)
				require.NotNil(t, c, kind)
				require.Equal(t, want, string(c.Status)+" "+c.Reason, kind)
			}
			for _, c := range status.Conditions {
				require.NotEmpty(t, c.Reason, c.Type)
				require.NotEqual(t, metav1.ConditionStatus(""), c.Status, c.Type)
			}
			require.Contains(t, meta.FindStatusCondition(status.Conditions, "Ready").Message, tt.says)
			if status.Reclaim == nil { // otherwise the message is about the reclaim
				require.Contains(t, status.Message, tt.says)
			}
			require.EqualValues(t, 3, meta.FindStatusCondition(status.Conditions, "Ready").ObservedGeneration)
			require.Equal(t, tt.kstatus, kstatusOf(t, tt.scope.sm))
		})
	}
}

func kstatusOf(t *testing.T, sm *v1beta1.ScheduledMachine) kstatus.Status {
	t.Helper()
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(sm)
	require.NoError(t, err)
	result, err := kstatus.Compute(&unstructured.Unstructured{Object: content})
	require.NoError(t, err)
	return result.Status
}

func TestConditions_RemovedWhenNoLongerTrue(t *testing.T) {
	s := inSchedule().withNode(t, corev1.ConditionTrue, "")
	s.taints.Conflicts = []taintConflict{{}}
	s.fault = &Fault{Reason: v1beta1.ReasonInvalidSpec}
	s.show()
	require.NotNil(t, meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionTaintOwnershipConflict))
	require.NotNil(t, meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionStalled))
	s.fault, s.taints = nil, taintPlan{}
	s.show()
	require.Nil(t, meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionTaintOwnershipConflict))
	require.Nil(t, meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionStalled))
}

func TestTaintConflict_KeptWhileNodeIsUnreadable(t *testing.T) {
	s := inSchedule().withNode(t, corev1.ConditionTrue, "")
	s.taints.Conflicts = []taintConflict{{}}
	s.show()
	s.node, s.taints = nil, taintPlan{}
	s.setReachable(errors.New("connection refused"))
	s.show()
	require.NotNil(t, meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionTaintOwnershipConflict))
}

func TestNodeMatters_IgnoresHeartbeats(t *testing.T) {
	node := nodeWith(corev1.ConditionTrue, "")
	matters := func(old, node *corev1.Node) bool {
		return nodeMatters(childcluster.NodeOf(old), childcluster.NodeOf(node))
	}
	node.Status.VolumesInUse = []corev1.UniqueVolumeName{"kubernetes.io/csi/disk-1"}
	beat := node.DeepCopy()
	beat.ResourceVersion = "2"
	beat.Status.Conditions[0].LastHeartbeatTime = metav1.NewTime(noon)
	beat.Annotations = map[string]string{"volumes.kubernetes.io/controller-managed-attach-detach": "true"}
	require.False(t, matters(node, beat))
	for name, change := range map[string]func(*corev1.Node){
		"Ready":      func(n *corev1.Node) { n.Status.Conditions[0].Status = corev1.ConditionUnknown },
		"taints":     func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: "a", Effect: "NoSchedule"}} },
		"UID":        func(n *corev1.Node) { n.UID = "another" },
		"providerID": func(n *corev1.Node) { n.Spec.ProviderID = "remote-machine://10.0.0.1:22" },
		"volumes":    func(n *corev1.Node) { n.Status.VolumesInUse = nil },
	} {
		changed := node.DeepCopy()
		change(changed)
		require.True(t, matters(node, changed), name)
	}
	require.True(t, matters(nil, node))
	require.True(t, matters(node, nil))
}
