package v1beta1

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ConditionWakeFailed, present while true: the host has not answered after three attempts of
// spec.wakeOnLAN. The message names what to check.
const ConditionWakeFailed = "WakeFailed"

// ReasonHostStaysSilent is the reason of the condition WakeFailed.
const ReasonHostStaysSilent = "HostStaysSilent"

// ConditionWakeSuspended, present while true: the host has refused to join because of
// /etc/5spot/keep or for an unknown cause, and is not woken until it has joined again, or
// ReleaseAnnotation has the value of WakeSuspension, or, for an unknown cause, a join is known to have
// passed the test for that file.
const ConditionWakeSuspended = "WakeSuspended"

// WakeSuspension returns the lastTransitionTime of the condition WakeSuspended in RFC 3339, or "".
// It identifies one suspension, so that a release does not end the next one.
func (s *ScheduledMachineStatus) WakeSuspension() string {
	if c := meta.FindStatusCondition(s.Conditions, ConditionWakeSuspended); c != nil && c.Status == metav1.ConditionTrue {
		return c.LastTransitionTime.UTC().Format(time.RFC3339)
	}
	return ""
}

// ReasonKeptByOwner is the reason of the condition WakeSuspended.
const ReasonKeptByOwner = "KeptByOwner"

// WakeOnLAN identifies the network card to wake, and the destination of the magic packet.
type WakeOnLAN struct {
	// macAddress is the MAC address of the host's wired network card, for example 3c:52:82:0a:1b:2c.
	// +required
	// +kubebuilder:validation:MaxLength=17
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9A-Fa-f][02468ACEace]([:-][0-9A-Fa-f]{2}){5}$') && !self.matches('^[0:-]*$')",message="spec.wakeOnLAN.macAddress: must be the address of one network card, as ip link shows it, for example 3c:52:82:0a:1b:2c"
	MACAddress string `json:"macAddress"`
	// address is the IPv4 address to send the packet to: the broadcast address of the host's subnet,
	// or a relay. Link-local and multicast addresses and 255.255.255.255 are refused, because no router
	// forwards them.
	// +required
	// +kubebuilder:validation:MaxLength=15
	// +kubebuilder:validation:XValidation:rule="self.matches('^([1-9][0-9]?|1[0-9]{2}|2[01][0-9]|22[0-3])([.]([1-9]?[0-9]|1[0-9]{2}|2[0-4][0-9]|25[0-5])){3}$') && !self.startsWith('169.254.')",message="spec.wakeOnLAN.address: must be the IPv4 broadcast address of the host's subnet, or a relay, for example 192.0.2.255; not link-local, multicast or 255.255.255.255"
	Address string `json:"address"`
	// port is the UDP port, 7 or 9. Default: 9.
	// +optional
	// +kubebuilder:validation:Enum=7;9
	Port int32 `json:"port,omitempty"`
}

// WakeStatus records the recent attempts to wake the host.
type WakeStatus struct {
	// nextAt is when the next packets are sent. If refused is true, it is when waking resumes.
	// +optional
	NextAt *metav1.Time `json:"nextAt,omitempty"`
	// attempts counts the attempts since the host last answered.
	// +optional
	Attempts int32 `json:"attempts,omitempty"`
	// woken counts how often the host has been woken successfully. Each success doubles the delay
	// before the next attempt if the host is switched off again.
	// +optional
	Woken int32 `json:"woken,omitempty"`
	// refused is true while waking is paused because the host refused to join. The pause ends at
	// nextAt. If nextAt is unset, the pause ends at the next join, or with `kubectl fivespot return`.
	// +optional
	Refused bool `json:"refused,omitempty"`
	// suspendedBy is the cause of the condition WakeSuspended: KeptByOwner or UnknownCause.
	// +optional
	SuspendedBy string `json:"suspendedBy,omitempty"`
}
