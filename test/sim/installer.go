package sim

import (
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Installer returns the DaemonSet that the child cluster of a new World has.
func Installer() *appsv1.DaemonSet {
	const name = "5spot-reclaim-agent"
	return &appsv1.DaemonSet{Namespace: reclaim.Namespace, Name: name, Labels: map[string]string{"app.kubernetes.io/name": name}}
}

// DeleteInstaller deletes the DaemonSet. Its pods uninstall the agents of the hosts, which report that
// they have stopped, and no later join installs one.
func (w *World) DeleteInstaller(hosts ...*Host) {
	require.NoError(w.t, w.Child.Delete(w.t.Context(), Installer()))
	for _, h := range hosts {
		if h.agent.armed && h.online() {
			h.agent.annotate(map[string]string{reclaim.AnnotationAgentState: `{"state":"standby"}`})
		}
		h.agent.installed = false
		h.Break(AgentDead)
	}
}

// pull returns how long the installer's image takes. Only a slow one gets a pod.
func (a *agent) pull() time.Duration {
	h := a.h
	if a.installed || h.PullTime == 0 {
		return 0
	}
	pod := &corev1.Pod{ObjectMeta: Installer().ObjectMeta, Spec: corev1.PodSpec{NodeName: h.nodeName}}
	pod.Name += "-" + h.Name
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ContainerCreating"}}}}
	h.w.removePod(pod)
	_, _ = h.w.child.Create(pod) // there is none
	h.during(h.PullTime, func() {
		h.w.child.Mutate(podKind(), client.ObjectKeyFromObject(pod), func(o client.Object) {
			o.(*corev1.Pod).Status.ContainerStatuses[0].State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}
		})
	})
	return h.PullTime
}

// RollOutBrokenAgent updates the installer to a release whose agent crashes. Like the DaemonSet
// controller, it goes on while fewer than maxUnavailable Nodes have it. undo rolls it back.
func (w *World) RollOutBrokenAgent(hosts []*Host, maxUnavailable int) (undo func()) {
	updated, undone := 0, false
	report := func(updated int) {
		w.child.Mutate(schema.GroupKind{Group: appsv1.GroupName, Kind: "DaemonSet"}, client.ObjectKeyFromObject(Installer()), func(o client.Object) {
			o.(*appsv1.DaemonSet).Status = appsv1.DaemonSetStatus{CurrentNumberScheduled: int32(len(hosts)), UpdatedNumberScheduled: int32(updated)}
		})
	}
	var step func()
	step = func() {
		if undone {
			return
		}
		unavailable := len(slices.DeleteFunc(slices.Clone(hosts[:updated]), func(h *Host) bool { return h.node == nil }))
		for ; unavailable < maxUnavailable && updated < len(hosts); unavailable, updated = unavailable+1, updated+1 {
			hosts[updated].Break(AgentDead)
		}
		report(updated)
		w.loop.After(10*time.Second, step)
	}
	step()
	return func() {
		undone = true
		report(len(hosts))
		for _, h := range hosts {
			h.Repair(AgentDead)
		}
	}
}
