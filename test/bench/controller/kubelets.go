package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// heartbeatInterval is the interval at which a kubelet renews its lease.
const heartbeatInterval = 10 * time.Second

// register creates a Ready Node of realistic size, which mostly consists of images.
func (f fleet) register(l lent) error {
	node := &corev1.Node{
		Name: l.Name, Labels: map[string]string{
			clusterLabel: l.Namespace, corev1.LabelHostname: l.Name, corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64",
		},
		Spec: corev1.NodeSpec{ProviderID: "remote-machine://192.0.2.1:22"},
		Status: corev1.NodeStatus{
			Addresses:  []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: l.Name}},
			NodeInfo:   corev1.NodeSystemInfo{KubeletVersion: "v1.37.2", MachineID: l.Name, OperatingSystem: "linux", Architecture: "amd64"},
			Conditions: conditions(),
		},
	}
	for i := range 50 { // as reported by a kubelet
		image := fmt.Sprintf("registry.example.org/team/application-%02d", i)
		node.Status.Images = append(node.Status.Images, corev1.ContainerImage{
			Names: []string{image + "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", image + ":v1"}, SizeBytes: 1 << 27,
		})
	}
	return f.env.ChildAdmin.Create(f.Ctx, node)
}

func conditions() []corev1.NodeCondition {
	now := metav1.Now()
	var all []corev1.NodeCondition
	for kind, status := range map[corev1.NodeConditionType]corev1.ConditionStatus{
		corev1.NodeMemoryPressure: corev1.ConditionFalse, corev1.NodeDiskPressure: corev1.ConditionFalse,
		corev1.NodePIDPressure: corev1.ConditionFalse, corev1.NodeReady: corev1.ConditionTrue,
	} {
		all = append(all, corev1.NodeCondition{Type: kind, Status: status, Reason: "Bench", LastHeartbeatTime: now})
	}
	return all
}

// heartbeat renews the leases and the agents' states, and updates the Nodes in every nth round.
func (f fleet) heartbeat(machines []lent, nth int, stop <-chan struct{}) (err error) {
	ticks := time.Tick(heartbeatInterval / time.Duration(len(machines)))
	for tick := 0; err == nil; tick++ {
		select {
		case <-stop:
			return nil
		case <-ticks:
		}
		l, round := machines[tick%len(machines)], tick/len(machines)
		err = f.renew(l)
		if (round+tick)%nth == 0 {
			beat, _ := json.Marshal(map[string]any{"status": map[string]any{"conditions": conditions()}}) // API types can be encoded
			err = errors.Join(err, f.env.ChildAdmin.Status().Patch(f.Ctx, nodeOf(l), client.RawPatch(types.StrategicMergePatchType, beat)))
		}
		if (round+tick)%int(reclaim.RenewInterval/heartbeatInterval) == 0 {
			err = errors.Join(err, f.reportAgent(l, time.Now().UTC().Format(time.RFC3339)))
		}
	}
	return err
}

func (f fleet) renew(l lent) error {
	lease := &coordinationv1.Lease{
		Namespace: corev1.NamespaceNodeLease, Name: l.Name,
		Spec: coordinationv1.LeaseSpec{HolderIdentity: &l.Name, LeaseDurationSeconds: new(int32(40))},
	}
	err := f.env.ChildAdmin.Patch(f.Ctx, lease.DeepCopy(), merge(`{"spec":{"renewTime":%q}}`, time.Now().UTC().Format(metav1.RFC3339Micro)))
	if apierrors.IsNotFound(err) {
		return f.env.ChildAdmin.Create(f.Ctx, lease)
	}
	return err
}

// reportAgent writes the state of an armed agent. Without renewedAt it never expires.
func (f fleet) reportAgent(l lent, renewedAt string) error {
	state, _ := json.Marshal(reclaim.AgentState{State: reclaim.StateArmed, ConfigHash: reclaim.ConfigFor([]string{"java"}).Hash(), RenewedAt: renewedAt}) // strings alone
	return f.env.ChildAdmin.Patch(f.Ctx, nodeOf(l), merge(`{"metadata":{"annotations":{%q:%q}}}`, reclaim.AnnotationAgentState, state))
}

// annotate writes the request to a Node, like the agent.
func (f fleet) annotate(l lent) error {
	return f.env.ChildAdmin.Patch(f.Ctx, nodeOf(l), merge(`{"metadata":{"annotations":{%q:"true",%q:"process-match: java",%q:%q}}}`,
		reclaim.AnnotationRequested, reclaim.AnnotationReason, reclaim.AnnotationRequestedAt, time.Now().UTC().Format(time.RFC3339Nano)))
}
