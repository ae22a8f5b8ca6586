// Package e2e tests the software on hosts with systemd as PID 1, an SSH server, containerd, and a
// kubelet that joins the child cluster when Cluster API creates a Machine for it. The controller,
// Cluster API and the control planes are real, too. k0smotron is replaced by a stub that logs in over
// SSH and runs the commands that it is given. k0s is replaced by root/usr/local/bin/k0s, a script with
// the unit, paths and failures of the real one. The variables K0S and K0SMOTRON select the real programs
// instead, as CONTRIBUTING.md describes.
//
// Most tests use a container, which runs at full speed and has the cgroup version of this machine. It
// gets no process events, so the agent polls. Tests that need a kernel of their own use an emulated
// workstation. `make test-node` installs what both need, and requires root.
package e2e
