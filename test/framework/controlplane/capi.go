package controlplane

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"k8s.io/client-go/util/cert"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// StartCAPI starts Cluster API's core manager on c and waits until it is ready. Stop it before c.
func (c *ControlPlane) StartCAPI() (*process.Process, error) {
	// The manager needs a key pair to start, although no webhook is configured.
	certificate, key, err := cert.GenerateSelfSignedCertKey("127.0.0.1", nil, nil)
	if err := errors.Join(err, os.WriteFile(c.File("tls.crt"), certificate, 0o600), os.WriteFile(c.File("tls.key"), key, 0o600)); err != nil {
		return nil, fmt.Errorf("making the webhook's certificate: %w", err)
	}
	health := process.FreeAddress()
	m, err := c.start(CAPIBinary, "--webhook-cert-dir="+c.File(""), fmt.Sprint("--webhook-port=", process.FreePort()), "--health-addr="+health, "--diagnostics-address=0",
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
