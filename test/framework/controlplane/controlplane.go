package controlplane

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"5spot.finos.org/node-reclaim/test/framework/process"
)

// auditPolicy records the metadata of all writes of Nodes and Pods, including evictions, and of
// every request of some users.
const auditPolicy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: Metadata
  users: [%s]
- level: Metadata
  verbs: [create, update, patch, delete, deletecollection]
  resources: [{group: "", resources: [nodes, pods, pods/eviction]}]
- level: None
`

// startTimeout is long because ten control planes may start at once on two cores. stopTimeout
// includes the time in which etcd writes its data.
const (
	startTimeout = 5 * time.Minute
	stopTimeout  = time.Minute
)

// Options of a control plane.
type Options struct {
	// CRDs are files or directories of CustomResourceDefinitions.
	CRDs []string
	// CAPI installs the CRDs of Cluster API's core as well.
	CAPI bool
	// AuditUsers are the users whose requests are all recorded in the audit log.
	AuditUsers []string
	// Workloads enables the admission plugin ServiceAccount, for StartWorkloads. Without it, pods
	// need no ServiceAccount.
	Workloads bool
	// AdmissionConfig is the path of an AdmissionConfiguration for the API server, if any.
	AdmissionConfig string
}

// ControlPlane is a running etcd and kube-apiserver.
type ControlPlane struct {
	// Config is the configuration of a cluster administrator.
	Config *rest.Config
	// Kubeconfig is the same as the content of a file.
	Kubeconfig []byte
	// AuditLog is the path of the API server's audit log, which has one JSON event per line.
	AuditLog string

	assets string
	dir    *process.Dir
	env    *envtest.Environment
	users  sync.Mutex // envtest's certificate authority is not safe for concurrent use

	etcd, apiServer *serverLog
}

// Start starts a control plane on free loopback ports and waits until it is ready.
func Start(o Options) (_ *ControlPlane, err error) {
	assets, err := Assets()
	if err != nil {
		return nil, err
	}
	dir, err := process.NewDir("controlplane-")
	if err != nil {
		return nil, err
	}
	c := &ControlPlane{assets: assets, dir: dir, AuditLog: dir.Join("audit.log")}
	c.etcd, c.apiServer = &serverLog{name: EtcdBinary}, &serverLog{name: APIServerBinary}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Stop())
		}
	}()
	policy := dir.Join("audit-policy.yaml")
	if err := os.WriteFile(policy, fmt.Appendf(nil, auditPolicy, strings.Join(append(o.AuditUsers, "nobody"), ", ")), 0o600); err != nil {
		return nil, err
	}
	if err := os.Mkdir(dir.Join("certs"), 0o700); err != nil {
		return nil, err
	}
	c.env = c.environment(o, policy)
	if c.Config, err = c.env.Start(); err != nil {
		return nil, fmt.Errorf("starting a control plane: %w", c.explain(err))
	}
	c.Config.QPS = -1 // no throttling in the client
	c.Kubeconfig = c.env.KubeConfig
	err = errors.Join(os.WriteFile(c.KubeconfigFile(), c.Kubeconfig, 0o600), os.WriteFile(c.File("ca.pem"), c.Config.CAData, 0o600))
	if err == nil && len(c.env.CRDs) > 0 {
		err = c.AwaitCRDs(context.Background())
	}
	return c, err
}

// explain replaces the "timeout" that envtest reports for a server that has exited during its start.
func (c *ControlPlane) explain(err error) error {
	for _, server := range []*serverLog{c.etcd, c.apiServer} {
		if strings.Contains(err.Error(), "process "+server.name+" to start successfully") {
			return cmp.Or(server.exited(), err)
		}
	}
	return err
}

// Exited returns an error with the last lines of etcd or the API server if one of them has exited.
func (c *ControlPlane) Exited() error { return cmp.Or(c.etcd.exited(), c.apiServer.exited()) }

func (c *ControlPlane) environment(o Options, policy string) *envtest.Environment {
	crds := o.CRDs
	if o.CAPI {
		// The others belong to features that are off, and would take seconds to install.
		for _, pattern := range []string{"*_clusters.yaml", "*_machine*", "addons.*"} {
			files, _ := filepath.Glob(filepath.Join(c.assets, capiCRDs, pattern))
			crds = append(files, crds...)
		}
	}
	env := &envtest.Environment{
		BinaryAssetsDirectory:    c.assets,
		CRDDirectoryPaths:        crds,
		CRDInstallOptions:        envtest.CRDInstallOptions{MaxTime: startTimeout},
		ErrorIfCRDPathMissing:    true,
		ControlPlaneStartTimeout: startTimeout,
		ControlPlaneStopTimeout:  stopTimeout,
	}
	// envtest deletes its default directory in StopAPIServer. The next start would use another CA.
	env.ControlPlane.GetAPIServer().CertDir = c.dir.Join("certs")
	env.ControlPlane.Etcd = &envtest.Etcd{DataDir: c.dir.Join("etcd"), URL: &url.URL{Scheme: "http", Host: process.FreeAddress()}}
	env.ControlPlane.Etcd.Configure().Set("listen-peer-urls", "http://"+process.FreeAddress())
	env.ControlPlane.GetAPIServer().ListenAddr = envtest.ListenAddr{Address: "127.0.0.1", Port: strconv.Itoa(process.FreePort())}
	env.ControlPlane.Etcd.Out, env.ControlPlane.Etcd.Err = c.etcd, c.etcd
	env.ControlPlane.GetAPIServer().Out, env.ControlPlane.GetAPIServer().Err = c.apiServer, c.apiServer
	env.ControlPlane.GetAPIServer().Configure().
		// By default, the API server advertises the address of the default route, and exits if there is
		// none. It accepts a loopback address only if it does not publish it as an endpoint.
		Set("advertise-address", "127.0.0.1").
		Set("endpoint-reconciler-type", "none").
		Set("authorization-mode", "Node", "RBAC").
		Append("enable-admission-plugins", "NodeRestriction").
		// Otherwise the API server would wait a minute for open watches.
		Set("shutdown-watch-termination-grace-period", "1s").
		Set("audit-policy-file", policy).
		Set("audit-log-path", c.AuditLog)
	if o.AdmissionConfig != "" {
		env.ControlPlane.GetAPIServer().Configure().Set("admission-control-config-file", o.AdmissionConfig)
	}
	if o.Workloads {
		env.ControlPlane.GetAPIServer().Configure().Disable("disable-admission-plugins") // envtest's default for it is ServiceAccount
		env.ControlPlane.GetAPIServer().Configure().Enable("enable-bootstrap-token-auth")
	}
	return env
}

// Node returns the identity of a Node's kubelet. The Node authorizer and NodeRestriction limit it
// to that Node.
func (c *ControlPlane) Node(name string) (*envtest.AuthenticatedUser, error) {
	return c.User("system:node:"+name, "system:nodes")
}

// User returns an identity with that name and those groups.
func (c *ControlPlane) User(name string, groups ...string) (*envtest.AuthenticatedUser, error) {
	c.users.Lock()
	defer c.users.Unlock()
	user, err := c.env.AddUser(envtest.User{Name: name, Groups: groups}, &rest.Config{QPS: -1})
	if err != nil {
		return nil, fmt.Errorf("adding user %s: %w", name, err)
	}
	return user, nil
}

// KubeconfigOf returns the kubeconfig of a User.
func (c *ControlPlane) KubeconfigOf(name string, groups ...string) ([]byte, error) {
	user, err := c.User(name, groups...)
	if err != nil {
		return nil, err
	}
	return user.KubeConfig()
}

// File returns the path of a file in the control plane's directory, which is removed with it. A
// program that has such a path among its arguments is killed when this process ends.
func (c *ControlPlane) File(name string) string { return c.dir.Join(name) }

// Kubectl returns the path of a kubectl of the API server's version.
func (c *ControlPlane) Kubectl() string { return filepath.Join(c.assets, KubectlBinary) }

// StopAPIServer stops the API server, but not etcd. StartAPIServer starts it again on the same
// port.
func (c *ControlPlane) StopAPIServer() error { return c.env.ControlPlane.GetAPIServer().Stop() }

// StartAPIServer starts the API server after StopAPIServer.
// It tries three times, because on a busy machine the API server can exit during its start.
func (c *ControlPlane) StartAPIServer() (err error) {
	for range 3 {
		if err = c.env.ControlPlane.GetAPIServer().Start(); err == nil {
			return nil
		}
	}
	return c.explain(err)
}

// Stop stops the servers and removes their files.
func (c *ControlPlane) Stop() error {
	var err error
	if c.env != nil {
		err = c.env.Stop()
	}
	return errors.Join(err, c.dir.Remove())
}

// ForTest starts a control plane and stops it after the test. It skips the test if the binaries are
// missing.
func ForTest(t testing.TB, o Options) *ControlPlane {
	t.Helper()
	Require(t)
	c, err := Start(o)
	require.NoError(t, err)
	t.Cleanup(func() {
		if err := c.Exited(); err != nil {
			t.Log(err)
		}
		require.NoError(t, c.Stop())
	})
	c.LogTimeouts(t)
	return c
}
