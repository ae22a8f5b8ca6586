// Package setup describes a controller as a value: its watches, options and reconciler. The manager
// runs controllers from these values, and the simulation in test/sim runs the same handlers,
// predicates and backoff in virtual time.
package setup

import (
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

// Controller is a reconciler and its configuration for controller-runtime.
type Controller struct {
	Name       string
	Reconciler reconcile.Reconciler
	// Watches are the objects of the management cluster whose changes trigger a reconcile.
	Watches []Watch
	// Sources trigger reconciles for other changes, for example in child clusters. Start must not
	// block.
	Sources []source.Source
	Options controller.Options
}

// Watch maps the changes of one kind to requests.
type Watch struct {
	Object     client.Object
	Handler    handler.EventHandler
	Predicates []predicate.Predicate
}

// AddTo registers the controller with a manager.
func (c Controller) AddTo(mgr ctrl.Manager) error {
	b := ctrl.NewControllerManagedBy(mgr).Named(c.Name).WithOptions(c.Options)
	for _, w := range c.Watches {
		b = b.Watches(w.Object, w.Handler, builder.WithPredicates(w.Predicates...))
	}
	for _, s := range c.Sources {
		b = b.WatchesRawSource(s)
	}
	return b.Complete(c.Reconciler)
}
