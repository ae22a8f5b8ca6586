package main

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// heartbeatInterval is the interval at which a kubelet renews its lease.
const heartbeatInterval = 10 * time.Second

// readyNode returns a Node of realistic size, which mostly consists of images.
func readyNode(l lent) *corev1.Node {
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: l.name, Labels: map[string]string{
			clusterLabel: l.cluster, corev1.LabelHostname: l.name, corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64",
		}},
		Spec: corev1.NodeSpec{ProviderID: "remote-machine://192.0.2.1:22"},
		Status: corev1.NodeStatus{
			Addresses:  []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: l.name}},
			NodeInfo:   corev1.NodeSystemInfo{KubeletVersion: "v1.37.2", MachineID: l.name, OperatingSystem: "linux", Architecture: "amd64"},
			Conditions: conditions(),
		},
	}
	for i := range 50 { // as reported by a kubelet
		image := fmt.Sprintf("registry.example.org/team/application-%02d", i)
		node.Status.Images = append(node.Status.Images, corev1.ContainerImage{
			Names: []string{image + "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", image + ":v1"}, SizeBytes: 1 << 27,
		})
	}
	return node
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

// kubelets simulates the kubelets: it renews every lease each ten seconds, and updates the Node's
// status in every nth round.
type kubelets struct {
	fleet *fleet
	nth   int
}

// run starts the kubelets. The returned function stops them, and returns their error.
func (k kubelets) run(ctx context.Context) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var group sync.WaitGroup
	errs := make([]error, clusters)
	for i := range clusters {
		own := k.fleet.machines[i*k.fleet.perCluster : (i+1)*k.fleet.perCluster]
		group.Go(func() { errs[i] = k.heartbeat(ctx, own) })
	}
	return func() error {
		cancel()
		group.Wait()
		for _, err := range errs {
			if err != nil {
				return fmt.Errorf("simulating kubelets: %w", err)
			}
		}
		return nil
	}
}

func (k kubelets) heartbeat(ctx context.Context, machines []lent) error {
	ticker := time.NewTicker(heartbeatInterval / time.Duration(len(machines)))
	defer ticker.Stop()
	for tick := 0; ; tick++ {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		l, round := machines[tick%len(machines)], tick/len(machines)
		err := k.renew(ctx, l)
		if err == nil && (round+tick)%k.nth == 0 {
			err = k.report(ctx, l)
		}
		if err == nil && (round+tick)%int(reclaim.RenewInterval/heartbeatInterval) == 0 {
			err = k.fleet.reportAgent(ctx, l, time.Now().UTC().Format(time.RFC3339))
		}
		if err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// reportAgent writes the state of an armed agent. Without renewedAt it never expires.
func (f *fleet) reportAgent(ctx context.Context, l lent, renewedAt string) error {
	config := reclaim.ConfigFor([]string{"java"})
	state, err := json.Marshal(reclaim.AgentState{State: reclaim.StateArmed, ConfigHash: config.Hash(), RenewedAt: renewedAt})
	if err != nil {
		return err
	}
	return f.ChildAdmin.Patch(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: l.name}},
		merge(fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, reclaim.AnnotationAgentState, state)))
}

func (k kubelets) renew(ctx context.Context, l lent) error {
	lease := &coordinationv1.Lease{
		TypeMeta:   metav1.TypeMeta{APIVersion: "coordination.k8s.io/v1", Kind: "Lease"},
		ObjectMeta: metav1.ObjectMeta{Namespace: corev1.NamespaceNodeLease, Name: l.name},
		Spec:       coordinationv1.LeaseSpec{HolderIdentity: &l.name, LeaseDurationSeconds: ptr.To[int32](40)},
	}
	renew := merge(fmt.Sprintf(`{"spec":{"renewTime":%q}}`, time.Now().UTC().Format(metav1.RFC3339Micro)))
	err := k.fleet.ChildAdmin.Patch(ctx, lease.DeepCopy(), renew)
	if apierrors.IsNotFound(err) {
		return k.fleet.ChildAdmin.Create(ctx, lease)
	}
	return err
}

func (k kubelets) report(ctx context.Context, l lent) error {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: l.name}}
	beat, err := json.Marshal(map[string]any{"status": map[string]any{"conditions": conditions()}})
	if err != nil {
		return err
	}
	return k.fleet.ChildAdmin.Status().Patch(ctx, node, client.RawPatch(types.StrategicMergePatchType, beat))
}
