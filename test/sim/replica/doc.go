// Package replica runs one process of the controller in virtual time: the product's reconcilers in
// controller-runtime's own controllers, with their predicates, handlers, workers and back-off. What
// the manager adds is simulated: informer caches that lag behind the API server, and a network that
// delays calls, fails them, or loses their answers.
//
// A Replica can be killed between any two calls. Calls that were on their way then may still take
// effect.
package replica
