package agentconfig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// workers is the number of child clusters that are written to at the same time. It is high because
// a cluster that does not answer blocks its worker for reconcileTimeout.
const workers = 100

// Backoff after errors of an API server, and the delay after an object has changed during a pass.
const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = 30 * time.Second
	retryDelay = 500 * time.Millisecond
)

const (
	// readTimeout limits the wait for the first list of a new connection's ConfigMaps.
	readTimeout = 10 * time.Second
	// applyLimit is the time after which a pass begins no further write; the next pass goes on. It
	// is well below reconcileTimeout, which cancels the writes themselves.
	applyLimit       = 30 * time.Second
	reconcileTimeout = time.Minute
)

// Reconciler configures the agents of child clusters from spec.killIfCommands. Its requests name
// child clusters, not objects.
type Reconciler struct {
	// Client reads from the manager's cache; Live reads from the API server.
	Client client.Client
	Live   client.Reader
	// Latest reads ScheduledMachines that include the writes of Client, which avoids conflicts. It may
	// wait for the cache.
	Latest client.Reader
	// Children are the connections to the child clusters.
	Children *childcluster.Cache
	// Management identifies this management cluster among those that lend machines to the same child
	// cluster; see Identity.
	Management types.UID
	// Suspended is --suspend-eject, which the agents learn from their Nodes.
	Suspended bool
	Events    events.EventRecorder
	// Wrap wraps the reconciler to record metrics.
	Wrap func(controller string, inner reconcile.Reconciler) reconcile.Reconciler

	lists  lists
	memory memory
}

// Identity returns the UID of a cluster's Namespace kube-system, which identifies the cluster.
func Identity(ctx context.Context, management client.Reader) (types.UID, error) {
	namespace := &corev1.Namespace{}
	if err := management.Get(ctx, types.NamespacedName{Name: "kube-system"}, namespace); err != nil {
		return "", fmt.Errorf("reading Namespace kube-system, whose UID identifies the management cluster: %w", err)
	}
	return namespace.UID, nil
}

func (r *Reconciler) options() controller.Options {
	return controller.Options{
		MaxConcurrentReconciles: workers,
		RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](minBackoff, maxBackoff),
	}
}

// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines/status,verbs=patch
// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=machines,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=namespaces,resourceNames=kube-system,verbs=get
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create

// Reconcile applies the desired state of all ScheduledMachines to one child cluster, and sets their
// condition AgentReady.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	key := childcluster.ClusterKey(req.NamespacedName)
	connection, unreachable := r.Children.Get(key)
	if errors.Is(unreachable, childcluster.ErrConnecting) {
		return ctrl.Result{}, nil // the connection's result enqueues the cluster
	}
	var seen *observed
	var readErr error
	if unreachable == nil {
		seen, readErr = r.readChild(ctx, key, connection)
		unreachable = readErr
	}
	machines, err := r.readDesired(ctx, key, seen)
	if err != nil {
		return ctrl.Result{}, err
	}
	next := r.memory.recall(key, seen, machines, time.Now())
	retry, err := seen.apply(ctx, connection, machines)
	if slices.ContainsFunc(machines, desired.awaitsInstaller) {
		seen.noInstaller = lacksInstaller(ctx, connection)
		next = min(cmp.Or(next, installerInterval), installerInterval)
	}
	stale, reportErr := r.report(ctx, machines, seen, unreachable)
	if err := errors.Join(readErr, err, reportErr); err != nil {
		return ctrl.Result{}, err
	}
	if retry || stale {
		return ctrl.Result{RequeueAfter: retryDelay}, nil
	}
	return ctrl.Result{RequeueAfter: next}, nil
}

// Cleanup removes everything of this controller from a child cluster that has no ScheduledMachine
// any more, if it is connected. The hosts of Machines that still exist keep their agents. After an
// error, the rest stays until the cluster has a ScheduledMachine again.
func (r *Reconciler) Cleanup(ctx context.Context, key childcluster.ClusterKey) {
	connection, err := r.Children.Get(key)
	if err != nil {
		return
	}
	seen, err := r.readChild(ctx, key, connection)
	if err == nil {
		_, err = seen.apply(ctx, connection, nil)
	}
	if err != nil {
		ctrl.LoggerFrom(ctx).Info("Removing the agents from a child cluster failed", "cluster", key.String(), "reason", childcluster.Cause(err))
	}
}

// ownerID returns the value of reclaim.LabelProjectedBy for one child cluster of this management
// cluster. It is a hash, because a label value is too short for a namespace and a name.
func (r *Reconciler) ownerID(key childcluster.ClusterKey) string {
	sum := sha256.Sum256([]byte(string(r.Management) + "/" + key.Namespace + "/" + key.ClusterName()))
	return hex.EncodeToString(sum[:])[:16]
}
