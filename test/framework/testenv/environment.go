// Package testenv starts the clusters for integration tests, benchmarks and the demo: a management
// and a child control plane, Cluster API's core manager, the stub of k0smotron, and the kubeconfig
// Secret of the child cluster. It does not start the controller.
package testenv

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
)

// Namespace and Cluster are the namespace of the ScheduledMachines and the name of their child
// cluster.
const (
	Namespace = "team-a"
	Cluster   = "team-a-child"
)

// ControllerUser is the user of the controller in the manifests. The audit log of the management
// cluster has all its requests.
const ControllerUser = "system:serviceaccount:5spot-system:5spot-controller"

// Options of an Environment.
type Options struct {
	// Hosts are the options of the workstations. If nil, there are only the two control planes.
	Hosts *stubk0smotron.Options
	// K0smotron is the path of the real program, which then replaces the stub. It requires Hosts and
	// Workloads, and a network namespace without other users of port 9443.
	K0smotron string
	// Workloads makes the child cluster usable for real kubelets: DaemonSets get pods, which run as
	// their ServiceAccount. This needs the binaries of `make controlplane-node`.
	Workloads bool
	// Progress is called with a description of each step, unless it is nil.
	Progress func(step string)
}

// Environment is a running management cluster with a child cluster.
type Environment struct {
	Management, Child *controlplane.ControlPlane
	// Admin and ChildAdmin are cluster administrators of Management and Child.
	Admin, ChildAdmin client.WithWatch
	// K0smotron is the real program, or nil.
	K0smotron *process.Process

	capi *process.Process
	process.Cleanup
}

// Start starts an Environment. If the context ends, it stops after the current step. Stop the
// Environment after everything that uses it.
func Start(ctx context.Context, o Options) (_ *Environment, err error) {
	l := &Environment{}
	defer func() {
		if err != nil {
			err = errors.Join(err, l.Stop())
		}
	}()
	steps := []struct {
		name string
		run  func() error
	}{
		{"management control plane: etcd, kube-apiserver, CRDs of Cluster API, of the stand-in for k0smotron, and ours", func() error { return l.startManagement(o) }},
		{"child control plane: etcd, kube-apiserver with Node authorizer and NodeRestriction", func() error { return l.startChild(o.Workloads) }},
		{"Pod Security in the child cluster, and a stand-in for kube-router", func() error { return l.ProtectChild(ctx) }},
		{"Cluster API core manager", l.startCAPI},
		{"stand-in for k0smotron, and the child's kubeconfig Secret", func() error { return l.startHosts(ctx, o) }},
	}
	if o.Hosts == nil {
		steps = steps[:2]
	}
	for _, step := range steps {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if o.Progress != nil {
			o.Progress(step.name)
		}
		if err := step.run(); err != nil {
			return nil, fmt.Errorf("starting %s: %w", step.name, err)
		}
	}
	return l, nil
}

// Exited returns an error with the last lines of each server that has exited.
func (l *Environment) Exited() error {
	err := errors.Join(l.Management.Exited(), l.Child.Exited())
	if l.capi != nil {
		err = errors.Join(err, l.capi.Exited())
	}
	return err
}

// LogTimeouts makes a failed test print the timeouts that either API server has logged since this call.
func (l *Environment) LogTimeouts(t testing.TB) {
	l.Management.LogTimeouts(t)
	l.Child.LogTimeouts(t)
}

func (l *Environment) startCAPI() (err error) {
	l.capi, err = l.Management.StartCAPI()
	return l.Started(l.capi, err)
}

func (l *Environment) startManagement(o Options) (err error) {
	crds := []string{filepath.Join(controlplane.Root(), "deploy", "crds")}
	if o.K0smotron == "" {
		crds = append(crds, stubk0smotron.CRDDirectory())
	}
	l.Management, l.Admin, err = l.startControlPlane(controlplane.Options{
		CAPI:       true,
		AuditUsers: []string{ControllerUser},
		CRDs:       crds,
	})
	return err
}

func (l *Environment) startChild(workloads bool) (err error) {
	l.Child, l.ChildAdmin, err = l.startControlPlane(controlplane.Options{Workloads: workloads})
	if err != nil || !workloads {
		return err
	}
	return l.Child.StartWorkloads(&l.Cleanup)
}

func (l *Environment) startControlPlane(o controlplane.Options) (*controlplane.ControlPlane, client.WithWatch, error) {
	cp, err := controlplane.Start(o)
	if err != nil {
		return nil, nil, err
	}
	l.Add(cp.Stop)
	admin, err := client.NewWithWatch(cp.Config, client.Options{Scheme: scheme()})
	return cp, admin, err
}

func (l *Environment) startHosts(ctx context.Context, o Options) error {
	err := l.Admin.Create(ctx, &corev1.Namespace{Name: Namespace})
	if err != nil {
		return err
	}
	if o.K0smotron != "" {
		err = l.startK0smotron(ctx, o.K0smotron)
	} else {
		err = l.startStub(*o.Hosts)
	}
	if err != nil {
		return err
	}
	return stubk0smotron.CreateCluster(ctx, l.Admin, types.NamespacedName{Namespace: Namespace, Name: Cluster}, l.Child.Kubeconfig)
}

func (l *Environment) startStub(options stubk0smotron.Options) error {
	mgr, err := ctrl.NewManager(l.Management.Config, ctrl.Options{Metrics: server.Options{BindAddress: "0"}})
	if err != nil {
		return err
	}
	if err := stubk0smotron.SetupWithManager(mgr, options); err != nil {
		return err
	}
	l.Run(mgr.Start)
	return nil
}

func scheme() *runtime.Scheme {
	s := runtime.NewScheme()
	utilruntime.Must(errors.Join(clientgoscheme.AddToScheme(s), v1beta1.AddToScheme(s)))
	return s
}
