package emergency

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// strayInterval is the requeue interval for a returned Node that cannot be deleted yet, because the
// Cluster is paused or another machine may have joined as this Node. Neither is watched.
const strayInterval = 30 * time.Second

// restoreDelay is the time in which a restore or a move may still bring the Machine of a Node.
const restoreDelay = 5 * time.Minute

// deleteStrayNode deletes a Node that has no Machine. Its host was off while the Machine was
// deleted, kept its credential, and registered again at boot; or the Machine is missing from a
// restored backup. Otherwise pods would run on the owner's workstation outside the schedule and
// without an agent.
func (r *Reconciler) deleteStrayNode(ctx context.Context, s *scope) (ctrl.Result, error) {
	if s.child == nil {
		return ctrl.Result{}, nil
	}
	node, err := s.returnedNode(ctx)
	if err != nil || node == nil {
		return ctrl.Result{}, err
	}
	if key := childcluster.Key(s.sm); lentElsewhere(node, key) || !hadMachine(&s.sm.Status) && !wasLent(node, key, s.sm) {
		return ctrl.Result{}, nil
	}
	if own, err := r.ownMachine(ctx, s.sm); err != nil || own != nil {
		return ctrl.Result{}, err
	}
	if stray, err := r.isStray(ctx, s, node); err != nil {
		return ctrl.Result{}, err
	} else if !stray || mayStillWrite(node) {
		return ctrl.Result{RequeueAfter: strayInterval}, nil
	}
	return r.freeOwnNode(ctx, s, node)
}

// freeOwnNode is freeNode, and reports that the host was not clean.
func (r *Reconciler) freeOwnNode(ctx context.Context, s *scope, node *corev1.Node) (ctrl.Result, error) {
	if err := r.freeNode(ctx, s.child, node, &s.known.stray); err != nil || drain.IsSilent(node) || node.DeletionTimestamp != nil {
		return ctrl.Result{}, err
	}
	if s.known.stray.unmounts {
		return ctrl.Result{RequeueAfter: time.Second}, nil
	}
	hostprobe.SetNotClean(s.sm, v1alpha1.ReasonKubeletRuns, "The host had a Node without a Machine, which was deleted", r.Now())
	return ctrl.Result{}, r.updateCondition(ctx, s)
}

// freeing is the progress of freeNode.
type freeing struct {
	uid   types.UID
	began time.Time
	// unmounts reports whether the Node was kept for its volumes, so that another call has to follow.
	unmounts bool
}

// freeNode deletes a Node without a Machine, and its pods. The host then cleans itself. As in
// awaitVolumes, the Node is only cordoned while its kubelet unmounts volumes.
func (r *Reconciler) freeNode(ctx context.Context, child *childcluster.Connection, node *corev1.Node, f *freeing) error {
	if f.uid != node.UID {
		ctrl.LoggerFrom(ctx).Info("Deleting a Node without a Machine", "node", node.Name, "uid", node.UID)
		*f = freeing{uid: node.UID, began: r.Now()}
	}
	f.unmounts = drain.UsesVolumes(node) && !drain.IsSilent(node) && r.Now().Sub(f.began) < volumeTimeout
	pods, err := childcluster.PodsOnNode(ctx, child, node.Name)
	if err != nil {
		return err
	}
	return parallel(
		func() error { return drain.DeletePods(ctx, child, pods, drain.ShortGrace, drain.NotLent) },
		func() error {
			if f.unmounts {
				return cordonUnclaimed(ctx, child, node)
			}
			return deleteNode(ctx, child, node.Name, node.UID)
		},
	)
}

