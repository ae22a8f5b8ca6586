package childcluster

import (
	"context"
	"encoding/pem"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

const (
	waitTimeout = time.Minute
	poll        = time.Millisecond
)

// management is a management cluster with the indexes of the manager.
func management(t testing.TB, objects ...client.Object) client.Client {
	t.Helper()
	types := runtime.NewScheme()
	require.NoError(t, scheme.AddToScheme(types))
	require.NoError(t, v1beta1.AddToScheme(types))
	builder := fake.NewClientBuilder().WithScheme(types).WithObjects(objects...)
	for _, index := range Indexes() {
		builder.WithIndex(index.Object, index.Field, index.Values)
	}
	return builder.Build()
}

func scheduled(name, cluster string) *v1beta1.ScheduledMachine {
	return &v1beta1.ScheduledMachine{
		Namespace: "team-a", Name: name,
		Spec: v1beta1.ScheduledMachineSpec{ClusterName: cluster},
	}
}

func secretFor(cluster string, kubeconfig []byte) *corev1.Secret {
	return &corev1.Secret{
		Namespace: "team-a", Name: cluster + secretSuffix,
		Type: SecretType, Data: map[string][]byte{SecretKey: kubeconfig},
	}
}

// fixture is a reconciler with one child cluster, named child.
type fixture struct {
	*Reconciler
	cleanups int
}

func newFixture(t testing.TB, objects ...client.Object) *fixture {
	t.Helper()
	f := &fixture{}
	c := management(t, objects...)
	f.Reconciler = &Reconciler{Client: c, Cache: NewCache(c, logr.Discard()), BeforeDisconnect: func(context.Context, ClusterKey) { f.cleanups++ }}
	t.Cleanup(f.Cache.Close)
	return f
}

func keyOf(cluster string) ClusterKey { return ClusterKey{Namespace: "team-a", Name: cluster} }

func (f *fixture) reconcile(t testing.TB, cluster string) time.Duration {
	t.Helper()
	result, err := f.Reconcile(t.Context(), ctrl.Request{NamespacedName: types.NamespacedName(keyOf(cluster))})
	require.NoError(t, err)
	return result.RequeueAfter
}

func TestReconcile_ConnectsAndDisconnects(t *testing.T) {
	server := newAPIServer(t, node("ws-1"))
	f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
	seen := make(chan string, 10)
	require.NoError(t, f.Cache.OnNode(t.Context(), func(_ ClusterKey, _, node *Node) { seen <- node.Name }))
	var connections []ClusterKey
	f.Cache.OnConnection(func(key ClusterKey) { connections = append(connections, key) })

	_, err := f.Cache.Get(keyOf("child"))
	require.ErrorIs(t, err, ErrConnecting)
	require.Equal(t, checkInterval, f.reconcile(t, "child"))
	connection, err := f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
	require.NoError(t, connection.reader.Get(t.Context(), client.ObjectKey{Name: "ws-1"}, &corev1.Node{}))
	for _, list := range []client.ObjectList{&corev1.NodeList{}, &corev1.ConfigMapList{}, &corev1.NamespaceList{}} {
		require.NoError(t, connection.reader.List(t.Context(), list))
	}
	require.Equal(t, "ws-1", <-seen)
	server.events <- node("ws-1")
	require.Equal(t, "ws-1", <-seen)
	require.Equal(t, checkInterval, f.reconcile(t, "child"))
	require.Equal(t, []ClusterKey{keyOf("child")}, connections, "a successful check does not enqueue the cluster")

	require.NoError(t, f.Client.Delete(t.Context(), scheduled("ws-1", "child")))
	require.Zero(t, f.reconcile(t, "child"))
	require.Equal(t, 1, f.cleanups)
	requireGone(t, server)
}

func TestReconcile_ConnectsForAMachineWithoutScheduledMachine(t *testing.T) {
	server, sm := newAPIServer(t, node("ws-1")), scheduled("ws-1", "child")
	sm.UID = "sm-1"
	machine := capi.Machine(sm)
	f := newFixture(t, machine, secretFor("child", server.kubeconfig(t)))
	require.Equal(t, []ctrl.Request{{NamespacedName: types.NamespacedName(keyOf("child"))}}, f.clusterOfLoneMachine(t.Context(), machine))
	require.Equal(t, checkInterval, f.reconcile(t, "child"))
	require.Zero(t, f.reconcile(t, "other"))

	require.NoError(t, f.Client.Delete(t.Context(), machine))
	require.Zero(t, f.reconcile(t, "child"))
	require.Equal(t, 1, f.cleanups)
}

func TestReconcile_RefusalHasConstantTextAndReason(t *testing.T) {
	server, other := newAPIServer(t), newAPIServer(t)
	edited := func(edit func(*clientcmdapi.Cluster, *clientcmdapi.AuthInfo)) []byte {
		return kubeconfig(t, func(_ *clientcmdapi.Config, c *clientcmdapi.Cluster, u *clientcmdapi.AuthInfo) {
			c.Server = server.URL
			c.CertificateAuthorityData = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
			edit(c, u)
		})
	}
	unused := func(*clientcmdapi.Cluster, *clientcmdapi.AuthInfo) {}
	for name, tt := range map[string]struct {
		kubeconfig []byte
		answer     func(http.ResponseWriter, *http.Request) bool
		says       string
		next       time.Duration
	}{
		"no kubeconfig": {nil, nil, `has no data under the key "value"`, refusedInterval},
		"a file": {edited(func(_ *clientcmdapi.Cluster, u *clientcmdapi.AuthInfo) { u.TokenFile = "/etc/passwd" }), nil,
			"kubeconfig refused: users[].user.tokenFile", refusedInterval},
		"another certificate": {edited(func(c *clientcmdapi.Cluster, _ *clientcmdapi.AuthInfo) { c.TLSServerName = "elsewhere.example" }), nil,
			ErrUntrusted.Error(), refusedInterval},
		"credentials":  {edited(unused), status(http.StatusUnauthorized), ErrCredentials.Error(), refusedInterval},
		"forbidden":    {edited(unused), status(http.StatusForbidden), "rejected the request: Forbidden", refusedInterval},
		"overloaded":   {edited(unused), status(http.StatusServiceUnavailable), ErrNotAnswering.Error(), retryInterval},
		"no listener":  {edited(func(c *clientcmdapi.Cluster, _ *clientcmdapi.AuthInfo) { c.Server = "https://127.0.0.1:1" }), nil, ErrNotAnswering.Error(), retryInterval},
		"another port": {edited(func(c *clientcmdapi.Cluster, _ *clientcmdapi.AuthInfo) { c.Server = "https://127.0.0.1:2" }), nil, ErrNotAnswering.Error(), retryInterval},
	} {
		t.Run(name, func(t *testing.T) {
			server.answer(tt.answer)
			f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", tt.kubeconfig))
			changes := 0
			f.Cache.OnConnection(func(ClusterKey) { changes++ })
			for range 3 {
				require.Equal(t, tt.next, f.reconcile(t, "child"))
			}
			require.Equal(t, 1, changes, "the ScheduledMachines are enqueued once")
			_, err := f.Cache.Get(keyOf("child"))
			require.ErrorContains(t, err, tt.says)
			require.NotContains(t, err.Error(), "127.0.0.1")
		})
	}
	t.Run("no Secret", func(t *testing.T) {
		f := newFixture(t, scheduled("ws-1", "child"))
		require.Equal(t, refusedInterval, f.reconcile(t, "child"))
		_, err := f.Cache.Get(keyOf("child"))
		require.ErrorContains(t, err, "secret team-a/child-kubeconfig does not exist")
	})
	requireGone(t, other)
}

// Otherwise a busy child cluster would also have to send all objects again.
func TestReconcile_OneMissedCheckKeepsTheConnection(t *testing.T) {
	server := newAPIServer(t, node("ws-1"))
	f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
	f.reconcile(t, "child")
	connection, err := f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
	requireSame := func() {
		t.Helper()
		now, err := f.Cache.Get(keyOf("child"))
		require.NoError(t, err)
		require.Same(t, connection, now)
	}

	server.answer(status(http.StatusTooManyRequests))
	require.Equal(t, retryInterval, f.reconcile(t, "child"))
	requireSame()
	server.answer(nil)
	require.Equal(t, checkInterval, f.reconcile(t, "child"))
	requireSame()

	server.answer(status(http.StatusTooManyRequests))
	f.reconcile(t, "child")
	require.Equal(t, retryInterval, f.reconcile(t, "child"))
	_, err = f.Cache.Get(keyOf("child"))
	require.ErrorIs(t, err, ErrNotAnswering)
	server.answer(nil)
	require.Equal(t, checkInterval, f.reconcile(t, "child"))
	_, err = f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
}

func TestReconcile_NewKubeconfigReplacesTheConnectionAndItsCalls(t *testing.T) {
	old, current := newAPIServer(t), newAPIServer(t)
	secret := secretFor("child", old.kubeconfig(t))
	f := newFixture(t, scheduled("ws-1", "child"), secret)
	f.reconcile(t, "child")
	before, err := f.Cache.Get(keyOf("child"))
	require.NoError(t, err)

	secret.Labels = map[string]string{"touched": "true"}
	require.NoError(t, f.Client.Update(t.Context(), secret))
	f.reconcile(t, "child")
	after, err := f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
	require.Same(t, before, after, "only the kubeconfig counts")

	hanging := make(chan struct{})
	old.answer(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodDelete {
			return false // an informer that starts late
		}
		close(hanging)
		<-r.Context().Done()
		return true
	})
	call := make(chan error)
	go func() {
		call <- before.Do(t.Context(), func(ctx context.Context) error {
			return before.Client.Delete(ctx, &corev1.Node{Name: "ws-1"})
		})
	}()
	<-hanging
	secret.Data[SecretKey] = current.kubeconfig(t)
	require.NoError(t, f.Client.Update(t.Context(), secret))
	f.reconcile(t, "child")
	require.ErrorIs(t, Explain(<-call), ErrNotAnswering)
	requireGone(t, old)
	require.Positive(t, current.connections())
}

// failing is a client whose API server is unavailable.
type failing struct{ client.Reader }

func (failing) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return errors.New("management cluster is unavailable")
}

func TestReconcile_ErrorOfTheManagementClusterKeepsTheConnection(t *testing.T) {
	server := newAPIServer(t)
	f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
	f.reconcile(t, "child")
	f.Cache.secrets = failing{}
	_, err := f.Reconcile(t.Context(), ctrl.Request{NamespacedName: types.NamespacedName(keyOf("child"))})
	require.ErrorContains(t, err, "management cluster is unavailable")
	_, err = f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
}

// A missing kind would fail at its first use, during an emergency removal.
func TestRESTMapper_KnowsTheKindsInUse(t *testing.T) {
	for _, kind := range []string{"Node", "Pod", "ConfigMap", "Namespace"} {
		_, err := restMapper().RESTMapping(corev1.SchemeGroupVersion.WithKind(kind).GroupKind(), "v1")
		require.NoError(t, err)
	}
}
