package orphan

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/status"
)

// restoreDelay is the time in which a restore or a move may still bring the Machine of a Node.
const restoreDelay = 5 * time.Minute

func (r *Reconciler) freeOrphans(ctx context.Context, key childcluster.ClusterKey, child *childcluster.Connection, nodes []*childcluster.Node, seen *sightings) (err error) {
	if seen.orphans, err = r.findOrphans(ctx, key, nodes, seen.orphans); err != nil {
		return err
	}
	var group errgroup.Group
	for _, o := range seen.orphans {
		if !o.isBeingRemoved(r.Now()) {
			group.Go(func() error { return r.freeWhenDue(ctx, key, child, o) })
		}
	}
	return group.Wait()
}

// freeWhenDue applies the table of the package comment.
func (r *Reconciler) freeWhenDue(ctx context.Context, key childcluster.ClusterKey, child *childcluster.Connection, o *orphan) error {
	if urgent := o.requests && !r.Suspended; o.unmounts || urgent {
		return r.free(ctx, child, o)
	}
	owned := o.owner != nil && o.owner.Status.RemovalUnderWay() == nil
	announces := o.announced.IsZero() && r.Now().Sub(o.since) >= checkInterval
	unopposed := o.isUnopposed(r.Now())
	if due := owned || announces || unopposed; !due || mayStillWrite(o.node) {
		return nil
	}
	if live, err := child.LiveNode(ctx, o.node.Name); live == nil || live.UID != o.node.UID {
		return err // the informer cache lags behind an ordinary removal
	}
	if abandoned, err := r.isAbandoned(ctx, key, o.node); !abandoned {
		return err
	}
	if owned || unopposed {
		return r.free(ctx, child, o)
	}
	return r.announce(ctx, child, o)
}

// isUnopposed reports whether the announcement has lasted. That distinguishes a lost management
// cluster from a running one that has the Node's Machine, and removes the announcement.
func (o *orphan) isUnopposed(now time.Time) bool {
	return !o.announced.IsZero() && now.Sub(o.announced) >= restoreDelay-checkInterval && o.node.Unclaimed != ""
}

func (r *Reconciler) announce(ctx context.Context, child *childcluster.Connection, o *orphan) error {
	value := "true"
	if o.node.Unclaimed == childcluster.UnclaimedCordoned {
		value = childcluster.UnclaimedCordoned // by a previous leader
	}
	err := child.PatchNode(ctx, o.node.Name, o.node.UID, childcluster.NodePatch{Annotations: map[string]any{v1beta1.UnclaimedAnnotation: value}})
	if err == nil {
		o.announced = r.Now()
	}
	return childcluster.IgnoreMoved(err)
}

// free deletes a Node and its pods. While its kubelet unmounts volumes, the Node is only cordoned, in
// a way that package scheduledmachine undoes if it gets a Machine.
func (r *Reconciler) free(ctx context.Context, child *childcluster.Connection, o *orphan) error {
	node := o.node
	if o.began.IsZero() {
		ctrl.LoggerFrom(ctx).Info("Deleting a Node without a Machine", "node", node.Name, "uid", node.UID)
		o.began = r.Now()
	}
	o.unmounts = node.UsesVolumes() && !node.Silent && r.Now().Sub(o.began) < reclaim.VolumeTimeout
	pods, err := childcluster.PodsOnNode(ctx, child, node.Name)
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.Go(func() error { return drain.DeletePods(ctx, child, pods, drain.ShortGrace, drain.NotLent) })
	switch {
	case !o.unmounts:
		err = child.DeleteNode(ctx, node.Name, node.UID)
	case !node.Unschedulable:
		err = childcluster.IgnoreMoved(child.PatchNode(ctx, node.Name, node.UID, childcluster.NodePatch{
			Annotations: map[string]any{v1beta1.UnclaimedAnnotation: childcluster.UnclaimedCordoned}, Unschedulable: new(true),
		}))
	}
	if err := errors.Join(err, group.Wait()); err != nil || o.unmounts {
		return err
	}
	return r.reportNotClean(ctx, o)
}

// reportNotClean sets the owner's condition HostNotClean if the kubelet still ran.
func (r *Reconciler) reportNotClean(ctx context.Context, o *orphan) error {
	if o.owner == nil || o.owner.Status.RemovalUnderWay() != nil || o.node.Silent || o.node.Deleted {
		return nil
	}
	sm := o.owner.DeepCopy()
	hostprobe.SetNotClean(sm, v1beta1.ReasonKubeletRuns, "The host had a Node without a Machine, which was deleted", r.Now())
	return childcluster.IgnoreMoved(status.Patch(ctx, r.Client, sm, &o.owner.Status))
}