// cordonUnclaimed cordons a Node so that package scheduledmachine uncordons it if it gets a Machine.
func cordonUnclaimed(ctx context.Context, child *childcluster.Connection, node *corev1.Node) error {
	if node.Spec.Unschedulable {
		return nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}},"spec":{"unschedulable":true}}`,
		node.UID, v1alpha1.UnclaimedAnnotation, childcluster.UnclaimedCordoned)
	return ignoreGone(child.Urgent(ctx, func(ctx context.Context) error {
		return child.Client.Patch(ctx, node.DeepCopy(), client.RawPatch(types.MergePatchType, patch))
	}))
}

// returnedNode returns the Node with the ScheduledMachine's name, or with the name and machine ID
// of its last Node. It returns nil if there is none.
func (s *scope) returnedNode(ctx context.Context) (*corev1.Node, error) {
	node := &corev1.Node{}
	err := s.child.Reader.Get(ctx, types.NamespacedName{Name: s.sm.Name}, node)
	if err == nil {
		return node, nil
	}
	last := s.sm.Status.LastHost
	if last == nil || !apierrors.IsNotFound(err) {
		return nil, missingNode(err, s.sm.Name)
	}
	err = s.child.Reader.Get(ctx, types.NamespacedName{Name: last.NodeName}, node)
	if err != nil || node.Status.NodeInfo.MachineID != last.MachineID {
		return nil, missingNode(err, last.NodeName)
	}
	return node, nil
}

// hadMachine reports whether this controller has created a Machine for the ScheduledMachine. After
// a restore or a move the status is empty, and the Machine may follow later.
func hadMachine(status *v1alpha1.ScheduledMachineStatus) bool {
	return status.LastScheduledTime != nil || status.Reclaim != nil || status.Termination != nil
}

// wasLent reports whether a Node has a mark of a machine that was lent to the Cluster. Its name is
// not enough: a Node that was joined by hand may have that of a ScheduledMachine. sm may be nil.
func wasLent(node *corev1.Node, key childcluster.ClusterKey, sm *v1alpha1.ScheduledMachine) bool {
	if node.Annotations[v1alpha1.LentToAnnotation] != "" {
		return !lentElsewhere(node, key)
	}
	return sm != nil && node.Labels[childcluster.MachineNameLabel] == sm.Name
}

// lentElsewhere reports whether a Node is lent through another Cluster object.
func lentElsewhere(node *corev1.Node, key childcluster.ClusterKey) bool {
	to := node.Annotations[v1alpha1.LentToAnnotation]
	return to != "" && to != key.Namespace+"/"+key.ClusterName()
}

// isStray reports whether a Node has no Machine, and none can follow.
func (r *Reconciler) isStray(ctx context.Context, s *scope, node *corev1.Node) (bool, error) {
	if !hadMachine(&s.sm.Status) && r.Now().Sub(s.sm.CreationTimestamp.Time) < restoreDelay {
		return false, nil
	}
	if uid, err := s.nodeUID(ctx, node.Name); uid != node.UID {
		return false, err // the informer cache lags behind an ordinary removal
	}
	return r.isAbandoned(ctx, childcluster.Key(s.sm), node)
}

// mayStillWrite reports whether a silent host has volumes. Without its Node, they would be attached
// to a second host.
func mayStillWrite(node *corev1.Node) bool {
	return drain.IsSilent(node) && drain.UsesVolumes(node) && !drain.IsOutOfService(node)
}

// isAbandoned reports whether no Machine claims the Node, and the Cluster exists and is not paused.
// The Machines are read from the API server, because a new one may not be in the cache yet.
func (r *Reconciler) isAbandoned(ctx context.Context, key childcluster.ClusterKey, node *corev1.Node) (bool, error) {
	cluster := capi.EmptyCluster(r.Version)
	if err := r.Client.Get(ctx, types.NamespacedName{Namespace: key.Namespace, Name: key.ClusterName()}, cluster); err != nil || capi.Paused(cluster) {
		return false, client.IgnoreNotFound(err)
	}
	machines, err := capi.ListMachines(ctx, r.Live, r.Version, key.Namespace)
	if err != nil {
		return false, fmt.Errorf("checking which Machines claim Node %s: %w", node.Name, err)
	}
	return !claimedNodes(machines)[node.Name] && !slices.ContainsFunc(machines, func(m unstructured.Unstructured) bool { return mayJoinAs(&m, node) }), nil
}

// claimedNodes returns the names of the Machines and of the Nodes that they are mapped to.
func claimedNodes(machines []unstructured.Unstructured) map[string]bool {
	names := map[string]bool{}
	for i := range machines {
		mapped, _ := capi.NodeRef(&machines[i])
		names[machines[i].GetName()], names[mapped] = true, true
	}
	return names
}

// mayJoinAs reports whether Cluster API may still map a Machine to a Node with another name.
func mayJoinAs(machine *unstructured.Unstructured, node *corev1.Node) bool {
	_, mapped := capi.NodeRef(machine)
	label := node.Labels[childcluster.MachineNameLabel]
	return !mapped && (label == machine.GetName() || label == "" && machine.GetAnnotations()[v1alpha1.SystemHostnameAnnotation] == "true")
}
