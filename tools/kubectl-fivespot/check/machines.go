package check

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// agentDelay is how long an agent may take to report before that is an error.
const agentDelay = 2 * time.Minute

// statusDelay is how long the controller may take to notice that a schedule has opened.
const statusDelay = 6 * time.Minute

type machine = v1alpha1.ScheduledMachine

func (c *Checker) fleet(ctx context.Context, report *Report) {
	every := func(check func(*machine) []Finding) []Finding {
		return each(c.machines, func(sm *machine) []Finding { return about(check(sm), c.name(sm.Namespace, sm.Name)) })
	}
	report.add("templates", every(c.templates)...)
	report.add("ssh-keys", every(func(sm *machine) []Finding { return c.sshKey(ctx, sm) })...)
	report.add("addresses", c.addresses()...)
	report.add("hosts", every(func(sm *machine) []Finding { return c.host(ctx, sm) })...)
	joined := c.joinedHosts(ctx)
	report.add("isolation", every(func(sm *machine) []Finding { return append(isolation(sm), joined(sm)...) })...)
	report.add("networking", every(networking)...)
	report.add("waking", every(waking)...)
	report.add("machines", every(c.progress)...)
	report.add("agents", every(c.agent)...)
}

func (c *Checker) templates(sm *machine) (found []Finding) {
	for _, template := range []v1alpha1.ObjectTemplate{sm.Spec.BootstrapSpec, sm.Spec.InfrastructureSpec} {
		kind := schema.FromAPIVersionAndKind(template.APIVersion, template.Kind)
		served, err := capi.Serves(c.Client.RESTMapper(), kind)
		if err != nil {
			return unreadable("the served kinds", err)
		}
		if !served {
			found = append(found, failure(template.Kind+" "+template.APIVersion+" is not served", "kubectl api-resources --api-group="+kind.Group)...)
		}
	}
	switch valid := meta.FindStatusCondition(sm.Status.Conditions, v1alpha1.ConditionTemplatesValid); {
	case valid == nil || valid.Status == metav1.ConditionTrue:
	case valid.Reason == v1alpha1.ReasonUnknownFields:
		found = append(found, warning("the provider drops unknown fields", explained(valid.Type))...)
	default:
		found = append(found, failure("the next Machine cannot be created", explained(valid.Type))...)
	}
	if found == nil {
		return ok("kinds are served")
	}
	return found
}

// sshOf returns the address and port of a host, and the name of the Secret with its key. address is
// empty for a pool, a provisionJob and other providers.
func sshOf(sm *machine) (address, secret string) {
	remote, err := capi.InfrastructureOf(sm, nil)
	if err != nil {
		return "", ""
	}
	host, port, overSSH := k0smotron.SSHAddress(remote)
	if !overSSH {
		return "", ""
	}
	secret, _, _ = unstructured.NestedString(remote.Object, "spec", "sshKeyRef", "name")
	return net.JoinHostPort(inventory.Canonical(host), strconv.Itoa(port)), secret
}

func (c *Checker) sshKey(ctx context.Context, sm *machine) []Finding {
	const create = "kubectl create secret generic NAME --from-file=value=KEY"
	address, name := sshOf(sm)
	if address == "" {
		return nil
	}
	if name == "" {
		return failure("no Secret is named", "set spec.infrastructureSpec.spec.sshKeyRef.name")
	}
	secret := &corev1.Secret{}
	switch err := c.Client.Get(ctx, client.ObjectKey{Namespace: sm.Namespace, Name: name}, secret); {
	case apierrors.IsNotFound(err):
		return failure("the Secret of sshKeyRef does not exist", create)
	case err != nil:
		return unreadable("Secrets", err)
	case len(secret.Data["value"]) == 0:
		return failure(`the Secret has nothing under "value"; delete it`, create)
	}
	if err := inventory.ValidateKey(secret.Data["value"]); err != nil {
		return failure(err.Error()+", and delete the Secret", create)
	}
	return ok("the Secret has a private key")
}

func (c *Checker) addresses() []Finding {
	users := map[string][]string{}
	for _, sm := range c.machines {
		if address, _ := sshOf(&sm); address != "" {
			users[address] = append(users[address], c.name(sm.Namespace, sm.Name))
		}
	}
	var twice []string
	for address, names := range users {
		if len(names) > 1 {
			twice = append(twice, strings.Join(names, " = ")+" = "+address)
		}
	}
	if slices.Sort(twice); len(twice) > 0 {
		return about(warning("used more than once", "correct the address, unless the schedules never overlap"), twice...)
	}
	return ok("none is used twice in " + c.place())
}

// host only warns, because workstations are often off.
func (c *Checker) host(ctx context.Context, sm *machine) []Finding {
	const next = "switch the host on, or correct its address or the firewall"
	switch address, _ := sshOf(sm); {
	case sm.Status.WakeSuspension() != "":
		return nil // the check "waking" has the cause
	case meta.IsStatusConditionTrue(sm.Status.Conditions, v1alpha1.ConditionHostAway):
		return warning("SSH does not answer the controller", next)
	case address == "" || c.Probe == nil:
		return nil
	case !c.Probe(ctx, address):
		return warning("SSH does not answer this computer", next)
	}
	return ok("SSH answers")
}

