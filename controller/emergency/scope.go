package emergency

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/internal/times"
)

// scope is the state of one reconcile.
type scope struct {
	// sm is a copy of the cached object that can be modified.
	sm *v1beta1.ScheduledMachine
	// steps has the objects of the removal and the times of its steps; nil if there is no removal.
	// Until the final status, only steps has these times, not sm.
	steps *v1beta1.Removal
	// reclaim is status.reclaim of a removal that the Node requested; nil for the kill switch.
	reclaim *v1beta1.ReclaimStatus
	// recorded reports whether status.reclaim or status.termination is stored.
	recorded bool
	// child is nil if the child cluster is unreachable or must not be changed; childErr is the cause.
	child    *childcluster.Connection
	childErr error
	// known is the state that is kept between reconciles.
	known *remembered
	// agentListens is the result of agentReportsDeletion before the Node is deleted.
	agentListens bool
	// clearing is set by removeUrgently; nil unless onChild is true.
	clearing *clearing
}

// scope prepares the reconcile of one ScheduledMachine. If the cache does not have this package's
// last status update yet, it uses the updated object, so that a slow watch does not delay a
// removal.
func (r *Reconciler) scope(ctx context.Context, cached *v1beta1.ScheduledMachine) *scope {
	known := r.memory.of(client.ObjectKeyFromObject(cached))
	if known.newerThan(cached) {
		cached = known.written
	}
	s := &scope{sm: cached.DeepCopy(), known: known}
	s.child, s.childErr = r.Children.Get(childcluster.Key(cached))
	stored := s.sm.Status.RemovalUnderWay()
	if stored == nil {
		return s
	}
	s.recorded = true
	if stored != s.sm.Status.Termination {
		s.reclaim = s.sm.Status.Reclaim.DeepCopy()
	}
	if known.steps == nil || known.steps.MachineUID != stored.MachineUID {
		*known = remembered{written: known.written, steps: stored.DeepCopy(), resumed: true}
		r.checkOwnership(ctx, s, known.steps)
	}
	s.steps = known.steps
	return s
}

// checkOwnership disables all changes on the child cluster if a removal record that this process
// did not write names a Node of another machine. Otherwise write access to the status of one
// ScheduledMachine would be enough to remove any Node.
func (r *Reconciler) checkOwnership(ctx context.Context, s *scope, stored *v1beta1.Removal) {
	if stored.NodeName == "" {
		return
	}
	own, err := r.ownsNode(ctx, s.sm, stored.NodeName)
	if err == nil && !own {
		err = fmt.Errorf("the record names Node %q, which does not belong to Machine %s", stored.NodeName, s.sm.Name)
	}
	if err != nil {
		s.child, s.childErr = nil, err
		stored.NodeUID = ""
	}
}

// within reports whether a recorded time is less than limit ago. If the clock of the replica that
// recorded it differs by more, the wait ends.
func (r *Reconciler) within(since metav1.MicroTime, limit time.Duration) bool {
	return r.Now().Sub(since.Time).Abs() < limit
}

func (r *Reconciler) now() *metav1.MicroTime { return new(times.Micro(r.Now())) }

// memory has the state of each ScheduledMachine that is not in the cache. Only one worker at a time
// uses an entry.
type memory struct {
	mu  sync.Mutex
	all map[types.NamespacedName]*remembered
}

type remembered struct {
	// written is the object of the last status update, until the cache has it.
	written *v1beta1.ScheduledMachine
	// steps is the progress of the removal under way.
	steps *v1beta1.Removal
	// resumed reports whether another process has begun this removal; sawPods whether this one has
	// found a pod that had not ended.
	resumed, sawPods bool
	// triedNotReady reports whether markPodsNotReady has made its attempt for the current Node.
	triedNotReady bool
	// reported reports whether the events of this removal are stored.
	reported bool
	// holdFailedAt is when writing HoldAnnotation last failed.
	holdFailedAt metav1.MicroTime
	// hostUpAt is when the host was last found to be up; hostBackAt is the first such time after the
	// removal has waited for it.
	hostUpAt, hostBackAt metav1.MicroTime
	// connectingAt is when the removal began to wait for the first connection.
	connectingAt metav1.MicroTime
	// connectedAt is when the wait for the host began, or last had a connection to the child cluster.
	connectedAt metav1.MicroTime
	// usesVolumes reports whether the Node had volumes in use when its cluster was last connected.
	usesVolumes bool
}

func (m *memory) of(name types.NamespacedName) *remembered {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.all == nil {
		m.all = map[types.NamespacedName]*remembered{}
	}
	if m.all[name] == nil {
		m.all[name] = &remembered{}
	}
	return m.all[name]
}

func (m *memory) forget(name types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.all, name)
}

func (r *remembered) newerThan(cached *v1beta1.ScheduledMachine) bool {
	if r.written == nil || r.written.UID != cached.UID {
		return false
	}
	order, err := resourceversion.CompareResourceVersion(r.written.ResourceVersion, cached.ResourceVersion)
	if err != nil || order <= 0 {
		r.written = nil
	}
	return r.written != nil
}

// ignoreGone returns nil if the object no longer exists, or another object has its name.
func ignoreGone(err error) error { return childcluster.IgnoreMoved(err) }

// parallel runs all functions at the same time and joins their errors.
func parallel(all ...func() error) error {
	errs := make([]error, len(all))
	var group sync.WaitGroup
	for i, run := range all {
		group.Go(func() { errs[i] = run() })
	}
	group.Wait()
	return errors.Join(errs...)
}
