package sim

import (
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/protection"
)

// KubeRouter returns the DaemonSet of the network plugin that the child cluster of a new World has.
func KubeRouter() *appsv1.DaemonSet {
	router := &appsv1.DaemonSet{Namespace: metav1.NamespaceSystem, Name: "kube-router"}
	router.Spec.Template.Spec.Containers = []corev1.Container{{Name: "kube-router"}}
	return router
}

// PodSecurity returns the admission policies and bindings that the child cluster of a new World has.
// They refuse nothing there.
func PodSecurity() (objects []client.Object) {
	for _, policy := range protection.Policies() {
		objects = append(objects, &admissionv1.ValidatingAdmissionPolicy{Name: policy.Name},
			&admissionv1.ValidatingAdmissionPolicyBinding{
				Name: policy.Binding,
				Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: policy.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny}},
			})
	}
	return objects
}
