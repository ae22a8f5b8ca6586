package drain

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// drainStart is in the middle of a second, unlike any creationTimestamp.
var drainStart = time.Date(2026, 4, 20, 8, 0, 0, 500_000_000, time.UTC)

type podEdit = func(*corev1.Pod)

// replacement returns a pod that a ReplicaSet has created during the drain, and that tolerates
// every taint.
func replacement(name string, edits ...podEdit) *corev1.Pod {
	pod := &corev1.Pod{
		Namespace: "shop", Name: name, UID: types.UID(name),
		Spec: corev1.PodSpec{NodeName: "ws-1", Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}},
	}
	for _, edit := range append([]podEdit{ownedBy("ReplicaSet", true), createdAfter(time.Minute)}, edits...) {
		edit(pod)
	}
	return pod
}

func ownedBy(kind string, controller bool) podEdit {
	return func(pod *corev1.Pod) {
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: kind, Name: "owner", Controller: &controller}}
	}
}

func createdAfter(d time.Duration) podEdit {
	return func(pod *corev1.Pod) { pod.CreationTimestamp = metav1.NewTime(drainStart.Add(d).Truncate(time.Second)) }
}

func tolerating(key string, effect corev1.TaintEffect) podEdit {
	return func(pod *corev1.Pod) {
		pod.Spec.Tolerations = []corev1.Toleration{{Key: key, Operator: corev1.TolerationOpExists, Effect: effect}}
	}
}

// writtenWith removes the tolerations, and records the fields that the pod's creator has set.
func writtenWith(fields string) podEdit {
	return func(pod *corev1.Pod) {
		pod.Spec.Tolerations, pod.ManagedFields = nil, []metav1.ManagedFieldsEntry{{FieldsV1: metav1.NewFieldsV1(fields)}}
	}
}

func mounting(source corev1.VolumeSource) podEdit {
	return func(pod *corev1.Pod) { pod.Spec.Volumes = []corev1.Volume{{VolumeSource: source}} }
}

func labelled(key, value string) podEdit {
	return func(pod *corev1.Pod) { pod.Labels = map[string]string{key: value} }
}

// passResult is what a Pass has returned, and the requests that it has sent.
type passResult struct {
	left                 string
	evictions, specLists int
}

// passOver runs one Pass over the pods. Each list with the pods' specs fails with listErr, if set.
func passOver(t *testing.T, rules []Rule, listErr error, pods ...client.Object) (result passResult) {
	t.Helper()
	api := interceptor.NewClient(apiserver.With(pods...), interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if _, withSpecs := list.(*corev1.PodList); withSpecs {
				if result.specLists++; listErr != nil {
					return listErr
				}
			}
			return c.List(ctx, list, opts...)
		},
	})
	answers := make(chan error, len(pods))
	left, err := Pass(t.Context(), connect(t, api), &childcluster.Node{Name: "ws-1"}, rules, drainStart, func(err error) { answers <- err })
	require.NoError(t, err)
	result.left, result.evictions = left.String(), len(answers)
	return result
}

func TestPass_IgnoresOnlyReplacementsThatPassTheCordon(t *testing.T) {
	ignored := passResult{specLists: 1}
	evicted := passResult{left: "terminating: shop/app", evictions: 1}
	evictedForItsSpec := passResult{left: "terminating: shop/app", evictions: 1, specLists: 1}
	completing := passResult{left: "not evicted, waiting for completion: shop/app"}
	rules := []Rule{{Behavior: WaitCompleted, Pods: []PodSelector{selecting("app=batch", "")}}}
	for name, tt := range map[string]struct {
		edit podEdit
		want passResult
	}{
		"of a ReplicaSet":                 {ownedBy("ReplicaSet", true), ignored},
		"of a StatefulSet":                {ownedBy("StatefulSet", true), ignored},
		"of an operator":                  {ownedBy("CloneSet", true), ignored},
		"from the drain's first second":   {createdAfter(0), ignored},
		"tolerates the cordon by key":     {tolerating(corev1.TaintNodeUnschedulable, ""), ignored},
		"tolerates every NoSchedule":      {tolerating("", corev1.TaintEffectNoSchedule), ignored},
		"with an emptyDir":                {mounting(corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}), ignored},
		"names its Node":                  {writtenWith(`{"f:spec":{"f:containers":{},"f:nodeName":{}}}`), ignored},
		"was bound by the scheduler":      {writtenWith(`{"f:spec":{"f:containers":{}}}`), evictedForItsSpec},
		"from before the drain":           {createdAfter(-time.Second), evicted},
		"of a Job":                        {ownedBy("Job", true), evicted},
		"with an owner but no controller": {ownedBy("ReplicaSet", false), evicted},
		"without an owner":                {func(pod *corev1.Pod) { pod.OwnerReferences = nil }, evicted},
		"without a toleration":            {func(pod *corev1.Pod) { pod.Spec.Tolerations = nil }, evictedForItsSpec},
		"tolerates another key":           {tolerating("example.org/batch", ""), evictedForItsSpec},
		"tolerates every NoExecute":       {tolerating("", corev1.TaintEffectNoExecute), evictedForItsSpec},
		"with a remote volume":            {mounting(corev1.VolumeSource{NFS: &corev1.NFSVolumeSource{}}), evictedForItsSpec},
		"wait-completed by label":         {labelled(podLabel, "wait-completed"), completing},
		"wait-completed by rule":          {labelled("app", "batch"), completing},
		"skipped":                         {labelled(podLabel, "skip"), passResult{}},
		"terminating": {func(pod *corev1.Pod) {
			pod.DeletionTimestamp, pod.DeletionGracePeriodSeconds, pod.Finalizers = &metav1.Time{Time: drainStart}, new(int64(30)), []string{"example.org/keep"}
		}, passResult{left: "terminating: shop/app"}},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, tt.want, passOver(t, rules, nil, replacement("app", tt.edit))) })
	}
}

func TestPass_ReplacementDoesNotDelayPodsOfAHigherOrder(t *testing.T) {
	rules := []Rule{{Behavior: Evict, Order: 1, Pods: []PodSelector{selecting("app=db", "")}}}
	got := passOver(t, rules, nil, replacement("app"), replacement("db", createdAfter(-time.Hour), labelled("app", "db")))
	require.Equal(t, passResult{left: "terminating: shop/db", evictions: 1, specLists: 1}, got)
}

func TestPass_AppliesTheRuleOfItsNamespaceToAReplacement(t *testing.T) {
	rules := []Rule{{Behavior: WaitCompleted, Pods: []PodSelector{selecting("", "team=batch")}}}
	shop := &corev1.Namespace{Name: "shop", Labels: map[string]string{"team": "batch"}}
	require.Equal(t, passResult{left: "not evicted, waiting for completion: shop/app"}, passOver(t, rules, nil, shop, replacement("app")))
}

func TestPass_EvictsAllPodsIfTheirSpecsCannotBeListed(t *testing.T) {
	got := passOver(t, nil, errors.New("the response is too large"), replacement("app"), replacement("db", createdAfter(-time.Hour)))
	require.Equal(t, passResult{left: "terminating: shop/app, shop/db", evictions: 2, specLists: 1}, got)
}
