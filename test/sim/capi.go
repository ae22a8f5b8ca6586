package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

const machineFinalizer = "machine.cluster.x-k8s.io"

// clusterAPI simulates Cluster API's core and the bootstrap provider. It reconciles each Machine at
// most once a second.
type clusterAPI struct {
	w       *World
	last    map[string]time.Time
	pending map[string]bool
	// nodes has the names of the Nodes, by providerID.
	nodes map[string][]string
}

func newClusterAPI(w *World) *clusterAPI {
	return &clusterAPI{w: w, last: map[string]time.Time{}, pending: map[string]bool{}, nodes: map[string][]string{}}
}

// wake reconciles a Machine soon.
func (c *clusterAPI) wake(name string) { c.wakeAfter(name, 50*time.Millisecond) }

func (c *clusterAPI) wakeAfter(name string, d time.Duration) {
	if c.pending[name] || c.w.read(machineKind(), name) == nil {
		return
	}
	c.pending[name] = true
	due := time.Now().Add(d)
	if earliest := c.last[name].Add(time.Second); due.Before(earliest) {
		due = earliest
	}
	c.w.loop.At(due, func() {
		delete(c.pending, name)
		c.last[name] = time.Now()
		if machine := c.w.read(machineKind(), name); machine != nil && c.manages(machine) {
			c.reconcile(name, machine)
		}
	})
}

func (c *clusterAPI) reconcile(name string, machine *unstructured.Unstructured) {
	if machine.GetDeletionTimestamp() != nil {
		defer c.delete(name, machine)
		if text(machine, "spec", "bootstrap", "dataSecretName") != "" {
			return // otherwise it still gets the bootstrap data, which k0smotron waits for
		}
	}
	age := time.Since(machine.GetCreationTimestamp().Time)
	infrastructure, config := c.w.read(remoteMachineKind(), name), c.w.read(workerConfigKind(), name)
	provisioned := infrastructure != nil && flag(infrastructure, "status", "initialization", "provisioned")
	c.adopt(infrastructure, machine)
	c.adopt(config, machine)
	c.w.management.Mutate(machineKind(), managed(name), func(object client.Object) {
		m := object.(*unstructured.Unstructured)
		if m.GetDeletionTimestamp() == nil {
			controllerutil.AddFinalizer(m, machineFinalizer)
		}
		if age >= 2*time.Second && config != nil {
			set(m, name+"-bootstrap", "spec", "bootstrap", "dataSecretName")
			set(m, true, "status", "initialization", "bootstrapDataSecretCreated")
		}
		if provisioned && !flag(m, "status", "initialization", "infrastructureProvisioned") {
			ready := map[string]any{"type": "InfrastructureReady", "status": "True", "lastTransitionTime": time.Now().UTC().Format(time.RFC3339)}
			set(m, []any{ready}, "status", "conditions")
		}
		if provisioned {
			set(m, true, "status", "initialization", "infrastructureProvisioned")
			set(m, text(infrastructure, "spec", "providerID"), "spec", "providerID")
		}
		if node := c.nodeOf(m); node != "" {
			set(m, node, "status", "nodeRef", "name")
		}
	})
	if age < 2*time.Second {
		c.wakeAfter(name, time.Second)
	}
}

// manages reports whether a Machine is in the Cluster, and neither is paused.
func (c *clusterAPI) manages(machine *unstructured.Unstructured) bool {
	cluster := c.w.Cluster()
	return cluster != nil && text(machine, "spec", "clusterName") == ClusterName && !flag(cluster, "spec", "paused") && !annotated(machine, pausedAnnotation)
}

const pausedAnnotation = "cluster.x-k8s.io/paused"

