// Package systemdnode boots a real systemd as PID 1 of a small Debian, in a container of
// systemd-nspawn, for tests of what is installed on a host. /run/systemd/private, files, units and
// jobs are real. By default the node shares the network of this machine, so that it can reach a
// control plane on loopback. It gets no process events of the kernel, which exist only in the
// initial PID namespace.
//
// The package does not depend on what is installed.
//
//	n := systemdnode.Boot(t, systemdnode.Options{Name: "ws-1"})
//	out, err := n.Enter("systemctl", "status").CombinedOutput()
//	text, err := os.ReadFile(n.Path("/etc/machine-id"))
//
// A node is deleted after its test. The root file system is created once by debootstrap and cached
// in the user's cache directory. Each node writes to an overlay of its own. A program that connects
// to the node's systemd has to be in its PID namespace, because systemd rejects clients that it
// cannot see: run it with Enter.
package systemdnode
