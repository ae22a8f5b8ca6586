package main

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	clusters   = 10
	perCluster = 100
	// childName is the name of every child cluster. Their namespaces differ.
	childName = "child"
	// writers is the number of concurrent requests of this program.
	writers = 16
)

// fleet is the management cluster with its controller, the child clusters and their machines.
type fleet struct {
	*testenv.Environment
	// lost is called if the controller ends without being stopped.
	lost       context.CancelCauseFunc
	controller *controller
	// machines are ordered by cluster.
	machines   []lent
	perCluster int
}

// lent is a ScheduledMachine with its Machine and Node, which have the same name.
type lent struct{ cluster, name string }

// started returns a measurement that first starts the fleet, unless it is running.
func (f *fleet) started(measure report.Measurement) report.Measurement {
	return func(ctx context.Context, scale float64) (report.Section, error) {
		if f.controller != nil {
			return measure(ctx, scale)
		}
		for _, step := range []func(context.Context) error{f.startControlPlanes, f.addClusters, f.startController, f.addMachines} {
			if err := step(ctx); err != nil {
				return report.Section{Title: "the fleet"}, err
			}
		}
		return measure(ctx, scale)
	}
}

func (f *fleet) startControlPlanes(ctx context.Context) error {
	env, err := testenv.Start(ctx, testenv.Options{})
	if err == nil {
		f.Environment = env
	}
	return err
}

func (f *fleet) startController(ctx context.Context) (err error) {
	if f.controller, err = startController(ctx, f.Environment, f.lost); err == nil {
		f.Add(f.controller.Stop)
	}
	return err
}

// addClusters creates the ten child clusters before the controller is started. The controller is
// stopped first, because the proxies wait for its connections.
func (f *fleet) addClusters(ctx context.Context) error {
	for i := range clusters {
		cluster := fmt.Sprintf("team-%d", i)
		proxy, err := newProxy(f.Child.Config, cluster)
		if err != nil {
			return err
		}
		f.Add(func() error { proxy.Close(); return nil })
		config, err := kubeconfig(proxy)
		if err != nil {
			return err
		}
		if err := f.addCluster(ctx, cluster, config); err != nil {
			return err
		}
	}
	return nil
}

// addMachines creates the machines of all clusters, and waits until they are Active.
func (f *fleet) addMachines(ctx context.Context) error {
	for i := range clusters {
		for n := range f.perCluster {
			f.machines = append(f.machines, lent{fmt.Sprintf("team-%d", i), fmt.Sprintf("ws-%d-%d", i, n)})
		}
	}
	began := time.Now()
	err := f.lend(ctx, f.machines)
	fmt.Printf("(%d machines were lent in %s)\n\n", len(f.machines), time.Since(began).Round(time.Second))
	return err
}

func (f *fleet) addCluster(ctx context.Context, namespace string, kubeconfig []byte) error {
	if err := f.Admin.Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}); err != nil {
		return err
	}
	cluster := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"paused": false}}}
	cluster.SetGroupVersionKind(schema.GroupVersionKind{Group: capi.Group, Version: string(capi.V1Beta2), Kind: "Cluster"})
	cluster.SetNamespace(namespace)
	cluster.SetName(childName)
	if err := f.Admin.Create(ctx, cluster); err != nil {
		return err
	}
	return f.Admin.Create(ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: childName + "-kubeconfig"},
		Type:       childcluster.SecretType,
		Data:       map[string][]byte{childcluster.SecretKey: kubeconfig},
	})
}

// each calls a function for every machine, several at once.
func each(ctx context.Context, machines []lent, call func(context.Context, lent) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for _, l := range machines {
		group.Go(func() error { return call(ctx, l) })
	}
	return group.Wait()
}

func merge(patch string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(patch)) }
