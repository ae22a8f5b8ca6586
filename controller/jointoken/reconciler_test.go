package jointoken

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// cached returns the bootstrap data with a token, as the informer cache has it.
func cached(t *testing.T, token string) *corev1.Secret {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte("apiVersion: v1\nkind: Config\nusers:\n- name: kubelet-bootstrap\n  user:\n    token: " + token))
	require.NoError(t, errors.Join(err, w.Close()))
	data := "#cloud-config\nwrite_files:\n  - path: /etc/k0s.token\n    content: " + base64.StdEncoding.EncodeToString(packed.Bytes()) + "\n"
	var secret any = &corev1.Secret{Namespace: "team-a", Name: "ws-1", Data: map[string][]byte{"value": []byte(data)}}
	for range 2 {
		secret, err = StripSecret(secret)
		require.NoError(t, err)
	}
	return secret.(*corev1.Secret)
}

func TestStripSecret_KeepsOnlyTheID(t *testing.T) {
	for token, id := range map[string]string{"abc123.0123456789abcdef": "abc123", "../abc.0": "", "a": "", "[": ""} {
		secret := cached(t, token)
		require.Equal(t, id, secret.Annotations[idAnnotation])
		require.Empty(t, secret.Data)
	}
}

func TestReconcile_RevokesTokenThatIsNoLongerNeeded(t *testing.T) {
	for name, test := range map[string]struct {
		nodeAge, wait            time.Duration
		mapped, deleted, revoked bool
		rewritten, replaced      bool
	}{
		"joining":                        {wait: time.Hour},
		"registered":                     {mapped: true, revoked: true},
		"an older Node":                  {mapped: true, nodeAge: time.Hour},
		"an older Node, later":           {mapped: true, nodeAge: time.Hour, wait: olderNodeDelay, revoked: true},
		"deleted without a join":         {deleted: true, revoked: true},
		"renewed, and then deleted":      {deleted: true, wait: 60 * time.Hour, revoked: true},
		"data written twice":             {rewritten: true},
		"data written twice, registered": {rewritten: true, mapped: true, revoked: true},
		"the data of the next Machine":   {rewritten: true, replaced: true, revoked: true},
	} {
		now := time.Date(2026, 4, 20, 19, 0, 0, 0, time.UTC)
		sm := &v1beta1.ScheduledMachine{Namespace: "team-a", Name: "ws-1", UID: "1"}
		sm.Spec.BootstrapSpec.Kind = "K0sWorkerConfig"
		machine := capi.Machine(sm)
		machine.SetCreationTimestamp(metav1.NewTime(now))
		if test.mapped {
			machine.Object["status"] = map[string]any{"nodeRef": map[string]any{"name": "ws-1"}}
		}
		secret := &corev1.Secret{Namespace: "kube-system", Name: "bootstrap-token-abc123"}
		child := fake.NewFakeClient(secret, &corev1.Node{Name: "ws-1", CreationTimestamp: metav1.NewTime(now.Add(-test.nodeAge))})
		management, children := apiserver.With(sm, machine, cached(t, "abc123.0123456789abcdef")), childcluster.NewFake()
		r := &Reconciler{Client: management, Children: children.Cache, Now: func() time.Time { return now }}
		requeues := func() bool {
			result, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(sm)})
			require.NoError(t, err)
			return result.RequeueAfter > 0
		}
		require.True(t, requeues(), "%s: the child cluster is not connected", name)
		if test.deleted {
			require.NoError(t, management.Delete(t.Context(), machine))
		}
		if test.replaced {
			machine.SetUID("next")
		}
		if test.rewritten {
			r.Client = apiserver.With(sm, machine, cached(t, "def456.0123456789abcdef"))
		}
		now = now.Add(test.wait)
		children.Connect(childcluster.Key(sm), childcluster.FakeReader(child), child)
		require.Equal(t, !test.revoked || test.replaced, requeues(), name)
		require.Equal(t, test.revoked, child.Get(t.Context(), client.ObjectKeyFromObject(secret), secret) != nil, name)
	}
}

func TestReconcile_RetriesUntilARenewedTokenHasExpired(t *testing.T) {
	now, sm := time.Now(), &v1beta1.ScheduledMachine{Namespace: "team-a", Name: "ws-1", UID: "1"}
	sm.Spec.BootstrapSpec.Kind = "K0sWorkerConfig"
	machine := capi.Machine(sm)
	management := apiserver.With(sm, machine, cached(t, "abc123.0123456789abcdef"))
	r := &Reconciler{Client: management, Children: childcluster.NewFake().Cache, Now: func() time.Time { return now }}
	requeuesAfter := func(wait time.Duration) bool {
		now = now.Add(wait)
		result, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(sm)})
		require.NoError(t, err)
		return result.RequeueAfter > 0
	}
	require.True(t, requeuesAfter(0))
	require.NoError(t, management.Delete(t.Context(), machine))
	require.True(t, requeuesAfter(60*time.Hour), "the child cluster is not connected")
	require.True(t, requeuesAfter(lifetime))
	require.False(t, requeuesAfter(time.Second))
}

