package hostprobe

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	sshPort = 22
	noPort  = "none"
)

// KubeletPort returns status.lastKubeletPort for a loan with the current spec. If k0s has its own
// network, a program that listens at the host's address is not this machine's kubelet.
func KubeletPort(sm *v1beta1.ScheduledMachine) string {
	if k0smotron.HasOwnNetwork(sm) {
		return noPort
	}
	return k0smotron.KubeletPort(sm)
}

// Listens reports whether a TCP port accepts a connection within a second after the lookup of its host.
func Listens(ctx context.Context, address string) bool {
	conn, err := dial(ctx, address, lookups)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// NotClean returns the reason and message of the condition HostNotClean for a host whose Machine is
// gone, or "" if there is no sign of a failed clean-up. k0smotron only logs such a failure.
//
// The kubelet's port is status.lastKubeletPort, because the spec may have changed since the loan. It is
// not probed if SSH has another port than 22, because the address may then be that of a gateway.
//
// known is the result of a probe that the caller has just made, or the zero value.
func (h Hosts) NotClean(ctx context.Context, sm *v1beta1.ScheduledMachine, known Verdict) (reason, message string, err error) {
	host, port, ok := addressToProbe(sm)
	if !ok || h.Probe == nil {
		return "", "", nil
	}
	if known == (Verdict{}) {
		if known, err = h.Check(ctx, sm, Loan{}, time.Time{}); err != nil {
			return "", "", err
		}
	}
	address := net.JoinHostPort(host, strconv.Itoa(port))
	kubeletAtHost := port == sshPort && sm.Status.LastKubeletPort != noPort
	switch {
	case !known.Answers:
		return v1beta1.ReasonHostSilent, fmt.Sprintf("Host %s does not answer over SSH, so k0s may still be on it: "+
			"switch it on, or correct its address in spec.infrastructureSpec", address), nil
	case h.Kubelet != nil && kubeletAtHost && h.Kubelet(ctx, net.JoinHostPort(host, sm.Status.LastKubeletPort)):
		return v1beta1.ReasonKubeletRuns, fmt.Sprintf("A kubelet still runs on host %s after its clean-up: "+
			"if that lasts for minutes, check k0smotron's log for SSH errors. The kubelet may also be the owner's own, or belong to another loan. "+
			"Ask the owner before you reset k0s, which deletes all its data. See docs/on-call.md#kubeletruns", host), nil
	}
	return "", "", nil
}

// addressToProbe returns the address in the spec. ok is false if the provider does not log in there.
func addressToProbe(sm *v1beta1.ScheduledMachine) (host string, port int, ok bool) {
	infrastructure, err := capi.InfrastructureOf(sm, nil)
	if err != nil {
		return "", 0, false
	}
	return k0smotron.SSHAddress(infrastructure)
}

// SetNotClean sets the condition HostNotClean. Its time is that of the last change of the reason.
func SetNotClean(sm *v1beta1.ScheduledMachine, reason, message string, now time.Time) {
	conditions := &sm.Status.Conditions
	if was := meta.FindStatusCondition(*conditions, v1beta1.ConditionHostNotClean); was != nil && was.Reason != reason {
		was.LastTransitionTime = metav1.NewTime(now)
	}
	meta.SetStatusCondition(conditions, metav1.Condition{
		Type: v1beta1.ConditionHostNotClean, Status: metav1.ConditionTrue, Reason: reason, Message: message,
		LastTransitionTime: metav1.NewTime(now), ObservedGeneration: sm.Generation,
	})
}
