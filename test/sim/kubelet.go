package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// machineNameLabel is on every Node whose host k0smotron set up.
const machineNameLabel = "k0smotron.io/machine-name"

// k0s is k0s as it is installed on a host's disk, with its kubelet.
type k0s struct {
	h *Host
	// machine is the name of the Machine that it was installed for, config its K0sWorkerConfig.
	machine    string
	config     *unstructured.Unstructured
	providerID string
	// guard is nil if the join has installed none.
	guard *guard
	// mounts are the claims of the containers that were started.
	mounts map[types.UID]string
	// credential is false when the join token had expired: the kubelet then never registers.
	credential bool
	// running is true while the kubelet runs and has registered. stopped lasts until the next boot.
	running, stopped bool
}

// online reports whether the host has the network and the credential for the child cluster.
func (h *Host) online() bool {
	return h.On() && !h.has(NoNetwork) && !h.has(NoAPI) && h.k0s != nil && h.k0s.credential
}

func (h *Host) kubeletOnline() bool { return h.online() && h.k0s.running }

// reconnect has the kubelet report soon.
func (h *Host) reconnect() {
	if k := h.k0s; k != nil {
		h.during(h.w.between(4*time.Second, 10*time.Second, h.Name, "kubelet"), k.report)
	}
}

// connected reports whether the kubelet's calls succeed.
func (k *k0s) connected() bool {
	return k.h.k0s == k && k.h.online() && !k.stopped && !k.h.w.faults.childAway
}

// report updates the Node and the containers. Only at its start does a kubelet create its Node.
func (k *k0s) report() {
	h := k.h
	switch {
	case !k.connected() || !k.running && h.has(NoRegistration):
		return
	case h.node == nil && !k.running:
		h.Note("kubelet: registers the Node")
		_, _ = h.w.child.Create(k.newNode()) // there is none
		h.during(2*time.Second, k.report)
	case h.has(NotReady):
		h.w.setReady(h.nodeName, corev1.ConditionFalse)
	default:
		h.w.setReady(h.nodeName, corev1.ConditionTrue)
	}
	k.running = true
	k.reportVolumes()
	for _, uid := range slices.Sorted(maps.Keys(h.containers)) {
		k.sync(uid)
	}
	for _, pod := range h.Pods() {
		k.sync(pod.UID)
	}
	h.agent.wake()
}

func (k *k0s) newNode() *corev1.Node {
	return &corev1.Node{
		Name: k.h.nodeName, Labels: map[string]string{machineNameLabel: k.machine},
		Spec:   corev1.NodeSpec{ProviderID: k.providerID, Taints: k.taints()},
		Status: corev1.NodeStatus{Conditions: readiness(corev1.ConditionFalse), NodeInfo: corev1.NodeSystemInfo{MachineID: "id-of-" + k.h.Name, KubeletVersion: text(k.config, "spec", "version")}},
	}
}

// taints returns those of k0s' flag --taints.
func (k *k0s) taints() []corev1.Taint {
	var taints []corev1.Taint
	for _, arg := range list(k.config, "args") {
		if values, ok := strings.CutPrefix(arg, "--taints="); ok {
			for taint := range strings.SplitSeq(values, ",") {
				pair, effect, _ := strings.Cut(taint, ":")
				key, value, _ := strings.Cut(pair, "=")
				taints = append(taints, corev1.Taint{Key: key, Value: value, Effect: corev1.TaintEffect(effect)})
			}
		}
	}
	return taints
}

func readiness(status corev1.ConditionStatus) []corev1.NodeCondition {
	return []corev1.NodeCondition{{Type: corev1.NodeReady, Status: status, LastTransitionTime: metav1.Now().Rfc3339Copy()}}
}

// readyOf returns the status of a Node's condition Ready, or "".
func readyOf(node *corev1.Node) corev1.ConditionStatus {
	if node == nil {
		return ""
	}
	for _, condition := range node.Status.Conditions {
		if condition.Type == corev1.NodeReady {
			return condition.Status
		}
	}
	return ""
}

