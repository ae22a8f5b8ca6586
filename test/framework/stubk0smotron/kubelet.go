package stubk0smotron

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// machineNameLabel is the label that k0smotron sets on a worker's Node through k0s.
const machineNameLabel = "k0smotron.io/machine-name"

// heartbeatInterval is the time between two status updates of a Node.
const heartbeatInterval = 10 * time.Second

// podKillTime is the minimum time in which containers end that ignore SIGTERM.
const podKillTime = 2 * time.Second

// kubelet runs from the join of a host until it is stopped.
type kubelet struct {
	// client has the identity of the Node, so the Node authorizer and NodeRestriction apply to it.
	client kubernetes.Interface
	node   string
}

func (k *kubelet) register(ctx context.Context, address, providerID string) error {
	machineID := sha256.Sum256([]byte(address))
	_, err := k.client.CoreV1().Nodes().Create(ctx, &corev1.Node{
		Name:   k.node,
		Labels: map[string]string{machineNameLabel: k.node, corev1.LabelHostname: k.node, corev1.LabelOSStable: "linux"},
		Spec:   corev1.NodeSpec{ProviderID: providerID},
		Status: corev1.NodeStatus{
			Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address}},
			Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, Reason: "KubeletReady", LastTransitionTime: metav1.Now()}},
			NodeInfo:   corev1.NodeSystemInfo{MachineID: fmt.Sprintf("%x", machineID[:16]), KubeletVersion: "v1.37.2"},
		},
	}, metav1.CreateOptions{})
	return client.IgnoreAlreadyExists(err)
}

// run sends heartbeats and handles the Node's pods until ctx ends. A running kubelet does not
// register again after its Node was deleted.
func (k *kubelet) run(ctx context.Context) {
	go wait.UntilWithContext(ctx, func(ctx context.Context) {
		const beat = `{"status":{"conditions":[{"type":"Ready","status":"True","lastHeartbeatTime":%q}]}}`
		_, _ = k.client.CoreV1().Nodes().PatchStatus(ctx, k.node, fmt.Appendf(nil, beat, time.Now().Format(time.RFC3339))) // the next one follows
	}, heartbeatInterval)
	own := fields.OneTermEqualSelector("spec.nodeName", k.node)
	_, pods := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(k.client.CoreV1().RESTClient(), "pods", metav1.NamespaceAll, own),
		ObjectType:    &corev1.Pod{},
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(pod any) { k.sync(ctx, pod.(*corev1.Pod)) },
			UpdateFunc: func(_, pod any) { k.sync(ctx, pod.(*corev1.Pod)) },
		},
	})
	pods.RunWithContext(ctx)
}

// sync removes a deleted pod after its containers have ended.
func (k *kubelet) sync(ctx context.Context, pod *corev1.Pod) {
	if grace := pod.DeletionGracePeriodSeconds; grace == nil || *grace == 0 {
		return
	}
	go func() {
		for pause(ctx, podKillTime) == nil {
			err := k.remove(ctx, pod)
			if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
				return
			}
		}
	}()
}

// remove deletes a pod. One with finalizers stays, so it gets its final phase first: a Job waits for
// that before it creates a replacement.
func (k *kubelet) remove(ctx context.Context, pod *corev1.Pod) error {
	pods := k.client.CoreV1().Pods(pod.Namespace)
	if len(pod.Finalizers) > 0 {
		if _, err := pods.Patch(ctx, pod.Name, types.MergePatchType, []byte(`{"status":{"phase":"Failed"}}`), metav1.PatchOptions{}, "status"); err != nil {
			return err
		}
	}
	options := metav1.DeleteOptions{GracePeriodSeconds: new(int64), Preconditions: metav1.NewUIDPreconditions(string(pod.UID))}
	return pods.Delete(ctx, pod.Name, options)
}
