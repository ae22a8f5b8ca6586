package hostprobe

import (
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/status"
)

// Verdict is what is known about a host.
type Verdict struct {
	// Answers reports whether the host answers over SSH, or is not probed.
	Answers bool
	// GivenUp reports whether the Machine is deleted although the host does not answer.
	GivenUp bool
	// Waiting is the message of the condition HostAway. It is empty if the Machine may be created or
	// deleted, because the host answers or is given up.
	Waiting string
	// Unexplained has cause and remedy if an existing Machine waits for a host that is not merely off.
	Unexplained string
	// Silent reports whether the Node's kubelet does not report either, so that its pods can be
	// released.
	Silent bool
	// Off reports whether a silent host is known to be switched off, so that its volumes can be
	// detached. Silence alone is no proof: the host may be asleep, or its network down.
	Off bool
	// MayWrite reports whether the Machine waits for a host that may still write to its volumes.
	MayWrite bool
	// Proven has the key that the host has proved to Identify, if any.
	Proven Record
	// Unverified has cause and remedy if the host answers Identify without proving its recorded key.
	Unverified string
}

// Mismatch reports whether the host has proved another key than the recorded one. That is false if
// the key exchange has merely failed.
func (v Verdict) Mismatch() bool { return v.Unverified != "" && v.Proven.Key != Key{} }

// Loan is what is known about the loan of a host. The zero value is no loan.
type Loan struct {
	// Machine and Node are nil if they do not exist. Node is also nil if it cannot be read, so the caller
	// has to clear status.hostMayWrite if the Node was deleted.
	Machine *unstructured.Unstructured
	Node    *childcluster.Node
	// Outdated reports whether the host may have fallen silent although Node does not show it.
	Outdated bool
}

// Check probes the host of a ScheduledMachine and decides what follows from the result.
//
// While a Node may be silent and use volumes, an answer without the recorded key counts as silence. The
// host may be asleep with its volumes mounted, and another computer may have its address.
func (h Hosts) Check(ctx context.Context, sm *v1beta1.ScheduledMachine, loan Loan, now time.Time) (Verdict, error) {
	return h.check(ctx, sm, loan, now, false)
}

func (h Hosts) check(ctx context.Context, sm *v1beta1.ScheduledMachine, loan Loan, now time.Time, identifies bool) (Verdict, error) {
	machine, node := loan.Machine, loan.Node
	guardsVolumes := machine != nil && mayKeepVolumes(sm, loan)
	a, err := h.ask(ctx, sm, machine, identifies || guardsVolumes && sm.Annotations[v1beta1.HostKeyAnnotation] != "")
	switch {
	case err != nil:
		return Verdict{}, err
	case guardsVolumes && a.objection != "":
		a.away = a.proven.Address
	case a.away == "":
		return Verdict{Answers: true, Proven: a.proven, Unverified: a.explain(sm, "it gets no join token")}, nil
	case machine == nil:
		return Verdict{Waiting: waitingToCreate(a.away)}, nil
	}
	return h.judgeSilence(ctx, sm, machine, node, a, now), nil
}

// judgeSilence returns the Verdict for a Machine whose host does not answer.
func (h Hosts) judgeSilence(ctx context.Context, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, node *childcluster.Node, a answer, now time.Time) Verdict {
	away := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionHostAway)
	overdue := away != nil && now.Sub(away.LastTransitionTime.Time) >= AbandonDelay
	off := node != nil && node.Silent && h.knownOff(sm, node.Since, now)
	mayWrite := hasVolumes(sm, node) && !off
	if givenUp(sm, machine, overdue, mayWrite) {
		ctrl.LoggerFrom(ctx).Info("Abandoning a host that does not answer", "address", a.away)
		return Verdict{GivenUp: true}
	}
	verdict := Verdict{Waiting: waitingToDelete(sm, machine, a.away, mayWrite), Unexplained: unexplained(sm, machine, node, a.away), MayWrite: mayWrite}
	if node != nil && node.Silent {
		verdict.Silent, verdict.Off = true, off
		if mayWrite {
			verdict.Waiting = waitingForVolumes(sm, node.Since) + verdict.Waiting
		}
	}
	switch {
	case a.objection != "":
		verdict.Unexplained = "Wake the real host, which may be asleep with its volumes mounted. " +
			a.explain(sm, "its answer does not count while the Node may have volumes in use")
		verdict.Waiting = verdict.Unexplained + ". " + verdict.Waiting
	case overdue && verdict.Unexplained == "":
		verdict.Unexplained = "Host " + a.away + " does not answer, and is not abandoned because it may still write to its volumes. " +
			"Switch it on, or follow the condition HostAway"
	}
	return verdict
}

// unexplained returns Verdict.Unexplained for a host that does not answer at the address.
func unexplained(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, node *childcluster.Node, address string) string {
	edit := fmt.Sprintf("kubectl -n %s edit remotemachine %s", machine.GetNamespace(), capi.InfrastructureName(machine))
	switch {
	case isPrevious(sm, machine, address):
		return "The address in spec.infrastructureSpec has changed, but the Machine waits for the previous host " + address + ", which does not answer over SSH. " +
			"Switch that host on, abandon it with the command in the condition HostAway, or set the new address in the RemoteMachine too: " + edit
	case node != nil && !node.Silent:
		return "Host " + address + " cannot be cleaned: its kubelet reports, but it does not answer over SSH. " +
			"Check its SSH server and its firewall. If the host has a new address, set it in spec.infrastructureSpec and in the RemoteMachine: " + edit
	}
	return ""
}

