package stubk0smotron

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// create creates running pods on a Node, in place of the scheduler and the workload controllers.
// Their names contain the UID of the Machine, so that they differ from those of an earlier one.
func (p Pods) create(ctx context.Context, admin kubernetes.Interface, machine client.Object) error {
	const running = `{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}`
	pods := admin.CoreV1().Pods(metav1.NamespaceDefault)
	for i := range p.Count {
		pod := &corev1.Pod{
			Name: fmt.Sprintf("%s-%.5s-%d", p.Name, machine.GetUID(), i), Labels: p.Labels,
			Spec: corev1.PodSpec{NodeName: machine.GetName(), Containers: []corev1.Container{{Name: "main", Image: "example.test/main"}}},
		}
		if _, err := pods.Create(ctx, pod, metav1.CreateOptions{}); client.IgnoreAlreadyExists(err) != nil {
			return err
		}
		if _, err := pods.Patch(ctx, pod.Name, types.MergePatchType, []byte(running), metav1.PatchOptions{}, "status"); err != nil {
			return err
		}
	}
	if !p.ForbidEviction {
		return nil
	}
	return p.forbidEviction(ctx, admin)
}

// forbidEviction creates the budget with a status, like the disruption controller. Otherwise
// evictions would be refused because the budget was not processed yet.
func (p Pods) forbidEviction(ctx context.Context, admin kubernetes.Interface) error {
	budgets := admin.PolicyV1().PodDisruptionBudgets(metav1.NamespaceDefault)
	_, err := budgets.Create(ctx, &policyv1.PodDisruptionBudget{
		Name: p.Name,
		Spec: policyv1.PodDisruptionBudgetSpec{MaxUnavailable: new(intstr.FromInt32(0)), Selector: &metav1.LabelSelector{MatchLabels: p.Labels}},
	}, metav1.CreateOptions{})
	if client.IgnoreAlreadyExists(err) != nil {
		return err
	}
	status := fmt.Appendf(nil, `{"status":{"observedGeneration":1,"expectedPods":%d,"currentHealthy":%[1]d,"desiredHealthy":%[1]d}}`, p.Count)
	_, err = budgets.Patch(ctx, p.Name, types.MergePatchType, status, metav1.PatchOptions{}, "status")
	return err
}
