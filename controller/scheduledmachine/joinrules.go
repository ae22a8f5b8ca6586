package scheduledmachine

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// ban is why a machine that is due may not join now. The zero value means that it may.
type ban struct {
	// message becomes status.message.
	message string
	// fault is the reason of a Fault, if only a user can end the ban.
	fault string
	// keepsMachine is true if a Machine that has not joined must not be removed.
	keepsMachine bool
	// unread is true if the ban ends with the next successful read. It delays a wake, and keeps its timers.
	unread bool
}

// joinBan is the only answer to whether a machine that is due may join now. During a ban no Machine
// is created, one that has not joined is removed, and the host is not woken. A machine that is lent
// stays.
//
// A new rule is a case here, and the first that applies wins. It may read what the observation has put
// in the scope, but not the state, which depends on it. A change of the ScheduledMachine, or of the
// Cluster's spec or annotations, triggers a reconcile. For other facts, the observation has to requeue.
func (s *scope) joinBan() ban {
	cluster, entry := s.sm.Spec.ClusterName, s.describeBadEntry()
	switch {
	case s.cluster == nil: // Cluster API could not delete a Machine without it
		return ban{message: "Cluster " + cluster + " does not exist; the Machine is created once the Cluster exists", keepsMachine: true}
	case s.clusterDeleted():
		return ban{message: "Cluster " + cluster + " is being deleted; no Machine is created for it"}
	case s.paused():
		return ban{message: s.pausedMessage("no machine is created"), keepsMachine: true}
	case s.wouldShareNetwork():
		return ban{message: "spec.hostNetworking is now Dedicated, and the Machine would join in the host's network"}
	case s.machine == nil && s.fault != nil:
		return ban{message: s.fault.Error()}
	case s.keyObjection() != "":
		return ban{fault: v1beta1.ReasonHostKeyMismatch, message: s.keyObjection()}
	case entry != "":
		return ban{fault: v1beta1.ReasonInvalidEntry, message: entry}
	case s.unprotected != nil:
		return s.protectionBan()
	case s.machine == nil:
		return s.creationBan()
	}
	return ban{}
}

// creationBan has the rules of joinBan that only delay a new Machine.
func (s *scope) creationBan() ban {
	switch replacement := s.condition(v1beta1.ConditionReplacement); {
	case replacement.reason == v1beta1.ReasonBackingOff:
		return ban{message: replacement.message}
	case s.reading.SettingsErr != nil:
		return ban{message: "Waiting to read which checks the host needs: " + s.reading.SettingsErr.Error(), unread: true}
	case !s.childConfigRead: // the machine was not due during the observation, as at the end of a hold
		return ban{message: "Waiting to read the child cluster's configuration", unread: true}
	}
	return ban{}
}

// describeBadEntry returns the message about the first entry of spec.killIfCommands that cannot
// match, or "".
func (s *scope) describeBadEntry() string {
	if s.isRunningLoan() {
		return ""
	}
	for i, entry := range s.sm.Spec.KillIfCommands {
		if err := reclaim.CheckEntry(entry); err != nil {
			return fmt.Sprintf("The owner's program would not reclaim the machine: spec.killIfCommands[%d]: %v", i, err)
		}
	}
	return ""
}

// checkEntries reports a bad entry while the schedule is closed. Otherwise it would only show at night.
func checkEntries(_ context.Context, s *scope) (wait, error) {
	if message := s.describeBadEntry(); message != "" && s.awaitsSchedule() && !s.deleted() {
		return wait{}, &Fault{Reason: v1beta1.ReasonInvalidEntry, Message: message}
	}
	return wait{}, nil
}

// wouldShareNetwork reports whether a Machine that has not joined lacks the dedicated IP of the spec.
// Such a Machine must go even if no new one can be created yet.
func (s *scope) wouldShareNetwork() bool {
	if s.machine == nil || isSetUp(s.machine) {
		return false
	}
	return s.sm.Spec.HostNetworking == v1beta1.HostNetworkingDedicated && s.machine.GetLabels()[v1beta1.MACAddressLabel] == ""
}

// awaitPermission delays the creation of a Machine during a ban.
func awaitPermission(_ context.Context, s *scope) (wait, error) {
	b := s.joinBan()
	result := wait{message: b.message}
	if b.fault != "" {
		return result, &Fault{Reason: b.fault, Message: b.message}
	}
	if s.cluster == nil {
		result.reason = v1beta1.ReasonClusterGone
	}
	return result, nil
}

// joinWithdrawn reports whether a ban removes the Machine. Waiting would stop nothing, because k0smotron
// retries a join by itself. The removal continues if the host joins in the meantime.
func (s *scope) joinWithdrawn() bool {
	if s.machine == nil {
		return false
	}
	if !s.isLeaving() && isSetUp(s.machine) && !s.isOtherHostSetUp() {
		return false
	}
	b := s.joinBan()
	return b.message != "" && !b.keepsMachine
}

// isLeaving reports whether there is a Machine whose shutdown has begun.
func (s *scope) isLeaving() bool {
	shutdown := s.sm.Status.Shutdown
	return s.machine != nil && shutdown != nil && shutdown.MachineUID == s.machine.GetUID()
}

// wantsHost reports whether the machine would be lent if its host were on.
func (s *scope) wantsHost() bool {
	b := s.joinBan()
	return s.facts().due() && (b == ban{} || b.unread)
}

// isSetUp reports whether the provider has set up the host of a Machine. After a restore, only its spec
// shows that.
func isSetUp(machine *unstructured.Unstructured) bool {
	if _, joined := capi.NodeRef(machine); joined {
		return true
	}
	provisioned, _ := capi.InfrastructureReady(machine)
	id, _, _ := unstructured.NestedString(machine.Object, "spec", "providerID")
	return provisioned || id != ""
}