// outageLimit is how long LastUnexplained applies. It is shorter than the wait after which a machine
// needs a person, so that a host that falls asleep just before an outage is not reported.
const outageLimit = 5 * time.Minute

// LastUnexplained returns the stored Verdict.Unexplained while the Node cannot be read, after a
// restart of the controller or during an outage of the child cluster. It assumes that the kubelet
// still reports until outageLimit after lostAt. Otherwise every short outage would clear the
// report, and restart the wait of status.ProgressTimeout after which the machine needs a person.
func LastUnexplained(sm *v1beta1.ScheduledMachine, lostAt, now time.Time) string {
	last := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAwaitingProgress)
	if last == nil || last.Reason != v1beta1.ReasonHostAway || now.Sub(lostAt) >= outageLimit {
		return ""
	}
	if left := status.ProgressTimeout - now.Sub(last.LastTransitionTime.Time); left > 0 && left <= 2*Interval {
		// The machine is about to need a person, which must not rest on an assumption: each restart
		// of the controller can reset lostAt, so the host may have been asleep for longer than
		// outageLimit. As a result, an outage in the last minute of the wait restarts the wait.
		return ""
	}
	return last.Message
}

// isPrevious reports whether the spec has named another address since the Machine was created, and
// the RemoteMachine has not been corrected to it.
func isPrevious(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, address string) bool {
	first, wanted := machine.GetAnnotations()[v1beta1.AddressAnnotation], AddressOf(sm)
	return first != "" && first != wanted && canonical(address) != wanted
}

// knownOff reports whether a user has confirmed that the host is off, or AssumeOffAfter is over. A
// confirmation has the start of the silence as its value, so it does not apply to the next outage.
func (h Hosts) knownOff(sm *v1beta1.ScheduledMachine, silentSince, now time.Time) bool {
	confirmed := strings.Trim(sm.Annotations[v1beta1.HostOffAnnotation], " \t\r\n\"'.")
	return strings.EqualFold(confirmed, silentSince.UTC().Format(time.RFC3339)) || h.AssumeOffAfter > 0 && now.Sub(silentSince) >= h.AssumeOffAfter
}

// hasVolumes reports whether a host has volumes that are not released. Without its Node, they would be
// attached to a second host. If the Node cannot be read, as after a restart of the controller, the last
// result in the status counts.
func hasVolumes(sm *v1beta1.ScheduledMachine, node *childcluster.Node) bool {
	if node == nil {
		return sm.Status.HostMayWrite && meta.IsStatusConditionTrue(sm.Status.Conditions, v1beta1.ConditionHostAway)
	}
	return node.UsesVolumes() && !node.OutOfService
}

// mayKeepVolumes reports whether the host of a Machine may have volumes, and no kubelet that could
// unmount them.
func mayKeepVolumes(sm *v1beta1.ScheduledMachine, loan Loan) bool {
	if loan.Node != nil {
		return hasVolumes(sm, loan.Node) && (loan.Node.Silent || loan.Outdated)
	}
	if _, joined := capi.NodeRef(loan.Machine); joined && loan.Outdated {
		return true
	}
	return hasVolumes(sm, nil)
}

func waitingForVolumes(sm *v1beta1.ScheduledMachine, since time.Time) string {
	return fmt.Sprintf("Pods with volumes stay, because the host may still write to them. If it is switched off, not asleep: "+
		"kubectl -n %s annotate --overwrite sm %s %s=%s --field-manager=5spot. ", sm.Namespace, sm.Name, v1beta1.HostOffAnnotation, since.UTC().Format(time.RFC3339))
}

// givenUp reports whether the Machine has to be deleted although its host does not answer, because
// of the annotation AbandonAnnotation, or because AbandonDelay is over and no volume is at risk.
func givenUp(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, overdue, mayWrite bool) bool {
	timedOut := overdue && !mayWrite
	return timedOut || sm.Annotations[v1beta1.AbandonAnnotation] == string(machine.GetUID())
}

// waitingToDelete returns the message of the condition HostAway for a Machine that has to be
// deleted.
func waitingToDelete(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, address string, mayWrite bool) string {
	limit := fmt.Sprintf("or for %d days. That time can start again if its Node is Ready", AbandonDelay/(24*time.Hour))
	if mayWrite {
		limit = "because its Node has volumes in use"
	}
	return fmt.Sprintf("Host %s does not answer over SSH, so Machine %s stays until it does, %s. "+
		"If the address is wrong, correct it in %s %s. "+
		"To abandon the host with k0s on it: kubectl -n %s annotate --overwrite sm %s %s=%s --field-manager=5spot",
		address, machine.GetName(), limit, sm.Spec.InfrastructureSpec.Kind, capi.InfrastructureName(machine),
		sm.Namespace, sm.Name, v1beta1.AbandonAnnotation, machine.GetUID())
}

// waitingToCreate returns the message of the condition HostAway for a Machine that has to be
// created.
func waitingToCreate(address string) string {
	return fmt.Sprintf("Host %s does not answer over SSH. The machine joins within two minutes once the host answers. "+
		"If the address is wrong, correct it in spec.infrastructureSpec. If the host is on, a firewall may block the controller: on the host, see `sudo nft list ruleset`", address)
}
