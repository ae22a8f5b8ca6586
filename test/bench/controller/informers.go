package main

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// startInformers starts this program as the peer of the idle controller, and returns its PID once
// its caches are filled. The process ends with the current part of the benchmark.
func (f fleet) startInformers() int {
	peer, err := process.Start(exec.Command(os.Args[0], append([]string{"-informers", f.env.Management.KubeconfigFile()}, f.childKubeconfigs...)...))
	f.OK(err)
	f.Cleanup(func() { peer.End(syscall.SIGTERM) })
	f.OK(peer.Await("filled caches", func() bool { return peer.Log() == "." }))
	return peer.PID()
}

// runInformers caches the kinds that the controller watches, without any event handler. It prints a
// dot when the caches are filled.
func runInformers(b report.Bench, management string, children []string) {
	b.OK(v1beta1.AddToScheme(scheme.Scheme))
	inform(b, management, &v1beta1.ScheduledMachine{}, capi.EmptyMachine(), capi.EmptyCluster(), &corev1.Secret{})
	for _, child := range children {
		inform(b, child, &corev1.Node{}, &corev1.Namespace{}, &corev1.ConfigMap{})
	}
	fmt.Print(".")
	<-b.Ctx.Done()
}

func inform(b report.Bench, kubeconfig string, kinds ...client.Object) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	b.OK(err)
	informers, err := cache.New(config, cache.Options{DefaultTransform: cache.TransformStripManagedFields()})
	b.OK(err)
	for _, kind := range kinds {
		_, err := informers.GetInformer(b.Ctx, kind)
		b.OK(err)
	}
	go func() { _ = informers.Start(b.Ctx) }() // it only fails if it is started twice
	informers.WaitForCacheSync(b.Ctx)
}