func TestReconcile_FollowsACorrectedKubeconfig(t *testing.T) {
	for name, test := range map[string]struct{ otherCluster, machineGone bool }{
		"it did not connect": {}, "it led to another cluster": {otherCluster: true}, "the Machine is gone": {machineGone: true},
	} {
		now, children := time.Now(), childcluster.NewFake()
		sm := &v1beta1.ScheduledMachine{Namespace: "team-a", Name: "ws-1", UID: "1"}
		sm.Spec.BootstrapSpec.Kind, sm.Spec.KubeconfigSecretRef = "K0sWorkerConfig", &v1beta1.SecretKeyReference{Name: "wrong"}
		machine := capi.Machine(sm)
		machine.Object["status"] = map[string]any{"nodeRef": map[string]any{"name": sm.Name}}
		r := &Reconciler{Children: children.Cache, Now: func() time.Time { return now }}
		reconcile := func() {
			r.Client, now = apiserver.With(sm, machine, cached(t, "abc123.0123456789abcdef")), now.Add(time.Hour)
			_, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(sm)})
			require.NoError(t, err)
		}
		if other := fake.NewFakeClient(); test.otherCluster {
			children.Connect(childcluster.Key(sm), childcluster.FakeReader(other), other)
		}
		reconcile()
		reconcile()

		if sm.Spec.KubeconfigSecretRef.Name = "right"; test.machineGone {
			machine.SetName("ws-2")
		}
		secret := &corev1.Secret{Namespace: "kube-system", Name: "bootstrap-token-abc123"}
		child := fake.NewFakeClient(secret)
		children.Connect(childcluster.Key(sm), childcluster.FakeReader(child), child)
		reconcile()
		require.Error(t, child.Get(t.Context(), client.ObjectKeyFromObject(secret), secret), name)
	}
}

// deliverUpdate passes a change of a ScheduledMachine through the controller's watches, and
// reconciles what they enqueue.
func deliverUpdate(t *testing.T, r *Reconciler, old, edited *v1beta1.ScheduledMachine) {
	t.Helper()
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[ctrl.Request]())
	defer queue.ShutDown()
	update := event.UpdateEvent{ObjectOld: old, ObjectNew: edited}
	for _, watch := range r.Controller().Watches {
		if _, watched := watch.Object.(*v1beta1.ScheduledMachine); watched && predicate.And(watch.Predicates...).Update(update) {
			watch.Handler.Update(t.Context(), update, queue)
		}
	}
	for queue.Len() > 0 {
		request, _ := queue.Get()
		_, err := r.Reconcile(t.Context(), request)
		require.NoError(t, err)
	}
}

// In the wrong cluster the token seems to be revoked, so no requeue would notice the correction.
func TestController_RevokesTokenWhenTheKubeconfigIsEdited(t *testing.T) {
	sm := &v1beta1.ScheduledMachine{Namespace: "team-a", Name: "ws-1", UID: "1", Generation: 1}
	sm.Spec.BootstrapSpec.Kind, sm.Spec.KubeconfigSecretRef = "K0sWorkerConfig", &v1beta1.SecretKeyReference{Name: "wrong"}
	edited := sm.DeepCopy()
	edited.Generation, edited.Spec.KubeconfigSecretRef.Name = 2, "right"
	machine, data := capi.Machine(sm), cached(t, "abc123.0123456789abcdef")
	machine.Object["status"] = map[string]any{"nodeRef": map[string]any{"name": sm.Name}}
	secret := &corev1.Secret{Namespace: "kube-system", Name: "bootstrap-token-abc123"}
	wrong, right, children := fake.NewFakeClient(), fake.NewFakeClient(secret), childcluster.NewFake()
	children.Connect(childcluster.Key(sm), childcluster.FakeReader(wrong), wrong)
	children.Connect(childcluster.Key(edited), childcluster.FakeReader(right), right)
	now := time.Now()
	r := &Reconciler{Client: apiserver.With(sm, machine, data), Children: children.Cache, Now: func() time.Time { return now }}
	for _, requeue := range []time.Duration{retryInterval, 0} {
		result, err := r.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(sm)})
		require.NoError(t, err)
		require.Equal(t, requeue, result.RequeueAfter)
		now = now.Add(olderNodeDelay)
	}
	require.NoError(t, right.Get(t.Context(), client.ObjectKeyFromObject(secret), secret))

	r.Client = apiserver.With(edited, machine, data)
	deliverUpdate(t, r, sm, edited)
	require.Error(t, right.Get(t.Context(), client.ObjectKeyFromObject(secret), secret), "the token is still valid")
}
