package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/schedule"
)

// scope is the state of one reconcile.
type scope struct {
	// sm is modified during the reconcile, and its status is updated at the end; before is the object
	// as it was read.
	sm, before *v1alpha1.ScheduledMachine
	// stored is the last status that was written to the API server.
	stored   *v1alpha1.ScheduledMachineStatus
	now      time.Time
	schedule schedule.Schedule
	// machine is the ScheduledMachine's Machine, or nil.
	machine *unstructured.Unstructured
	// cluster is the Cluster, or nil if it does not exist.
	cluster *unstructured.Unstructured
	// child is nil while the child cluster is unreachable; childErr is then the cause.
	child    *childcluster.Connection
	childErr error
	// node is the Machine's Node, or nil. nodeGone reports whether the Node had registered and no
	// longer exists.
	node     *corev1.Node
	nodeGone bool
	// taints is the plan for the Node's taints; taintErr is the error of applying it.
	taints   taintPlan
	taintErr error
	// migrationErr is the error of migrating the objects of the earlier version in Rust.
	migrationErr error
	// drained is the result of the Node's drain, or "" before it ends.
	drained metrics.Drain
	// answers reports whether the host was probed and has answered. away is the message of the
	// condition HostAway.
	answers bool
	away    string
	// refusal is the message about why the host refuses to join.
	refusal string
	// leaving is the message about what the creation of the Machine waits for.
	leaving string
	// addressInUse is the message of the condition AddressInUse.
	addressInUse string
	// progress is what the shutdown waits for, or nil.
	progress *progress
	// wake is the time until the next reconcile, for changes that no watch reports; 0 means none.
	wake time.Duration
	// fault is a Fault, or the API error that ended the reconcile.
	fault error
	// finished reports whether the status must not be written any more.
	finished bool
}

func newScope(sm *v1alpha1.ScheduledMachine, now time.Time) *scope {
	before := sm.DeepCopy()
	return &scope{sm: sm, before: before, stored: &before.Status, now: now}
}

// Fault is an error that only a user can correct. It sets the phase Error and the condition
// Stalled, and is retried after faultRetryInterval.
type Fault struct{ Reason, Message string }

func (f *Fault) Error() string { return f.Message }

// retry reports whether an error is not a Fault, and is therefore retried with backoff.
func retry(err error) bool {
	var fault *Fault
	return err != nil && !errors.As(err, &fault)
}

// readCluster reads the Cluster that the machine is lent to.
func (r *Reconciler) readCluster(ctx context.Context, s *scope) error {
	cluster, err := capi.GetCluster(ctx, r.Client, r.Version, s.sm)
	s.cluster = cluster
	return err
}

// clusterLeaves reports whether the Cluster is being deleted. Cluster API then deletes its
// Machines, and no new one is created.
func (s *scope) clusterLeaves() bool {
	return s.cluster != nil && s.cluster.GetDeletionTimestamp() != nil
}

// readMachine reads the Machine with the ScheduledMachine's name. A Machine that does not belong to
// the ScheduledMachine is never changed.
func (r *Reconciler) readMachine(ctx context.Context, s *scope) error {
	found, err := capi.GetMachine(ctx, r.Client, r.Version, key(s.sm))
	if err == nil && found != nil {
		if capi.OwnedBy(found, s.sm) {
			s.machine = found
			return nil
		}
		s.machine, err = r.adopt(ctx, s, found)
	}
	switch {
	case err != nil || s.machine != nil:
		return err
	case s.deleting():
		return nil
	case found != nil && capi.Restored(found, s.sm):
		return &Fault{Reason: v1alpha1.ReasonNameTaken, Message: fmt.Sprintf("Machine %s was created for an earlier ScheduledMachine with this name, "+
			"but its bootstrap or infrastructure object was not. To replace it: kubectl -n %s delete machine %s", s.sm.Name, s.sm.Namespace, s.sm.Name)}
	case found != nil:
		return foreign("Machine", s.sm)
	}
	return r.rejectOtherName(ctx, s)
}

