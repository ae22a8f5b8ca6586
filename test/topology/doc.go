// Package topology follows the manual in the topology that users have. The management cluster is a
// k0s node, on which Cluster API, k0smotron, the controller and the child's control plane are pods.
// The hosts are containers, in a network without a way out.
//
// The test needs real programs that this repository does not build, so it has the build tag
// "topology". `make test-topology` runs it; CONTRIBUTING.md has its variables and stand-ins.
package topology
