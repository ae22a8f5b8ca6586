package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// SM returns the ScheduledMachine with the host's name, or nil.
func (h *Host) SM() *v1beta1.ScheduledMachine { return h.scheduled }

// Phase returns the phase of the ScheduledMachine, or "".
func (h *Host) Phase() v1beta1.Phase {
	if h.scheduled == nil {
		return ""
	}
	return h.scheduled.Status.Phase
}

// Condition returns a condition of the ScheduledMachine, or an empty one.
func (h *Host) Condition(kind string) metav1.Condition {
	if h.scheduled == nil {
		return metav1.Condition{}
	}
	return *cmp.Or(meta.FindStatusCondition(h.scheduled.Status.Conditions, kind), &metav1.Condition{})
}

// Events returns the notes of the ScheduledMachine's events, by reason.
func (h *Host) Events() map[string][]string {
	notes := map[string][]string{}
	for _, event := range h.w.events[h.Name] {
		notes[event.Reason] = append(notes[event.Reason], event.Note)
	}
	return notes
}

// Machine returns the Machine with the host's name, or nil.
func (h *Host) Machine() *unstructured.Unstructured { return h.w.read(machineKind(), h.Name) }

// RemoteMachine returns the RemoteMachine with the host's name, or nil.
func (h *Host) RemoteMachine() *unstructured.Unstructured {
	return h.w.read(remoteMachineKind(), h.Name)
}

// WorkerConfig returns the K0sWorkerConfig with the host's name, or nil.
func (h *Host) WorkerConfig() *unstructured.Unstructured { return h.w.read(workerConfigKind(), h.Name) }

// Node returns the Node that the host was set up for last, or nil.
func (h *Host) Node() *corev1.Node { return h.node }

// AgentConfig returns the agent's ConfigMap for that Node, or nil.
func (h *Host) AgentConfig() *corev1.ConfigMap {
	name := types.NamespacedName{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(h.nodeName)}
	found, _ := h.w.child.Tables.Get(configMapKind(), name).(*corev1.ConfigMap)
	return found
}

// Schedulable reports whether that Node takes pods.
func (h *Host) Schedulable() bool { return schedulable(h.node) }

// Pods returns the pods that are bound to that Node, in the order of their names.
func (h *Host) Pods() []*corev1.Pod { return h.w.scheduler.podsOf(h.nodeName) }

// Containers returns how many pods have processes on the host, whatever the API server has.
func (h *Host) Containers() int { return len(h.containers) }

// Clean reports whether k0s is not installed.
func (h *Host) Clean() bool { return h.k0s == nil }

// Armed reports whether the start of a listed program makes a request.
func (h *Host) Armed() bool { return h.agent.armed }

// On reports whether the host is neither off nor asleep.
func (h *Host) On() bool { return h.power == on }

// Joins returns how many Machines the controller has created for the ScheduledMachine.
func (h *Host) Joins() int { return h.joins }

// Reclaims returns how many requests of the agent began a hold.
func (h *Host) Reclaims() int { return h.reclaims }

// Beside returns the longest time for which containers ran beside a listed program.
func (h *Host) Beside() time.Duration {
	if h.beside.since.IsZero() {
		return h.beside.longest
	}
	return max(h.beside.longest, time.Since(h.beside.since))
}

// Cluster returns the Cluster, or nil.
func (w *World) Cluster() *unstructured.Unstructured { return w.read(clusterKind(), ClusterName) }

// Node returns a Node, or nil.
func (w *World) Node(name string) *corev1.Node {
	node, _ := w.child.Tables.Get(nodeKind(), types.NamespacedName{Name: name}).(*corev1.Node)
	return node
}

// Metric returns the sum of the leader's series that have all the labels, each given as
// "name=value". Of a histogram it returns the count.
func (w *World) Metric(name string, labels ...string) float64 {
	w.t.Helper()
	families, err := w.leader.Registry.Gather()
	require.NoError(w.t, err)
	sum, found := 0.0, false
	for _, family := range families {
		if family.GetName() != name {
			continue
		}
		found = true
		for _, series := range family.GetMetric() {
			missing := len(labels)
			for _, label := range series.GetLabel() {
				if slices.Contains(labels, label.GetName()+"="+label.GetValue()) {
					missing--
				}
			}
			if missing == 0 {
				sum += series.GetCounter().GetValue() + series.GetGauge().GetValue() + float64(series.GetHistogram().GetSampleCount())
			}
		}
	}
	require.True(w.t, found, "the controller exports no metric %s", name)
	return sum
}
