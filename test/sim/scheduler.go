package sim

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// PodNamespace has the pods that the scheduler creates. They have the label app=work.
const PodNamespace = "work"

// scheduler simulates the child cluster's control plane: it fills every host's Node that takes
// pods, notices Nodes that no longer report, and collects pods whose Node is gone. Its maps are by
// the Node's name.
type scheduler struct {
	w       *World
	pending map[string]bool
	pods    map[string]map[types.UID]*corev1.Pod
	// silent is when the last heartbeat arrived.
	silent  map[string]time.Time
	created int
}

func newScheduler(w *World) *scheduler {
	return &scheduler{w: w, pending: map[string]bool{}, pods: map[string]map[types.UID]*corev1.Pod{}, silent: map[string]time.Time{}}
}

func (s *scheduler) podChanged(change apiserver.Change) {
	pod := change.Object().(*corev1.Pod)
	name := pod.Spec.NodeName
	if s.pods[name] == nil {
		s.pods[name] = map[types.UID]*corev1.Pod{}
	}
	if s.pods[name][pod.UID] = pod; change.New == nil {
		delete(s.pods[name], pod.UID)
	}
	if h := s.w.byNode[name]; h != nil && h.k0s != nil {
		h.k0s.sync(pod.UID)
	}
	s.wake(name)
}

// wake reconciles a Node soon.
func (s *scheduler) wake(name string) {
	if s.w.byNode[name] == nil || s.pending[name] {
		return
	}
	s.pending[name] = true
	s.w.loop.After(s.w.between(time.Second, 2*time.Second, name, "scheduler"), func() {
		delete(s.pending, name)
		switch node := s.w.Node(name); {
		case node == nil:
			// With the delay above, 40 to 60 s as in Kubernetes.
			s.w.loop.After(s.w.between(39*time.Second, 58*time.Second, name, "collector"), func() { s.collect(name) })
		case outOfService(node):
			s.w.loop.After(2*time.Second, func() { s.collect(name) })
		case schedulable(node):
			s.fill(name)
		}
	})
}

func outOfService(node *corev1.Node) bool {
	return readyOf(node) != corev1.ConditionTrue &&
		slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeOutOfService })
}

// schedulable reports whether a Node takes pods. They tolerate the taints of users, and not those of
// Kubernetes or the product.
func schedulable(node *corev1.Node) bool {
	return readyOf(node) == corev1.ConditionTrue && !node.Spec.Unschedulable && !underPressure(node) && !slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool {
		return t.Effect != corev1.TaintEffectPreferNoSchedule && (strings.HasPrefix(t.Key, "node.kubernetes.io/") || strings.HasPrefix(t.Key, v1beta1.GroupVersion.Group))
	})
}

func (s *scheduler) fill(name string) {
	staying := slices.DeleteFunc(s.podsOf(name), func(pod *corev1.Pod) bool { return pod.DeletionTimestamp != nil })
	for range s.w.byNode[name].Capacity - len(staying) {
		s.created++
		_, _ = s.w.child.Create(&corev1.Pod{ // the name is new
			Namespace: PodNamespace, Name: name + "-" + strconv.Itoa(s.created), Labels: map[string]string{"app": "work"},
			Spec:   corev1.PodSpec{NodeName: name},
			Status: corev1.PodStatus{Phase: corev1.PodRunning},
		})
	}
}

// collect removes the pods of a Node that is gone or out of service.
func (s *scheduler) collect(name string) {
	if node := s.w.Node(name); node == nil || outOfService(node) {
		for _, pod := range s.podsOf(name) {
			s.w.removePod(pod)
		}
	}
}

// watch has a Node's status become Unknown unless its kubelet reports again, and its pods leave
// five minutes later.
func (s *scheduler) watch(name string) {
	since, node := time.Now(), s.w.Node(name)
	s.silent[name] = since
	silent := func() bool {
		h, now := s.w.byNode[name], s.w.Node(name)
		return h != nil && h.reports != name && s.silent[name].Equal(since) && node != nil && now != nil && now.UID == node.UID
	}
	unknown := s.w.between(40*time.Second, 50*time.Second, name, "lost")
	s.w.loop.After(unknown, func() {
		if silent() {
			s.w.setReady(name, corev1.ConditionUnknown)
		}
	})
	s.w.loop.After(unknown+5*time.Minute, func() {
		if !silent() {
			return
		}
		for _, pod := range s.podsOf(name) {
			_ = s.w.child.Delete(podKind(), client.ObjectKeyFromObject(pod), &client.DeleteOptions{}) // it was there just now
		}
	})
}

func (s *scheduler) podsOf(node string) []*corev1.Pod {
	return slices.SortedFunc(maps.Values(s.pods[node]), func(a, b *corev1.Pod) int { return strings.Compare(a.Name, b.Name) })
}

func (w *World) removePod(pod *corev1.Pod) {
	_ = w.child.Delete(podKind(), client.ObjectKeyFromObject(pod), &client.DeleteOptions{GracePeriodSeconds: new(int64(0))}) // gone is gone
}