func waking(sm *machine) []Finding {
	if sm.Status.WakeSuspension() != "" {
		return warning("not woken, because the host has refused to join for "+reclaim.KeepPath,
			"when its owner has deleted that file: kubectl fivespot return NAME")
	}
	address, _ := sshOf(sm)
	host, _, _ := net.SplitHostPort(address)
	if wake := sm.Spec.WakeOnLAN; wake == nil || !inventory.IsNoBroadcast(wake.Address, host) {
		return nil
	}
	return warning("spec.wakeOnLAN.address is no broadcast address, so packets get lost once the host has slept for some minutes",
		"set that of the host's subnet, for example 192.0.2.255")
}

// progress reports a machine that needs an administrator, and otherwise its state.
func (c *Checker) progress(sm *machine) []Finding {
	switch ready := status.Blocked(&sm.Status, c.Now); {
	case ready != nil && ready.Reason == v1alpha1.ReasonAPIError:
		return failure(printable(ready.Message), explained(ready.Reason))
	case ready != nil && sm.Status.Phase != v1alpha1.PhaseError:
		return failure("takes no pods: "+ready.Reason, explained(ready.Reason))
	case missedOpening(sm, c.Now):
		return failure("its schedule has opened, and the controller has not updated its status", "read the controller's log")
	}
	return state(sm)
}

// missedOpening reports whether a machine is only Ready because its status is outdated. The times of a
// shared schedule are those of its provider, and may be overdue.
func missedOpening(sm *machine, now time.Time) bool {
	opens := sm.Status.NextActivation
	waits := sm.Status.Phase == v1alpha1.PhaseInactive && !sm.Spec.Schedule.IsReference()
	return waits && opens != nil && now.Sub(opens.Time) > statusDelay
}

// printable returns the text of a webhook or an API server on one line, without control characters.
func printable(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

func state(sm *machine) []Finding {
	ready := meta.FindStatusCondition(sm.Status.Conditions, v1alpha1.ConditionReady)
	switch {
	case ready == nil || sm.Status.ObservedGeneration < sm.Generation:
		return warning("the controller has not handled the spec yet", "check again; if this remains, read the controller's log")
	case sm.Status.Phase == v1alpha1.PhaseError:
		return failure("phase Error: "+ready.Reason, explained(ready.Reason))
	case meta.IsStatusConditionFalse(sm.Status.Conditions, v1alpha1.ConditionChildClusterReachable):
		return failure("the controller does not reach the child cluster", explained(v1alpha1.ReasonNotConnected))
	case meta.IsStatusConditionTrue(sm.Status.Conditions, v1alpha1.ConditionAddressInUse):
		return failure("another machine uses the host", explained(v1alpha1.ConditionAddressInUse))
	case meta.IsStatusConditionFalse(sm.Status.Conditions, v1alpha1.ConditionSpotScheduleResolved):
		return warning("the shared schedule gives no answer", explained(v1alpha1.ConditionSpotScheduleResolved))
	case ready.Status != metav1.ConditionTrue:
		return warning("not ready: "+ready.Reason, explained(ready.Reason))
	}
	return ok("ready")
}

func (c *Checker) agent(sm *machine) []Finding {
	agent := meta.FindStatusCondition(sm.Status.Conditions, v1alpha1.ConditionAgentReady)
	required, _ := sm.AgentCheck()
	switch {
	case len(sm.Spec.KillIfCommands) == 0:
		return warning("no program reclaims the machine", "set spec.killIfCommands, unless it has no owner")
	case replacedForAgent(sm):
		return failure("being replaced, because it had no armed agent", explained(v1alpha1.ConditionReplacement))
	case sm.Status.NodeRef == nil:
		return ok("none needed without a Node")
	case required == v1alpha1.AgentCheckOff:
		return ok("exempt by the annotation agent-check")
	case agent == nil:
		return warning("no report yet", explained(v1alpha1.ConditionAgentReady))
	case agent.Status == metav1.ConditionTrue:
		return ok("armed")
	case agent.Reason == v1alpha1.ReasonNoInstaller:
		return warning("pods run without an agent, because the child cluster has no installer", explained(agent.Reason))
	case c.Now.Sub(agent.LastTransitionTime.Time) < agentDelay,
		sm.Status.LastScheduledTime != nil && c.Now.Sub(sm.Status.LastScheduledTime.Time) < agentDelay:
		return warning("not armed yet: "+agent.Reason, "check again in two minutes")
	}
	return failure("not armed: "+agent.Reason, explained(agent.Reason))
}

// replacedForAgent reports whether a Machine without an agent is being removed, or the next one waits.
func replacedForAgent(sm *machine) bool {
	c, last := meta.FindStatusCondition(sm.Status.Conditions, v1alpha1.ConditionReplacement), sm.Status.Replacement
	return c != nil && c.Reason != v1alpha1.ReasonRetrying && last != nil && last.Reason == v1alpha1.ReasonAgentNotArmed
}

func explained(reason string) string {
	return "kubectl describe sm NAME; docs/on-call.md#" + strings.ToLower(reason)
}
