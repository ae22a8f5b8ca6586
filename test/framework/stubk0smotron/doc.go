// Package stubk0smotron replaces k0smotron's two controllers, and the hosts that they access over
// SSH, so that Cluster API's real core manager can create and delete Machines without a host. It
// behaves like k0smotron 2.3.5, and does not depend on the product.
//
//	err := stubk0smotron.SetupWithManager(mgr, stubk0smotron.Options{HostStopTime: 3 * time.Second})
//	err = stubk0smotron.CreateCluster(ctx, c, types.NamespacedName{Namespace: "team-a", Name: "child"}, kubeconfig)
//	// Now a Machine with a K0sWorkerConfig and a RemoteMachine becomes a Node of that child cluster.
//
// The management cluster needs Cluster API's CRDs and those of [CRDDirectory]. The API server of
// the child cluster needs the Node authorizer. A Machine, its K0sWorkerConfig, its RemoteMachine
// and its Node have the same name.
//
// # Implemented
//
// Bootstrap: a K0sWorkerConfig that is owned by a Machine gets its data Secret.
//
// Infrastructure: a RemoteMachine gets its finalizer, waits for the bootstrap data, and occupies
// one of five workers while its host is provisioned. Then it gets the provider ID and the status of
// both contracts, v1beta1 and v1beta2. Its deletion occupies a worker while the host is stopped and
// cleaned up, and then removes the finalizer. As with k0smotron, a RemoteMachine that is deleted
// before its Machine has bootstrap data keeps the finalizer forever.
//
// Hosts: a host that joins runs a kubelet with the identity of the Node. It registers the Node
// once: a Node that is deleted while its kubelet runs is not created again. The kubelet sends
// heartbeats, and removes a pod that was deleted with a grace period after its
// containers have ended. When the host is stopped, the kubelet ends immediately.
//
// # Real hosts
//
// With [Host.Kubeconfig] all of this happens over SSH: the files and commands of the
// K0sWorkerConfig, k0s on the host, and the clean-up commands, whose errors are only logged. The
// join token contains the kubelet's credential. With k0smotron, the kubelet requests one. If a
// command of the join fails, the RemoteMachine gets the failure message. The next attempt follows
// after a change of the RemoteMachine, which includes a new failure message, or after the delays
// that were measured. The Node gets its provider ID up to a second after its registration.
//
// # Not implemented
//
// SSH for all other hosts, containers, DaemonSet and mirror pods, pools, useSystemHostname, files
// from Secrets, the renewal of tokens (which test/sim has), restores, options of a RemoteMachine
// other than address, port, key and clean-up, provision jobs, the delay between a simulated Node's
// registration and its provider ID, and the scheduler and controller manager of the child cluster.
// The not-ready taint of a new Node is therefore never removed. The hosts are kept in memory: after
// a restart of the stub, a host that had joined sends no heartbeats.
package stubk0smotron
