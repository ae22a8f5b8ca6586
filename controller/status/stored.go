package status

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// Releases before 2.0.0 stored a cause only in the message of its condition. The words in this file are
// from those messages, and must not follow a change of today's messages.

// SuspendedBy returns the cause of the condition WakeSuspended, or "" without that condition. A message
// that is not recognized counts as the owner's opt-out.
func SuspendedBy(status *v1beta1.ScheduledMachineStatus) k0smotron.JoinRefusalReason {
	switch {
	case status.WakeSuspension() == "":
		return ""
	case status.Wake != nil && status.Wake.SuspendedBy != "":
		return k0smotron.JoinRefusalReason(status.Wake.SuspendedBy)
	case strings.Contains(meta.FindStatusCondition(status.Conditions, v1beta1.ConditionWakeSuspended).Message, "an unknown cause"):
		return k0smotron.UnknownCause
	}
	return k0smotron.KeptByOwner
}

// StoredRefusal returns the reason for the message of a condition HostUnfit without status.refusal.
func StoredRefusal(message string) k0smotron.JoinRefusalReason {
	for words, reason := range map[string]k0smotron.JoinRefusalReason{
		"before the join did not pass": k0smotron.HostUnchecked, "disk is too full": k0smotron.DiskFull,
		"cannot save and restore": k0smotron.FirewallAtRisk, "cannot test whether": k0smotron.FirewallUntested,
		"uses the kubelet's port": k0smotron.PortInUse, "already has a k0s": k0smotron.OtherK0s,
		"Another Kubernetes installation": k0smotron.OtherKubelet, "contains other files": k0smotron.ForeignFiles,
		"The memory reserve leaves": k0smotron.ReserveTooLarge, "needs a mount namespace": k0smotron.NoMountNamespace,
		"hides a file": k0smotron.PathHidden, "needs the program nft": k0smotron.NoNftables,
		"cannot install its files": k0smotron.WriteFailed, "k0s of an earlier loan": k0smotron.ResetFailed,
		"lacks a standard program": k0smotron.ToolMissing, "SSH user may not write": k0smotron.HostNotWritable,
	} {
		if strings.Contains(message, words) {
			return reason
		}
	}
	return k0smotron.UnknownCause
}
