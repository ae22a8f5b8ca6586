package check

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// schedulerDelay is how long a pod may wait for a new Node. The scheduler retries within ten seconds.
const schedulerDelay = 30 * time.Second

// dns reports a cluster whose pods resolve no names. Without a Ready Node no pod needs DNS, so then it
// only reports taints that will keep DNS from the machines.
func (c cluster) dns(ctx context.Context, nodes map[string]node, machines []*machine, now time.Time) []Finding {
	const show = "kubectl -n kube-system describe deployment coredns"
	list, err := c.api.CoreV1().Pods(metav1.NamespaceSystem).List(ctx, metav1.ListOptions{LabelSelector: "k8s-app in (kube-dns, coredns)"})
	if err != nil {
		return c.unchecked("Pods", err)
	}
	pods := slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool { return hasEnded(&pod) })
	if slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return runsOrStarts(&pod, now) }) {
		return nil
	}
	if len(pods) > 0 && pods[0].Spec.NodeName == "" && allRepel(machines, &pods[0]) {
		return warning(c.title()+" has no running DNS, because the DNS pods do not tolerate spec.nodeTaints; add a worker that is never lent",
			c.command(fault{}.command(&pods[0])))
	}
	hasReadyNode := slices.ContainsFunc(slices.Collect(maps.Values(nodes)), func(n node) bool { return n.ready == corev1.ConditionTrue })
	if !hasReadyNode || allHaveJustJoined(machines, now) {
		return nil
	}
	cause, next := whyNoneIsReady(pods, now)
	if len(pods) == 0 {
		cause = "no pod in kube-system has the label k8s-app=kube-dns"
	}
	return warning(c.title()+" has no running DNS: "+cmp.Or(cause, "its pods are not scheduled"), c.command(cmp.Or(next, show)))
}

func runsOrStarts(pod *corev1.Pod, now time.Time) bool {
	_, fails := faultOf(pod, now)
	return pod.Spec.NodeName != "" && !fails
}

// allHaveJustJoined reports whether machines are lent, and the scheduler may not have used one yet. A
// Node takes pods from the moment at which its agent is armed.
func allHaveJustJoined(machines []*machine, now time.Time) bool {
	lent := slices.DeleteFunc(slices.Clone(machines), func(sm *machine) bool { return sm.Status.NodeRef == nil })
	return len(lent) > 0 && !slices.ContainsFunc(lent, func(sm *machine) bool {
		agent := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady)
		return agent == nil || now.Sub(agent.LastTransitionTime.Time) > schedulerDelay
	})
}

// allRepel reports whether there are machines, and each has a taint that keeps a pod away.
func allRepel(machines []*machine, pod *corev1.Pod) bool {
	repels := func(t v1beta1.NodeTaint) bool {
		taint := &corev1.Taint{Key: t.Key, Value: t.Value, Effect: t.Effect}
		return t.Effect != corev1.TaintEffectPreferNoSchedule &&
			!slices.ContainsFunc(pod.Spec.Tolerations, func(of corev1.Toleration) bool { return of.ToleratesTaint(klog.Background(), taint, true) })
	}
	return len(machines) > 0 && !slices.ContainsFunc(machines, func(sm *machine) bool { return !slices.ContainsFunc(sm.Spec.NodeTaints, repels) })
}
