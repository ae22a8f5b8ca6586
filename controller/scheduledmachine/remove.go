package scheduledmachine

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/repair"
)

// All steps that remove a Machine. Those named delete… do it at once. Those named replace… store the
// decision, which leads to the state leaving.

// tokenLimit is how long the join token in the bootstrap data is used. Before k0smotron 2.3, which
// renews it, it expires after 24 hours.
const tokenLimit = 23 * time.Hour

// scriptsChanged is the cause that all refusing hosts have at once after an upgrade of the controller.
const scriptsChanged = "The host scripts have changed"

// deleteMachine deletes the Machine, unless the ScheduledMachine has changed since it was read.
func (r *Reconciler) deleteMachine(ctx context.Context, s *scope) (wait, error) {
	same, err := r.isUnchanged(ctx, s)
	if err != nil || !same {
		return wait{}, err
	}
	if err := capi.DeleteMachine(ctx, r.Client, key(s.sm), s.machine.GetUID()); err != nil {
		return wait{}, err
	}
	ctrl.LoggerFrom(ctx).Info("Machine deleted")
	r.reportDrain(s, s.drainResult())
	return wait{reason: v1beta1.ReasonMachineDeleting, message: capi.AwaitingMachine}, nil
}

// deleteAbandonedMachine deletes the Machine of a host that does not answer and is given up.
func (r *Reconciler) deleteAbandonedMachine(ctx context.Context, s *scope) (wait, error) {
	if !s.host.GivenUp || s.identity.Mismatch != "" || !capi.BootstrapDataReady(s.machine) {
		return wait{}, nil
	}
	return r.deleteMachine(ctx, s)
}

// deleteOutdatedMachine deletes a Machine that has not joined and would join wrongly or never, so that
// it is created again.
func (r *Reconciler) deleteOutdatedMachine(ctx context.Context, s *scope) (wait, error) {
	cause := whyOutdated(ctx, s)
	if cause == "" {
		return wait{}, nil
	}
	if away, err := r.probeHost(ctx, s); err != nil || away.message != "" {
		return wait{until: away.until}, err
	}
	if cause == scriptsChanged && !r.takeRetryTurn(s) {
		return wait{}, nil // followJoin requeues the machine
	}
	ctrl.LoggerFrom(ctx).Info("Creating the Machine again before its host has joined", "cause", cause)
	return wait{message: cause + ", so the Machine is created again"}, capi.DeleteMachine(ctx, r.Client, key(s.sm), s.machine.GetUID())
}

// whyOutdated returns why a Machine that has not joined has to be created again, or "".
func whyOutdated(ctx context.Context, s *scope) string {
	switch {
	case joinSpecChanged(s) && s.replaceable(ctx) && !mayHaveNode(ctx, s):
		return "The spec has changed"
	case s.joinFailure() == "":
		return ""
	case k0smotron.JoinCheckOutdated(s.sm, s.machine):
		return "spec.killIfCommands has changed"
	case skipsMoreChecks(s):
		return "A check of the host no longer applies"
	case podNetworkChanged(s):
		return "The network of the child cluster has changed"
	case skipsDeclaredCheck(s):
		return "The host's firewall must now be tested"
	case s.machineAge() > tokenLimit:
		return "The join token is too old"
	case hasOtherScripts(s) && s.replaceable(ctx) && !mayHaveNode(ctx, s):
		return scriptsChanged
	default:
		return ""
	}
}

// joinSpecChanged reports whether a new Machine would join in another way. A Machine without a record
// has no isolation, so it must not retry on a host with an owner.
func joinSpecChanged(s *scope) bool {
	_, known := s.machine.GetAnnotations()[v1beta1.JoinSpecAnnotation]
	mayLackIsolation := s.sm.Spec.HasOwner() && s.joinFailure() != ""
	changed := !k0smotron.HasJoinSpec(s.sm, s.machine) && (known || mayLackIsolation)
	return changed && k0smotron.GetsJoinCheck(s.sm) && mayJoin(s.condition(v1beta1.ConditionTemplatesValid).reason)
}

// hasOtherScripts reports whether a new Machine could be created, and would give its host other scripts.
func hasOtherScripts(s *scope) bool {
	differs := s.machine.GetAnnotations()[v1beta1.HostScriptsAnnotation] != hostscripts.Hash()
	return differs && mayJoin(s.condition(v1beta1.ConditionTemplatesValid).reason)
}

// takeRetryTurn reports whether a Machine may be deleted now in place of its next retry. Its clean-up takes
// a worker of the provider, as a retry does. A host that was woken could fall asleep while others go first.
func (r *Reconciler) takeRetryTurn(s *scope) bool {
	return r.Joins.mayReplace(s.now) || wakeRecord(&s.sm.Status).Attempts > 0
}

// mayHaveNode reports whether a Node of a Machine without a nodeRef may exist, as after a restore.
// With useSystemHostname its name is unknown, so that is assumed of every host that is set up.
func mayHaveNode(ctx context.Context, s *scope) bool {
	if k0smotron.KeepsHostname(s.sm, s.machine) {
		return isSetUp(s.machine)
	}
	node, err := s.child.Node(ctx, s.machine.GetName())
	return node != nil || err != nil
}

// replaceBrokenMachine begins the replacement that package repair has decided on, if the Machine is
// still broken.
func (r *Reconciler) replaceBrokenMachine(ctx context.Context, s *scope) (wait, error) {
	if s.decision.Action != repair.Replace || s.lacks == "" {
		return wait{}, nil
	}
	remedy := "Read `sudo journalctl -u k0sworker` on the host, and the provider's log. Last state: " + s.machineReady().message
	if s.lacks == v1beta1.ReasonAgentNotArmed {
		remedy = s.condition(v1beta1.ConditionAgentReady).message
	}
	missing, timeout := describeLack(s.lacks)
	return r.beginReplacement(ctx, s, s.lacks, fmt.Sprintf("The machine had no %s for %.0f minutes", missing, timeout.Minutes()), remedy)
}

// replaceMovedMachine replaces the Machine of a host that has moved, if another machine waits for its
// former address.
func (r *Reconciler) replaceMovedMachine(ctx context.Context, s *scope) (wait, error) {
	former := s.machine.GetAnnotations()[v1beta1.AddressAnnotation]
	if former == "" || former == hostprobe.AddressOf(s.sm) || s.child == nil {
		return wait{}, nil
	}
	others, err := childcluster.MachinesOf(ctx, r.Client, childcluster.Key(s.sm))
	for _, other := range others {
		if meta.IsStatusConditionTrue(other.Status.Conditions, v1beta1.ConditionAddressInUse) && hostprobe.AddressOf(other) == former {
			return r.beginReplacement(ctx, s, v1beta1.ReasonAddressInUse, "The machine has joined at an address that now belongs to "+other.Name, "No action is needed")
		}
	}
	return wait{until: s.after(healthCheckInterval)}, err
}
