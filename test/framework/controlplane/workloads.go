package controlplane

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// Additional binaries of `build.sh node`.
const (
	KubeletBinary           = "kubelet"
	controllerManagerBinary = "kube-controller-manager"
	schedulerBinary         = "kube-scheduler"
)

// workloadControllers are the controllers for DaemonSets, ServiceAccounts, unreachable Nodes and
// deletion.
const workloadControllers = "daemonset-controller,pod-garbage-collector-controller,node-lifecycle-controller," +
	"garbage-collector-controller,namespace-controller,serviceaccount-controller,root-ca-certificate-publisher-controller"

// RequireNode is Require for a test that runs a real kubelet.
func RequireNode(t testing.TB) string {
	t.Helper()
	dir := Require(t)
	for _, name := range []string{KubeletBinary, controllerManagerBinary, schedulerBinary} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			Unavailable(t, name+" is not in "+dir+": run `make controlplane-node`")
		}
	}
	return dir
}

// StartControllers starts a controller manager with only the named controllers. Stop it before c.
func (c *ControlPlane) StartControllers(names ...string) (*process.Process, error) {
	return c.start(controllerManagerBinary, "--controllers="+strings.Join(names, ","), "--secure-port=0",
		"--root-ca-file="+c.File("ca.pem"), "--flex-volume-plugin-dir="+c.File("flex"))
}

// StartWorkloads starts the controller manager and the scheduler, so that DaemonSets get pods,
// which run as their ServiceAccount. It requires [Options.Workloads].
func (c *ControlPlane) StartWorkloads(running *process.Cleanup) error {
	return errors.Join(running.Started(c.StartControllers(workloadControllers)), running.Started(c.start(schedulerBinary, "--secure-port=0")))
}