// setReady changes the condition Ready of a Node, if it exists.
func (w *World) setReady(name string, status corev1.ConditionStatus) {
	if readyOf(w.Node(name)) != status {
		w.editNode(name, func(node *corev1.Node) { node.Status.Conditions = readiness(status) })
	}
}

func (k *k0s) pod(uid types.UID) *corev1.Pod { return k.h.w.scheduler.pods[k.h.nodeName][uid] }

func (k *k0s) wanted(uid types.UID) bool {
	pod := k.pod(uid)
	return pod != nil && pod.DeletionTimestamp == nil && pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed
}

// sync starts or ends a pod's containers. Between SIGTERM and SIGKILL a kubelet waits for at least
// two seconds.
func (k *k0s) sync(uid types.UID) {
	switch h := k.h; {
	case !k.running || !k.connected():
	case !k.wanted(uid) && h.containers[uid]:
		h.during(h.w.between(2*time.Second, 3*time.Second, string(uid)), func() { h.during(k.stall(), func() { k.end(uid) }) })
	case !k.wanted(uid) && k.pod(uid) != nil:
		h.during(10*time.Millisecond, func() { k.end(uid) })
	case k.wanted(uid) && !h.containers[uid]:
		h.during(time.Second, func() {
			if h.k0s == k && k.running && k.wanted(uid) {
				k.run(k.pod(uid))
			}
		})
	}
}

// stall is how much longer a kubelet before 1.37 needs for a pod once its Node is gone.
func (k *k0s) stall() time.Duration {
	if version := text(k.config, "spec", "version"); k.h.node == nil && version != "" && version < "v1.37" {
		return 10 * time.Second
	}
	return 0
}

func (k *k0s) run(pod *corev1.Pod) {
	k.h.containers[pod.UID] = true
	for _, volume := range pod.Spec.Volumes {
		if claim := volume.PersistentVolumeClaim; claim != nil {
			k.mounts[pod.UID] = claim.ClaimName
			k.reportVolumes()
		}
	}
	if pod.Status.Phase != corev1.PodRunning {
		k.setPhase(pod, corev1.PodRunning)
	}
}

func (k *k0s) setPhase(pod *corev1.Pod, phase corev1.PodPhase) {
	k.h.w.child.Mutate(podKind(), client.ObjectKeyFromObject(pod), func(o client.Object) { o.(*corev1.Pod).Status.Phase = phase })
}

// reportVolumes updates volumesInUse with the next status, which the kubelet sends every ten seconds.
func (k *k0s) reportVolumes() {
	const interval = 10 * time.Second
	if len(k.mounts) == 0 {
		return
	}
	k.h.during(time.Until(time.Now().Truncate(interval).Add(interval)), func() {
		var used []corev1.UniqueVolumeName
		for uid, claim := range k.mounts {
			if k.h.containers[uid] {
				used = append(used, corev1.UniqueVolumeName("kubernetes.io/csi/"+claim))
			}
		}
		if slices.Sort(used); k.connected() {
			k.h.w.editNode(k.h.nodeName, func(node *corev1.Node) { node.Status.VolumesInUse = used })
		}
	})
}

func (k *k0s) end(uid types.UID) {
	h := k.h
	if h.k0s != k || !k.running || h.has(PodsStuck) {
		return
	}
	delete(h.containers, uid)
	k.reportVolumes()
	pod := k.pod(uid)
	if pod == nil || pod.DeletionTimestamp == nil || !k.connected() {
		return
	}
	if len(pod.Finalizers) > 0 {
		k.setPhase(pod, corev1.PodFailed)
	}
	h.w.removePod(pod)
}

// reset ends everything of k0s on the host, as `k0s reset` does.
func (h *Host) reset() {
	clear(h.containers)
	h.k0s = nil
	h.agent.wake()
}
