package k0smotron

import (
	"maps"
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// JoinRefusalReason is why a host did not join.
type JoinRefusalReason string

// Reasons of a refusal. The status stores their values. Message describes each of them.
const (
	ProgramRuns      JoinRefusalReason = "ProgramRuns"
	KeptByOwner      JoinRefusalReason = "KeptByOwner"
	HostUnchecked    JoinRefusalReason = "HostUnchecked"
	OnBattery        JoinRefusalReason = "OnBattery"
	MemoryInUse      JoinRefusalReason = "MemoryInUse"
	DiskFull         JoinRefusalReason = "DiskFull"
	FirewallAtRisk   JoinRefusalReason = "FirewallAtRisk"
	FirewallUntested JoinRefusalReason = "FirewallUntested"
	FirewallUnlisted JoinRefusalReason = "FirewallUnlisted"
	PortInUse        JoinRefusalReason = "PortInUse"
	OtherK0s         JoinRefusalReason = "OtherK0s"
	OtherKubelet     JoinRefusalReason = "OtherKubelet"
	ForeignFiles     JoinRefusalReason = "ForeignFiles"
	ReserveTooLarge  JoinRefusalReason = "ReserveTooLarge"
	NoMountNamespace JoinRefusalReason = "NoMountNamespace"
	PathHidden       JoinRefusalReason = "PathHidden"
	NoNftables       JoinRefusalReason = "NoNftables"
	WriteFailed      JoinRefusalReason = "WriteFailed"
	ResetFailed      JoinRefusalReason = "ResetFailed"
	ToolMissing      JoinRefusalReason = "ToolMissing"
	HostNotWritable  JoinRefusalReason = "HostNotWritable"
	UnknownCause     JoinRefusalReason = "UnknownCause"
)

type refusal struct {
	// status is the exit status of the join command, or 0 if k0smotron reports none.
	status  int
	message string
}

const seeJournal = ". On the host, the details are in: sudo journalctl -t 5spot-join"

func refusals() map[JoinRefusalReason]refusal {
	all := networkRefusals()
	maps.Copy(all, otherRefusals())
	return all
}

func networkRefusals() map[JoinRefusalReason]refusal {
	return map[JoinRefusalReason]refusal{
		FirewallAtRisk: {hostscripts.StatusFirewallAtRisk, "Either ufw or firewalld would block connections to the host's pods, " +
			"or the host has nftables rules that iptables cannot save and restore, which no version of kube-router handles safely. " +
			"For ufw, delete any rule that denies port 179, and run `sudo ufw allow 179,10250/tcp` on the host. " +
			"For firewalld, see docs/start/workstation.md#firewalld-and-ufw. " +
			"Move nftables rules to another table. In each case, you can set spec.hostNetworking to Dedicated instead" + seeJournal},
		FirewallUntested: {hostscripts.StatusFirewallUntested, "The host cannot test whether kube-router can work with its firewall, " +
			"because a program is missing, fails or is too old (iptables before 1.8.9). " +
			"Install, repair or upgrade the program that the journal names, or set spec.hostNetworking to Dedicated" + seeJournal},
		FirewallUnlisted: {hostscripts.StatusFirewallUnlisted, "During a loan with any version of kube-router, the host's iptables could not list the owner's rules correctly, " +
			"and saving them would lose rules or open all ports. Upgrade iptables on the host, or set spec.hostNetworking to Dedicated. " +
			"If the rules are never saved, annotate the ScheduledMachine with " + v1beta1.FirewallSavedAnnotation + "=never instead" + seeJournal},
		PortInUse: {hostscripts.StatusPortInUse, "A program on the host uses the kubelet's port, or a port of kube-router. " +
			"For the kubelet, set --port in --kubelet-extra-args in spec.bootstrapSpec. For port 8080, " +
			"set spec.network.kuberouter.metricsPort to 0 in the cluster's k0sConfig. " +
			"For port 50051, update kube-router (docs/guides/kube-router.md). Or ask the host's owner to free the port" + seeJournal},
	}
}

func otherRefusals() map[JoinRefusalReason]refusal {
	return map[JoinRefusalReason]refusal{
		ProgramRuns: {hostscripts.StatusProgramRuns, "A program of spec.killIfCommands runs on the host. " +
			"The machine joins when the program exits. On the host, sudo journalctl -t 5spot-join names the process"},
		KeptByOwner: {hostscripts.StatusKept, "The owner has created /etc/5spot/keep on the host. " +
			"The machine joins when that file is deleted"},
		HostUnchecked: {hostscripts.StatusUnchecked, "The check of the host before the join did not pass" + seeJournal},
		OnBattery:     {hostscripts.StatusOnBattery, "The host runs on battery. The machine joins when the host is plugged in"},
		MemoryInUse: {hostscripts.StatusMemoryInUse, "The owner's programs, or the files that they keep mapped, leave pods less than 256Mi of memory. " +
			"The machine joins when memory is free" + seeJournal},
		DiskFull: {hostscripts.StatusDiskFull, "The host's disk is too full for the kubelet to accept pods. " +
			"Free some space, or lower --eviction-hard in --kubelet-extra-args in spec.bootstrapSpec" + seeJournal},
		OtherK0s: {hostscripts.StatusOtherK0s, "The host already has a k0s that was not installed for this machine. " +
			"Check the address in spec.infrastructureSpec. If it is right, ask the host's owner, " +
			"because that k0s may be in use, and a reset deletes all its data. See docs/on-call.md#another-k0s-on-the-host"},
		OtherKubelet: {hostscripts.StatusOtherKubelet, "Another Kubernetes installation on the host uses /var/lib/kubelet. " +
			"Remove --kubelet-root-dir or --root-dir from spec.bootstrapSpec"},
		ForeignFiles: {hostscripts.StatusForeignFiles, "A directory of k0s on the host contains other files, which the clean-up would delete. " +
			"Move those files and any mount below the directory, or choose an empty directory in spec.bootstrapSpec" + seeJournal},
		ReserveTooLarge: {hostscripts.StatusReserveTooLarge, "The memory reserve leaves pods less than 256Mi on the host. " +
			"Set a lower spec.memoryReserve, or reserve fewer huge pages on the host"},
		NoMountNamespace: {hostscripts.StatusNoMountNamespace, "spec.hostIsolation needs a mount namespace, which the host cannot provide. " +
			"Correct the host, or lower spec.hostIsolation to Mounts" + seeJournal},
		PathHidden: {hostscripts.StatusPathHidden, "spec.hostIsolation hides a file that k0s needs. " +
			"Choose another directory in spec.bootstrapSpec" + seeJournal},
		NoNftables: {hostscripts.StatusNoNftables, "spec.hostIsolation Full needs the program nft and Linux 5.5 or later on the host. " +
			"Install them, or lower spec.hostIsolation to Files"},
		WriteFailed: {hostscripts.StatusWriteFailed, "The join cannot install its files on the host, or restore those of the last loan. " +
			"Make /etc and /var/lib writable, or correct the path or owner in spec.bootstrapSpec.spec.files. " +
			"If a file .NAME.5spot is left beside that path, it is the owner's original: ask the owner to move it back" + seeJournal},
		ResetFailed: {hostscripts.StatusResetFailed, "The k0s of an earlier loan cannot be removed from the host" + seeJournal},
		ToolMissing: {hostscripts.StatusToolMissing, "The host lacks a standard program that the join needs. Install that program" + seeJournal},
		HostNotWritable: {0, "The SSH user may not write to the host. " +
			"A user other than root needs useSudo in spec.infrastructureSpec.spec, and sudo without a password. " +
			"Try: ssh USER@ADDRESS sudo -n test -w /etc"},
		UnknownCause: {0, "The join has failed for an unknown cause, because k0smotron does not report it. The owner may have refused it, " +
			"so the Machine is kept and the join is retried. On the host, see: sudo journalctl -t 5spot-join. " +
			"If that shows no refusal, see the log of k0smotron's infrastructure controller"},
	}
}

// JoinRefusal returns why a host refused to join, from the failure message of its RemoteMachine.
// refused is false for any other failure. A user's command that exits with the same status counts
// as a refusal. So does a condition without an exit status, because it may hide the owner's refusal.
func JoinRefusal(failureMessage string) (reason JoinRefusalReason, refused bool) {
	step, _, _ := strings.Cut(failureMessage, exitedWith) // the host's stderr follows
	if strings.Contains(step, "failed to upload file") && explainInvalidFile(failureMessage) == "" {
		return HostNotWritable, true
	}
	status := exitStatus(failureMessage)
	if status == 0 && strings.HasPrefix(failureMessage, conditionPrefix) {
		return UnknownCause, true
	}
	for name, refusal := range refusals() {
		if status != 0 && refusal.status == status {
			return name, true
		}
	}
	return "", false
}

// FailedPast reports whether a failed join is known to have passed the check of an earlier refusal. A
// failure before that check, such as that of an upload, proves nothing.
func FailedPast(failureMessage string, earlier JoinRefusalReason) bool {
	// A status above 128 stands for a signal, for example from a shutdown during the check.
	if status := exitStatus(failureMessage); status == 0 || status > 128 {
		return false
	}
	reason, refused := JoinRefusal(failureMessage)
	if !refused {
		return true
	}
	// The host stops at the first check that fails. This is their order in join.sh, up to the last
	// refusal that ends by itself.
	order := []JoinRefusalReason{
		HostNotWritable, ToolMissing, ResetFailed, KeptByOwner, HostUnchecked, ProgramRuns, OtherK0s, OtherKubelet,
		PortInUse, FirewallUntested, FirewallAtRisk, FirewallUnlisted, DiskFull, ForeignFiles, OnBattery, ReserveTooLarge, MemoryInUse,
	}
	return slices.Contains(order[:max(0, slices.Index(order, reason))], earlier)
}

// NeedsPerson reports whether the refusal lasts until the host or the spec is corrected. The other
// refusals follow from the owner's use of the host, or may do so, and end by themselves.
func (r JoinRefusalReason) NeedsPerson() bool {
	return r != "" && !slices.Contains([]JoinRefusalReason{ProgramRuns, KeptByOwner, OnBattery, MemoryInUse, UnknownCause}, r)
}

// Message returns the cause and its remedy for an operator. It contains no text from the host.
func (r JoinRefusalReason) Message() string { return refusals()[r].message }
