package main

import (
	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	podsPerNode = 110
	// parallelDeletes is the number of concurrent requests of the loop to compare with.
	parallelDeletes = 48
)

// fill creates pods on Nodes. The returned function removes those that remain.
func (b bench) fill(nodes ...lent) (empty func()) {
	for _, l := range nodes {
		b.OK(each(writers, named(metav1.NamespaceDefault, l.Name, podsPerNode), func(pod types.NamespacedName) error {
			return b.env.ChildAdmin.Create(b.Ctx, &corev1.Pod{
				Namespace: pod.Namespace, Name: pod.Name,
				Spec: corev1.PodSpec{NodeName: l.Name, Containers: []corev1.Container{{Name: "main", Image: "registry.example.org/main"}}},
			})
		}))
	}
	return func() {
		for _, l := range nodes {
			b.OK(b.deletePods(b.podsOn(l), 0))
		}
	}
}

func onNode(l lent) client.ListOption { return client.MatchingFields{"spec.nodeName": l.Name} }

// podsOn may be called by any goroutine.
func (b bench) podsOn(l lent) []corev1.Pod {
	var pods corev1.PodList
	assert.NoError(b, b.env.ChildAdmin.List(b.Ctx, &pods, onNode(l)))
	return pods.Items
}

// deletePods deletes pods in parallel. With a grace period of 0 they disappear immediately, as if
// their kubelet had ended their containers.
func (b bench) deletePods(pods []corev1.Pod, grace client.GracePeriodSeconds) error {
	return each(parallelDeletes, pods, func(pod corev1.Pod) error { return client.IgnoreNotFound(b.env.ChildAdmin.Delete(b.Ctx, &pod, grace)) })
}
