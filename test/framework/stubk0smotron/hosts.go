package stubk0smotron

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

// joinSimulated registers a host, creates its pods and starts its kubelet. It can be repeated.
func (s *stub) joinSimulated(ctx context.Context, remote, machine *unstructured.Unstructured, host Host) error {
	config, err := s.childConfig(ctx, machine)
	if err != nil {
		return err
	}
	config.QPS = -1 // the API server has its own limits
	admin, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	k := &kubelet{node: machine.GetName()}
	config.Impersonate = rest.ImpersonationConfig{UserName: "system:node:" + k.node, Groups: []string{"system:nodes"}}
	if k.client, err = kubernetes.NewForConfig(config); err != nil {
		return err
	}
	if err := k.register(ctx, address(remote), providerID(remote)); err != nil {
		return fmt.Errorf("registering Node %s: %w", k.node, err)
	}
	for _, pods := range host.Pods {
		if err := pods.create(ctx, admin, machine); err != nil {
			return fmt.Errorf("creating pods on Node %s: %w", k.node, err)
		}
	}
	s.stopKubelet(remote)
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.kubelets.Store(address(remote), stop)
	return s.mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
		defer context.AfterFunc(ctx, stop)()
		k.run(running)
		return nil
	}))
}

func (s *stub) stopKubelet(remote *unstructured.Unstructured) {
	if stop, ok := s.kubelets.LoadAndDelete(address(remote)); ok {
		stop.(context.CancelFunc)()
	}
}

// childConfig returns the configuration of an administrator of a Machine's cluster.
func (s *stub) childConfig(ctx context.Context, machine *unstructured.Unstructured) (*rest.Config, error) {
	secret := &corev1.Secret{}
	key := client.ObjectKey{Namespace: machine.GetNamespace(), Name: stringField(machine, "spec", "clusterName") + "-kubeconfig"}
	if err := s.Get(ctx, key, secret); err != nil {
		return nil, err
	}
	return clientcmd.RESTConfigFromKubeConfig(secret.Data["value"])
}