func (s *scope) deleting() bool { return s.sm.DeletionTimestamp != nil }

func foreign(kind string, sm *v1alpha1.ScheduledMachine) error {
	return &Fault{Reason: v1alpha1.ReasonNameTaken, Message: fmt.Sprintf(
		"%s %s exists and does not belong to this ScheduledMachine; rename the ScheduledMachine or delete that object", kind, key(sm))}
}

// readNode reads the Machine's Node, and sets the condition ChildClusterReachable.
func (r *Reconciler) readNode(ctx context.Context, s *scope) error {
	s.child, s.childErr = r.Children.Get(childcluster.Key(s.sm))
	s.setReachable(s.childErr)
	name, err := r.nodeName(ctx, s)
	if err != nil {
		return err
	}
	seen := s.sm.Status.NodeRef
	s.sm.Status.NodeRef = nil
	if name == "" {
		return nil
	}
	if s.child == nil {
		if seen != nil && seen.Name == name {
			s.sm.Status.NodeRef = seen
		}
		return nil
	}
	node := &corev1.Node{}
	if err := s.child.Reader.Get(ctx, types.NamespacedName{Name: name}, node); err != nil {
		s.nodeGone = apierrors.IsNotFound(err)
		return ignoreNotFound(err, "reading Node "+name)
	}
	s.node = node
	s.sm.Status.NodeRef = &v1alpha1.NodeReference{Name: name, UID: node.UID}
	if seen != nil { // defaults of the API server; without them the status would always differ
		s.sm.Status.NodeRef.APIVersion, s.sm.Status.NodeRef.Kind = seen.APIVersion, seen.Kind
	}
	s.sm.Status.ProviderID = node.Spec.ProviderID
	if id := node.Status.NodeInfo.MachineID; id != "" && name != s.sm.Name {
		s.sm.Status.LastHost = &v1alpha1.HostIdentity{NodeName: name, MachineID: id}
	}
	return nil
}

func (r *Reconciler) nodeName(ctx context.Context, s *scope) (string, error) {
	if s.machine == nil {
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionNodeIdentityMismatch)
		return "", nil
	}
	name, err := capi.ReadNodeName(ctx, r.Client, r.Version, s.sm, s.machine)
	var mismatch *capi.MismatchError
	if errors.As(err, &mismatch) {
		s.set(v1alpha1.ConditionNodeIdentityMismatch, yes(v1alpha1.ReasonNodeNotOurs, mismatch.Fault))
		return "", nil
	}
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionNodeIdentityMismatch)
	return name, err
}

func ignoreNotFound(err error, doing string) error {
	if err == nil || apierrors.IsNotFound(err) {
		return nil
	}
	return fmt.Errorf("%s: %w", doing, err)
}

// paused reports whether the Cluster is paused or the ScheduledMachine has the annotation that
// pauses objects of Cluster API. The controller then changes neither Machine nor Node, except in an
// emergency removal.
func (s *scope) paused() bool { return s.pausedByCluster() || capi.HasPausedAnnotation(s.sm) }

func (s *scope) pausedByCluster() bool { return s.cluster != nil && capi.Paused(s.cluster) }

// awaitResume sets the condition ShuttingDown if a removal waits for the end of the pause. The
// watches of Cluster and ScheduledMachine enqueue it then.
func (s *scope) awaitResume() {
	if s.machine != nil && !s.wanted() {
		s.wait(v1alpha1.ReasonPaused, "%s", s.pausedMessage("the machine is not removed"))
	}
}

// pausedMessage returns the consequence of the pause and how to end it.
func (s *scope) pausedMessage(consequence string) string {
	paused := "ScheduledMachine " + s.sm.Name
	if s.pausedByCluster() {
		paused = "Cluster " + s.sm.Spec.ClusterName
	}
	return fmt.Sprintf("%s is paused, so %s. %s", paused, consequence, capi.Resume)
}
