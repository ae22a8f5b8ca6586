package jointoken

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/setup"
)

const (
	// workers is more than one, so that a slow child cluster does not delay the others.
	workers = 16
	// retryInterval is the requeue interval while a token is valid.
	retryInterval = 10 * time.Second
	// olderNodeDelay is how long a token stays valid if the Node is older than the Machine. Cluster API
	// maps such a Node before the host has used the token.
	olderNodeDelay = 5 * time.Minute
	// lifetime is how long a token is valid after its creation or its last renewal. k0smotron 2.3
	// renews it until the Machine has a Node or is gone.
	lifetime = 24 * time.Hour
)

// Reconciler deletes the Secret of a join token in the child cluster when the Node has registered or
// the Machine is deleted. It writes nothing to the management cluster.
type Reconciler struct {
	// Client reads from the manager's cache, whose Secrets have passed StripSecret.
	Client   client.Reader
	Children *childcluster.Cache
	Now      func() time.Time

	// tokens has a []*token for the name of each Machine, because its bootstrap data is deleted with it.
	tokens sync.Map
}

type token struct {
	id      string
	machine types.UID
	cluster childcluster.ClusterKey
	mapped  time.Time
	// due is when the token was first found to be no longer needed.
	due             time.Time
	revoked, logged bool
}

// precedes reports whether t belongs to an earlier Machine. Another ID alone does not show that:
// k0smotron can write the bootstrap data twice, after it has given the first token to the host.
func (t *token) precedes(current token) bool {
	return t.id != current.id && t.machine != current.machine
}

// Controller describes the controller. A Machine, its ScheduledMachine and its bootstrap data have
// the same name.
func (r *Reconciler) Controller() setup.Controller {
	return setup.Controller{
		Name:       "jointoken",
		Reconciler: r,
		Watches: []setup.Watch{
			{Object: capi.EmptyMachine(), Handler: &handler.EnqueueRequestForObject{}},
			{Object: &v1beta1.ScheduledMachine{}, Handler: &handler.EnqueueRequestForObject{}, Predicates: []predicate.Predicate{predicate.GenerationChangedPredicate{}}},
			{Object: &corev1.Secret{}, Handler: &handler.EnqueueRequestForObject{}},
		},
		Options: controller.Options{MaxConcurrentReconciles: workers},
	}
}

// Reconcile revokes the tokens of a Machine and of its predecessors.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (result ctrl.Result, err error) {
	machine, current, err := r.read(ctx, request.NamespacedName)
	if err != nil {
		return result, err
	}
	stored, _ := r.tokens.LoadAndDelete(request)
	tokens, _ := stored.([]*token)
	if current.id != "" && !slices.ContainsFunc(tokens, func(t *token) bool { return t.id == current.id }) {
		tokens = append(tokens, &current)
	}
	r.followKubeconfig(ctx, request.NamespacedName, tokens)
	for _, t := range tokens {
		if t.revoked {
			continue
		}
		if machine == nil || t.precedes(current) || r.used(ctx, machine, t) {
			if t.due.IsZero() {
				t.due = r.Now()
			}
			t.revoked = r.revoke(ctx, t) || r.Now().Sub(t.due) > lifetime
		}
		if !t.revoked {
			result.RequeueAfter = retryInterval
		}
	}
	if tokens = slices.DeleteFunc(tokens, func(t *token) bool { return t.revoked && t.id != current.id }); len(tokens) > 0 {
		r.tokens.Store(request, tokens)
	}
	return result, nil
}

// followKubeconfig applies a change of spec.kubeconfigSecretRef. A token is revoked again, because the
// earlier kubeconfig may have led to another cluster, in which its Secret seemed to be gone.
func (r *Reconciler) followKubeconfig(ctx context.Context, name types.NamespacedName, tokens []*token) {
	sm := &v1beta1.ScheduledMachine{}
	if len(tokens) == 0 || r.Client.Get(ctx, name, sm) != nil {
		return
	}
	for _, t := range tokens {
		if key := childcluster.Key(sm); key != t.cluster && key.ClusterName() == t.cluster.ClusterName() {
			t.cluster, t.revoked, t.logged = key, false, false
		}
	}
}

// read returns a Machine and its token. The token has no ID unless a ScheduledMachine has created the
// Machine and k0smotron its bootstrap data.
func (r *Reconciler) read(ctx context.Context, name types.NamespacedName) (*unstructured.Unstructured, token, error) {
	machine, err := capi.GetMachine(ctx, r.Client, name)
	if err != nil || machine == nil || capi.BootstrapKind(machine).Kind != "K0sWorkerConfig" {
		return nil, token{}, err
	}
	sm, data := &v1beta1.ScheduledMachine{}, &corev1.Secret{}
	if err := errors.Join(r.Client.Get(ctx, name, sm), r.Client.Get(ctx, name, data)); err != nil || !capi.OwnedBy(machine, sm) {
		return nil, token{}, client.IgnoreNotFound(err)
	}
	return machine, token{id: data.Annotations[idAnnotation], machine: machine.GetUID(), cluster: childcluster.Key(sm)}, nil
}

// used reports whether the host no longer needs the token. A Node alone is not enough: k0smotron
// repeats the whole join if a later command fails. It has finished when the Machine has a nodeRef.
func (r *Reconciler) used(ctx context.Context, machine *unstructured.Unstructured, t *token) bool {
	name, mapped := capi.NodeRef(machine)
	if deleted := machine.GetDeletionTimestamp() != nil; deleted || !mapped {
		return deleted
	}
	if t.mapped.IsZero() {
		t.mapped = r.Now()
	}
	if connection, err := r.Children.Get(t.cluster); err == nil {
		if node, _ := connection.Node(ctx, name); node != nil && !node.Created.Before(machine.GetCreationTimestamp().Time) {
			return true
		}
	}
	return r.Now().Sub(t.mapped) >= olderNodeDelay
}

// revoke reports whether the Secret of the token is gone.
func (r *Reconciler) revoke(ctx context.Context, t *token) bool {
	connection, err := r.Children.Get(t.cluster)
	if err != nil {
		return false // the ScheduledMachine reports the connection
	}
	secret := &corev1.Secret{Namespace: metav1.NamespaceSystem, Name: "bootstrap-token-" + t.id}
	err = connection.Do(ctx, func(ctx context.Context) error { return client.IgnoreNotFound(connection.Client.Delete(ctx, secret)) })
	if err != nil && !t.logged {
		t.logged = true
		ctrl.LoggerFrom(ctx).Error(err, "Revoking a join token failed", "cluster", t.cluster.String(), "secret", secret.Name)
	}
	return err == nil
}
