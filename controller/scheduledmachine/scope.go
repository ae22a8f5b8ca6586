package scheduledmachine

import (
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/childconfig"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/protection"
	"5spot.finos.org/node-reclaim/controller/repair"
	"5spot.finos.org/node-reclaim/controller/schedule"
)

// scope is the data of one reconcile.
type scope struct {
	// sm is modified during the reconcile, and its status is updated at the end; before is the object
	// as it was read. stored is the last status that was written to the API server.
	sm, before *v1beta1.ScheduledMachine
	stored     *v1beta1.ScheduledMachineStatus
	now        time.Time

	// Set by the observation. Objects that do not exist are nil.
	schedule         schedule.Schedule
	cluster, machine *unstructured.Unstructured
	// restored has the Machine's objects, and then the Machine, if they are not adopted yet.
	restored []*unstructured.Unstructured
	identity capi.Identity
	// child is nil while the child cluster is unreachable; childErr is then the cause.
	child    *childcluster.Connection
	childErr error
	// childConfigRead reports whether readChildConfig has set reading and unprotected. Their zero values
	// would otherwise look like a child cluster that protects the owner.
	childConfigRead bool
	// reading is empty unless the machine wants to join a child cluster that is connected.
	reading childconfig.Reading
	// unprotected is why the owner would not be protected if the machine joined now.
	unprotected *protection.Gap
	// nodeGone reports whether the Node had registered and no longer exists.
	node     *childcluster.Node
	nodeGone bool
	// taints and taintErr are updated when the taints are applied.
	taints   taintPlan
	taintErr error
	// infrastructure is only read while no kubelet reports for a Machine that should work.
	infrastructure *unstructured.Unstructured
	// providerQueueMoves reports whether a Machine ahead of this one was set up within setUpTimeout.
	providerQueueMoves bool
	// lacks is the reason of the condition AwaitingNode, or "".
	lacks string
	// decision is that of package repair, if decided is true.
	decision repair.Decision
	decided  bool

	// host is the result of probeHost, if probed is true. A reconcile never uses the result of another.
	// It can probe twice, because verifyJoin discards the result for a host that does not answer.
	host   hostprobe.Verdict
	probed bool
	// mismatchEnded reports whether expireMismatch has ended the record of another host key.
	mismatchEnded bool

	// Results of the steps. They are read after the last step.
	waiting wait
	requeue time.Time
	// deletedPods are the names for the event DrainTimedOut.
	deletedPods []string
	// keepsPlace reports whether a step has returned wait.inJoinQueue.
	keepsPlace bool
	// confirmed are the types of the conditions that were passed to confirm.
	confirmed []string
	// finished reports whether the status must not be written any more.
	finished bool
	// fault is a Fault, or what has ended the reconcile: an API error, or postponed.
	fault error
}

func newScope(sm *v1beta1.ScheduledMachine, now time.Time) *scope {
	before := sm.DeepCopy()
	return &scope{sm: sm, before: before, stored: &before.Status, now: now}
}

// Fault is an error that only a user can correct. It sets the phase Error and the condition
// Stalled, and is retried after faultRetryInterval.
type Fault struct{ Reason, Message string }

func (f *Fault) Error() string { return f.Message }

// retry reports whether an error is not a Fault, and is therefore retried with backoff.
func retry(err error) bool {
	_, isFault := errors.AsType[*Fault](err)
	return err != nil && !isFault
}

// after returns the time that is d from now.
func (s *scope) after(d time.Duration) time.Time { return s.now.Add(d) }

// reached reports whether a time has come. The zero time never does.
func (s *scope) reached(t time.Time) bool { return !t.IsZero() && !s.now.Before(t) }

// next returns the earliest of the times that are in the future, or the zero time.
func (s *scope) next(times ...time.Time) (first time.Time) {
	for _, t := range times {
		if sooner := first.IsZero() || t.Before(first); sooner && t.After(s.now) {
			first = t
		}
	}
	return first
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05Z") }
