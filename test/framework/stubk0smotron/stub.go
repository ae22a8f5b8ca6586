package stubk0smotron

import (
	"errors"
	"sync"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Options describe the behaviour of the hosts. With the zero value, hosts join and leave
// immediately and have no pods.
type Options struct {
	// HostStopTime is the time in which a host is stopped and cleaned up, after its kubelet has
	// ended. On a real host it depends on the number of pods whose containers still run.
	HostStopTime time.Duration
	// Host describes the host at an address. The default is Host{} for every address.
	Host func(address string) Host
}

// Host describes a workstation.
type Host struct {
	// Pods are created on the Node when it has joined.
	Pods []Pods
	// Kubeconfig makes the host a real one, at the address and port of the RemoteMachine. All
	// commands run there over SSH. It returns the credential of the kubelet with that Node name.
	// Pods is ignored.
	Kubeconfig func(nodeName string) ([]byte, error)
}

// Pods are a number of equal pods on a Node.
type Pods struct {
	// Name is the prefix of the pods' names, and the name of their PodDisruptionBudget.
	Name   string
	Count  int
	Labels map[string]string
	// ForbidEviction creates a PodDisruptionBudget that allows no eviction of pods with these
	// Labels.
	ForbidEviction bool
}

// stub has the state of both controllers.
type stub struct {
	Options
	// Client has no cache. With a stale object, a host would join twice.
	client.Client
	mgr ctrl.Manager
	// kubelets has the context.CancelFunc of the kubelet at each address.
	kubelets sync.Map
	// failures has the number of failed joins for the UID of a RemoteMachine.
	failures sync.Map
}

// SetupWithManager adds both controllers to mgr. The management cluster must have the CRDs. The
// goroutines of the hosts end with mgr.
func SetupWithManager(mgr ctrl.Manager, options Options) error {
	c, err := client.New(mgr.GetConfig(), client.Options{Mapper: mgr.GetRESTMapper()})
	if err != nil {
		return err
	}
	if options.Host == nil {
		options.Host = func(string) Host { return Host{} }
	}
	s := &stub{Options: options, Client: c, mgr: mgr}
	// k0smotron works on five hosts at once. One process may run several stubs with a manager each.
	workers := controller.Options{MaxConcurrentReconciles: 5, SkipNameValidation: new(true)}
	return errors.Join(
		ctrl.NewControllerManagedBy(mgr).For(newWorkerConfig()).WithOptions(workers).Complete(reconcile.Func(s.reconcileBootstrap)),
		ctrl.NewControllerManagedBy(mgr).For(newRemoteMachine()).WithOptions(workers).
			Watches(newMachine(), &handler.EnqueueRequestForObject{}). // for the bootstrap data
			Complete(reconcile.Func(s.reconcileInfrastructure)))
}
