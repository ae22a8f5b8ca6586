// Package apiserver is a Kubernetes API server in memory, for simulations that make millions of
// calls in virtual time.
//
// It keeps what controllers rely on: resourceVersion conflicts, UID and resourceVersion
// preconditions, finalizers, the grace period of pods, status subresources, generations, merge
// patches, server-side apply of labels, annotations and data, label and field selectors. Package
// test/contract compares that with a real API server. There are no schemas, defaults, admission
// policies, RBAC or garbage collector, and a namespace need not exist.
//
// A Server is used by one goroutine. Clients may be used by many, because their Transport brings
// each call to that goroutine:
//
//	server := apiserver.New(scheme, func(change apiserver.Change) { … })
//	c := apiserver.NewClient(server, transport)
//
// Objects that a Server or a Change returns are shared and must not be changed.
package apiserver