func annotated(object client.Object, prefix string) bool {
	for key := range object.GetAnnotations() {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return false
}

// clusterChanged reconciles all Machines.
func (c *clusterAPI) clusterChanged() {
	c.w.loop.After(50*time.Millisecond, func() {
		for _, machine := range c.w.management.Tables.All(machineKind()) {
			if machine.GetNamespace() == Namespace && text(machine.(*unstructured.Unstructured), "spec", "clusterName") == ClusterName {
				c.wake(machine.GetName())
				c.w.k0smotron.enqueue(machine.GetName())
			}
		}
	})
}

func (c *clusterAPI) machineChanged(change apiserver.Change) {
	c.wake(change.Object().GetName())
	if change.Old != nil && annotated(change.Old, pausedAnnotation) {
		c.clusterChanged()
	}
}

func (c *clusterAPI) nodeChanged(change apiserver.Change) {
	old, _ := change.Old.(*corev1.Node)
	node, _ := change.New.(*corev1.Node)
	if old != nil && node != nil && old.Spec.ProviderID == node.Spec.ProviderID {
		return
	}
	if old != nil {
		c.nodes[old.Spec.ProviderID] = slices.DeleteFunc(c.nodes[old.Spec.ProviderID], func(name string) bool { return name == old.Name })
	}
	if node != nil {
		c.nodes[node.Spec.ProviderID] = append(c.nodes[node.Spec.ProviderID], node.Name)
	}
	for _, machine := range c.w.management.Tables.All(machineKind()) {
		if c.nodeOf(machine.(*unstructured.Unstructured)) != "" {
			c.wake(machine.GetName())
		}
	}
}

// nodeOf returns the Node of a Machine that has no nodeRef yet, if exactly one has its providerID.
func (c *clusterAPI) nodeOf(machine *unstructured.Unstructured) string {
	id := text(machine, "spec", "providerID")
	if id == "" || len(c.nodes[id]) != 1 || text(machine, "status", "nodeRef", "name") != "" {
		return ""
	}
	return c.nodes[id][0]
}

// adopt makes the Machine the controller of what it refers to.
func (c *clusterAPI) adopt(object, machine *unstructured.Unstructured) {
	if object == nil || metav1.IsControlledBy(object, machine) {
		return
	}
	c.w.management.Mutate(object.GroupVersionKind().GroupKind(), client.ObjectKeyFromObject(object), func(owned client.Object) {
		owned.SetOwnerReferences(append(owned.GetOwnerReferences(), *metav1.NewControllerRef(machine, machine.GroupVersionKind())))
	})
}

// remove deletes an object, and reports whether it is gone.
func (c *clusterAPI) remove(kind schema.GroupKind, name string) bool {
	_ = c.w.management.Delete(kind, managed(name), &client.DeleteOptions{}) // it may be gone
	return c.w.read(kind, name) == nil
}

// delete waits for a Machine's hooks, and takes its parts away: infrastructure, bootstrap object,
// Node. It does not drain.
func (c *clusterAPI) delete(name string, machine *unstructured.Unstructured) {
	if annotated(machine, "pre-drain.delete.hook.") || annotated(machine, "pre-terminate.delete.hook.") ||
		!c.remove(remoteMachineKind(), name) || !c.remove(workerConfigKind(), name) {
		return
	}
	switch node := cmp.Or(text(machine, "status", "nodeRef", "name"), c.nodeOf(machine)); {
	case c.w.Node(node) == nil:
	case !c.w.faults.childAway:
		_ = c.w.child.Delete(nodeKind(), types.NamespacedName{Name: node}, &client.DeleteOptions{}) // it is there
	case time.Since(machine.GetDeletionTimestamp().Time) < 10*time.Second:
		c.wakeAfter(name, time.Second)
		return
	}
	c.w.management.Mutate(machineKind(), managed(name), func(object client.Object) { controllerutil.RemoveFinalizer(object, machineFinalizer) })
}

func flag(object *unstructured.Unstructured, path ...string) bool {
	value, _, _ := unstructured.NestedBool(object.Object, path...)
	return value
}

func set(object *unstructured.Unstructured, value any, path ...string) {
	_ = unstructured.SetNestedField(object.Object, value, path...) // the simulation's own objects have maps on the way
}
