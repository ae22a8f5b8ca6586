package stubk0smotron

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// hosts are the simulated machines that have joined a child cluster.
type hosts struct {
	options Options
	// add runs a kubelet with the manager.
	add func(manager.Runnable) error
	// running has the context.CancelFunc of the kubelet at each address.
	running sync.Map
}

// identity is the name of a host's Node, and the labels that connect it to a Machine.
type identity struct {
	host        Host
	address     string
	nodeName    string
	machineName string
	machineUID  types.UID
	providerID  string
}

// SetupWithManager adds both controllers to mgr. The management cluster must have the CRDs. The
// goroutines of the hosts end with mgr.
func SetupWithManager(mgr ctrl.Manager, options Options) error {
	bootstrap := &bootstrapReconciler{client: mgr.GetClient(), reader: mgr.GetAPIReader()}
	infrastructure := &infrastructureReconciler{
		client: mgr.GetClient(), reader: mgr.GetAPIReader(), hosts: &hosts{options: options, add: mgr.Add}, options: options,
	}
	return errors.Join(bootstrap.setup(mgr), infrastructure.setup(mgr))
}

// join registers a host, creates its pods and starts its kubelet. It can be repeated.
func (h *hosts) join(ctx context.Context, kubeconfig []byte, id identity) error {
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return err
	}
	config.QPS = -1 // the API server has its own limits
	admin, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	config.Impersonate = rest.ImpersonationConfig{UserName: "system:node:" + id.nodeName, Groups: []string{"system:nodes"}}
	k := &kubelet{id: id, podKillTime: cmp.Or(h.options.PodKillTime, 2*time.Second)}
	if k.client, err = kubernetes.NewForConfig(config); err != nil {
		return err
	}
	if err := k.register(ctx); err != nil {
		return fmt.Errorf("registering Node %s: %w", id.nodeName, err)
	}
	for _, pods := range id.host.Pods {
		if err := pods.create(ctx, admin, id); err != nil {
			return fmt.Errorf("creating pods on Node %s: %w", id.nodeName, err)
		}
	}
	h.stop(id.address)
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	h.running.Store(id.address, stop)
	return h.add(manager.RunnableFunc(func(ctx context.Context) error {
		defer context.AfterFunc(ctx, stop)()
		k.run(running)
		return nil
	}))
}

// stop ends the kubelet of the host at address.
func (h *hosts) stop(address string) {
	if stop, ok := h.running.LoadAndDelete(address); ok {
		stop.(context.CancelFunc)()
	}
}
