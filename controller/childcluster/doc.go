// Package childcluster keeps one connection for each child cluster. A connection is made from the
// Secret <clusterName>-kubeconfig. That is tenant input, so a kubeconfig with anything but a server
// and inline credentials is refused.
//
// A Cache owns the connections. Its Reconciler connects a cluster when a ScheduledMachine names it,
// checks that it answers, and disconnects it when no ScheduledMachine or lent Machine names it any
// more. "Not connected" is a state with a reason, not a failure, and Get never waits for a child
// cluster:
//
//	connection, err := cache.Get(childcluster.Key(sm)) // err fits a condition: its text is constant for one cause
//	node, err := connection.Node(ctx, name)            // from memory
//	err = connection.Do(ctx, func(ctx context.Context) error {
//		return connection.Client.Delete(ctx, pod)  // to the API server, at most 48 calls at once
//	})
//	childcluster.Explain(err)                          // the same constant texts, for a call that failed
//
// A child cluster that is slow keeps its connection and its informers. One that is hostile fills
// neither memory nor CPU: see the limits in limits.go, and strip.go for what is kept of a Node.
//
// # Tests
//
// NewFake returns a Cache whose child clusters are clients in memory:
//
//	children := childcluster.NewFake()
//	children.Connect(childcluster.Key(sm), childcluster.FakeReader(c), c)
//
// MachinesOf and OwnersOf list by field index, which the manager
// registers with AddIndexes. A fake client of controller-runtime needs the same indexes:
//
//	builder := fake.NewClientBuilder().WithScheme(scheme)
//	for _, index := range childcluster.Indexes() {
//		builder.WithIndex(index.Object, index.Field, index.Values)
//	}
package childcluster
