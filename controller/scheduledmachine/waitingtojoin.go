package scheduledmachine

import (
	"cmp"
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/queueing"
)

// creatingMessage is the message while nothing delays the Machine.
const creatingMessage = "Creating the Machine"

// awaitTurn keeps a machine waiting that is in the join queue already. It needs no request and no
// probe, because hundreds may wait.
func (r *Reconciler) awaitTurn(_ context.Context, s *scope) (wait, error) {
	if queued, _ := r.Joins.state(key(s.sm)); queued {
		return r.takeTurn(s), nil
	}
	return wait{}, nil
}

// takeTurn returns the zero wait if the host may join now. Otherwise the machine is queued.
func (r *Reconciler) takeTurn(s *scope) wait {
	if r.Joins.begin(key(s.sm), queueing.PriorityOf(s.sm), s.now) {
		return wait{}
	}
	return wait{message: "Waiting for other hosts to join first (--max-joins)", explained: true, until: s.after(joinTurnInterval), inJoinQueue: true}
}

// leaveJoinQueue frees the place of a machine unless a step has kept it. After an API error, a Machine
// may still be joining. A reconcile that is postponed soon continues where it was.
func (r *Reconciler) leaveJoinQueue(s *scope) {
	mayBeJoining := retry(s.fault) && s.machine != nil
	if !s.keepsPlace && !mayBeJoining && s.postponement() == 0 {
		r.Joins.end(key(s.sm))
	}
}

// createMachine creates the objects if the API server has no Machine (see the package comment), and the
// host answers, is not in use, and has its turn.
func (r *Reconciler) createMachine(ctx context.Context, s *scope) (wait, error) {
	if taken, err := capi.GetMachine(ctx, r.Live, key(s.sm)); err != nil || taken != nil {
		return wait{message: creatingMessage, inJoinQueue: true}, err // the Machine is not in the cache yet
	}
	if err := s.templateFault(); err != nil {
		return wait{}, err // before the probe, which would take its address from that template
	}
	if away, err := r.probeHost(ctx, s); err != nil || away.message != "" {
		return away, err
	}
	if s.host.Unverified != "" {
		return awaitPermission(ctx, s) // the probe has begun a ban
	}
	if address := hostprobe.AddressOf(s.sm); address != "" {
		if _, busy := r.creating.LoadOrStore(address, true); busy {
			inUse := s.keep(v1beta1.ConditionAddressInUse)
			return wait{reason: inUse.reason, message: cmp.Or(inUse.message, creatingMessage), until: s.after(time.Second)}, nil
		}
		defer r.creating.Delete(address)
		if inUse, err := r.awaitAddress(ctx, s, address); err != nil || inUse.message != "" {
			return inUse, err
		}
	}
	return r.createInTurn(ctx, s)
}

// createInTurn creates the objects for a host that is ready to join, once it has its turn.
func (r *Reconciler) createInTurn(ctx context.Context, s *scope) (wait, error) {
	if same, err := r.isUnchanged(ctx, s); err != nil || !same {
		return wait{message: creatingMessage}, err
	}
	if queued := r.takeTurn(s); queued.message != "" {
		return queued, nil
	}
	if err := r.storeEndOfMismatch(ctx, s); err != nil {
		return wait{}, err
	}
	return r.ensureObjects(ctx, s, s.hostChecks())
}

// isUnchanged reports whether the API server has the same ScheduledMachine that this reconcile
// decided on. If not, its watch event triggers the next reconcile.
func (r *Reconciler) isUnchanged(ctx context.Context, s *scope) (bool, error) {
	live := &v1beta1.ScheduledMachine{}
	if err := r.Live.Get(ctx, key(s.sm), live); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return live.UID == s.sm.UID && live.Generation == s.sm.Generation &&
		live.Status.Reclaim.Holds() == s.sm.Status.Reclaim.Holds(), nil
}
