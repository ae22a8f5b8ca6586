package scheduledmachine

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/status"
)

// probeHost waits unless the Machine can be created or deleted now, because the host answers or is
// given up. s.host has the details afterwards.
func (r *Reconciler) probeHost(ctx context.Context, s *scope) (_ wait, err error) {
	if !s.probed {
		s.host, err = r.Hosts.Check(ctx, s.sm, s.machine, s.node, s.now)
		s.probed = err == nil
	}
	if s.host.Waiting == "" {
		return wait{}, err
	}
	return wait{reason: v1alpha1.ReasonHostAway, message: s.host.Waiting, until: s.after(hostprobe.Interval)}, err
}

// setHostAway sets or removes the condition HostAway. Its age limits how long a Machine waits for
// its host, so it is kept without a probe until the Node is Ready.
func (s *scope) setHostAway() {
	mayBeAway := !s.host.Answers && s.machine != nil && s.machine.GetDeletionTimestamp() == nil && !s.hasReadyNode()
	message := s.host.Waiting
	if message == "" && mayBeAway {
		message = s.condition(v1alpha1.ConditionHostAway).message
	}
	s.setWhileTrue(v1alpha1.ConditionHostAway, message != "", v1alpha1.ReasonHostAway, message)
}

// awaitsPreviousHost reports whether a Machine that has not joined waits for a host that the spec no
// longer names. That host may never answer, so its being off does not explain the wait.
func (s *scope) awaitsPreviousHost() bool {
	host, port, err := net.SplitHostPort(s.host.Address)
	if err != nil || !s.addressChanged || isSetUp(s.machine) {
		return false
	}
	number, _ := strconv.Atoi(port)
	return canonicalAddress(host, number) != addressOf(s.sm) // the RemoteMachine may have been corrected, too
}

// showPreviousHost puts the remedy for awaitsPreviousHost into Ready, and reports whether it has done
// so. Another fault keeps its place in Ready.
func (s *scope) showPreviousHost() bool {
	if !s.awaitsPreviousHost() || s.takenOut() || s.paused() || status.ReadyFault(&s.sm.Status) != nil {
		return false
	}
	message := fmt.Sprintf("The address in spec.infrastructureSpec has changed, but the Machine waits for the previous host %s, which does not answer over SSH. "+
		"Switch that host on, or set the new address in the RemoteMachine too: kubectl -n %s edit remotemachine %s",
		s.host.Address, s.sm.Namespace, capi.InfrastructureName(s.machine))
	s.set(v1alpha1.ConditionReady, no(s.condition(v1alpha1.ConditionReady).reason, message))
	return true
}
