package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const (
	clusters = 10
	// rounds is the number of turns of the controller and its peer. It is odd, for a median. A single
	// round varies by a factor of two.
	rounds = 3
	// childName is the name of every child cluster. Their namespaces differ.
	childName = "child"
	// removalCluster is the namespace of a child cluster without a proxy.
	removalCluster = "removal"
)

// fleet is a bench with many machines.
type fleet struct {
	bench
	byCluster [][]lent
	// childKubeconfigs has one file for each child cluster.
	childKubeconfigs []string
	// profiles is the directory for CPU profiles, or empty.
	profiles string
}

// lent names a ScheduledMachine, its Machine and its Node.
type lent = types.NamespacedName

func named(namespace, prefix string, n int) (all []lent) {
	for i := range n {
		all = append(all, lent{Namespace: namespace, Name: fmt.Sprint(prefix, "-", i)})
	}
	return all
}

func nodeOf(l lent) *corev1.Node { return &corev1.Node{Name: l.Name} }

func scheduledMachineOf(l lent) *v1beta1.ScheduledMachine {
	sm := testenv.ScheduledMachine(l.Name, l.Name+".invalid", "java")
	sm.Namespace, sm.Spec.ClusterName = l.Namespace, childName
	return sm
}

func machineOf(l lent) *unstructured.Unstructured {
	machine := capi.Machine(scheduledMachineOf(l))
	machine.SetOwnerReferences(nil)
	return machine
}

func machineList() *unstructured.UnstructuredList {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(capi.Kind("MachineList"))
	return list
}

func startFleet(b report.Bench, program string, machines int) fleet {
	f := fleet{bench: start(b, program, nil)}
	f.OK(f.env.ProtectChild(f.Ctx))
	f.childKubeconfigs = []string{f.addCluster(removalCluster, f.env.Child.Kubeconfig)}
	for i := range clusters {
		namespace := fmt.Sprint("team-", i)
		f.childKubeconfigs = append(f.childKubeconfigs, f.addCluster(namespace, f.startProxy(namespace)))
		f.byCluster = append(f.byCluster, named(namespace, fmt.Sprint("ws-", i), max(rounds, f.Scaled(machines/clusters))))
	}
	f.lend(slices.Concat(f.byCluster...))
	return f
}

// addCluster creates a Cluster, and returns a file with its kubeconfig.
func (f fleet) addCluster(namespace string, kubeconfig []byte) string {
	f.OK(f.env.Admin.Create(f.Ctx, &corev1.Namespace{Name: namespace}))
	f.OK(stubk0smotron.CreateCluster(f.Ctx, f.env.Admin, types.NamespacedName{Namespace: namespace, Name: childName}, kubeconfig))
	file := f.env.Child.File(namespace + ".kubeconfig")
	f.OK(os.WriteFile(file, kubeconfig, 0o600))
	return file
}

// lend creates machines, and waits until all are Active and the controller has nothing left to do. It
// uses watches, because polling each machine would load the API server more than creating them.
func (f fleet) lend(machines []lent) {
	awaitMachines := f.follow(f.env.Admin, machineList(), len(machines), added)
	awaitActive := f.follow(f.env.Admin, &v1beta1.ScheduledMachineList{}, len(machines), active)
	f.OK(each(writers, machines, func(l lent) error {
		return errors.Join(f.register(l), f.reportAgent(l, ""), f.env.Admin.Create(f.Ctx, scheduledMachineOf(l)))
	}))
	awaitMachines(time.Now())
	f.OK(each(writers, machines, f.provision))
	awaitActive(time.Now())
	f.settle()
}

// settle waits until the controller uses less than a fiftieth of a processor.
func (f fleet) settle() {
	f.await("an idle controller", func() bool {
		before, _ := f.Usage(f.controller.PID())
		f.Wait(5 * time.Second)
		after, _ := f.Usage(f.controller.PID())
		return after-before < 100*time.Millisecond
	})
}

// provision completes a Machine, like Cluster API.
func (f fleet) provision(l lent) error {
	const status = `{"status":{"nodeRef":{"name":%q},"initialization":{"bootstrapDataSecretCreated":true,"infrastructureProvisioned":true}}}`
	return errors.Join(
		f.env.Admin.Patch(f.Ctx, machineOf(l), merge(`{"spec":{"bootstrap":{"dataSecretName":"bench"}}}`)),
		f.env.Admin.Status().Patch(f.Ctx, machineOf(l), merge(status, l.Name)))
}
