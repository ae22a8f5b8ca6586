package controlplane

import (
	"errors"
	"os/exec"
	"path/filepath"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// StartCAPI starts Cluster API's core manager on c and waits until it is ready. Stop it before c.
func (c *ControlPlane) StartCAPI() (*process.Process, error) {
	health := process.FreeAddress()
	// The webhook server is off: it is not used, and would listen on all interfaces.
	m, err := c.start(CAPIBinary, "--webhook-port=-1", "--health-addr="+health, "--diagnostics-address=0",
		"--skip-crd-migration-phases=StorageVersionMigration,CleanupManagedFields") // for old objects; they need more CRDs
	if err != nil {
		return nil, err
	}
	if err := m.AwaitReady("http://" + health + "/readyz"); err != nil {
		return nil, errors.Join(err, m.Stop())
	}
	return m, nil
}

// start starts one of the built programs as a cluster administrator.
func (c *ControlPlane) start(name string, args ...string) (*process.Process, error) {
	return process.Start(exec.Command(filepath.Join(c.assets, name), append(args, "--kubeconfig="+c.KubeconfigFile(), "--leader-elect=false")...))
}
