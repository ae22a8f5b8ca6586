package check

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

type machine = v1beta1.ScheduledMachine

func (c *Checker) fleet(ctx context.Context, report *Report) {
	every := func(check func(*machine) []Finding) []Finding {
		return each(c.machines, func(sm *machine) []Finding { return about(c.withNamespace(check(sm)), c.name(sm.Namespace, sm.Name)) })
	}
	report.add("templates", append(every(c.templates), c.K0sVersions(ctx, c.machines).Findings...)...)
	report.add("ssh-keys", every(func(sm *machine) []Finding { return append(c.sshKey(ctx, sm), c.sshKeyInUse(ctx, sm)...) })...)
	report.add("addresses", c.addresses()...)
	report.add("hosts", every(func(sm *machine) []Finding { return append(sudo(sm), c.host(ctx, sm)...) })...)
	joined := c.joinedHosts(ctx)
	report.add("isolation", every(func(sm *machine) []Finding { return append(isolation(sm), joined(sm)...) })...)
	report.add("networking", every(networking)...)
	report.add("waking", every(waking)...)
	report.add("machines", append(every(c.progress), c.orphans()...)...)
	report.add("agents", every(c.agent)...)
}

func (c *Checker) templates(sm *machine) (found []Finding) {
	for _, template := range []v1beta1.ObjectTemplate{sm.Spec.BootstrapSpec, sm.Spec.InfrastructureSpec} {
		kind := schema.FromAPIVersionAndKind(template.APIVersion, template.Kind)
		served, err := capi.Serves(c.Client.RESTMapper(), kind)
		if err != nil {
			return unreadable("the served kinds", err)
		}
		if !served {
			found = append(found, failure(template.Kind+" "+template.APIVersion+" is not served", "kubectl api-resources --api-group="+kind.Group)...)
		}
	}
	switch valid := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionTemplatesValid); {
	case valid == nil || valid.Status == metav1.ConditionTrue:
	case valid.Reason == v1beta1.ReasonUnknownFields:
		found = append(found, warning("a template has unknown fields, which the provider drops", explained(valid.Type))...)
	default:
		found = append(found, failure("the next Machine cannot be created", explained(valid.Type))...)
	}
	if k0smotron.NeedsSystemHostname(sm) {
		found = append(found, warning("--hostname-override renames the Node, so the controller will neither drain it nor update its taints",
			"set spec.bootstrapSpec.spec.useSystemHostname to true, or remove that flag")...)
	}
	found = append(found, mistakes(sm)...)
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
	return loginOf(remote)
}

// loginOf is sshOf for an infrastructure object.
func loginOf(remote *unstructured.Unstructured) (address, secret string) {
	host, port, overSSH := k0smotron.SSHAddress(remote)
	if !overSSH {
		return "", ""
	}
	secret, _, _ = unstructured.NestedString(remote.Object, "spec", "sshKeyRef", "name")
	return net.JoinHostPort(inventory.CanonicalWithDot(host), strconv.Itoa(port)), secret
}

func (c *Checker) addresses() []Finding {
	users := map[string][]string{}
	for _, sm := range c.machines {
		if address, _ := sshOf(&sm); address != "" {
			address = strings.Replace(address, ".:", ":", 1) // a final dot names the same host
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
		return about(warning("the same SSH address is used more than once", "correct the address, unless the schedules never overlap"), twice...)
	}
	return ok("none is used twice in " + c.place())
}

// sudo only warns, because a user with another name than root can have UID 0.
func sudo(sm *machine) []Finding {
	remote, err := capi.InfrastructureOf(sm, nil)
	if err != nil || remote.GetKind() != "RemoteMachine" {
		return nil
	}
	spec, _, _ := unstructured.NestedMap(remote.Object, "spec")
	user, _ := spec["user"].(string)
	pool, _ := spec["pool"].(string) // a pool has its own logins
	if user == "" || user == "root" || spec["useSudo"] == true || pool != "" {
		return nil
	}
	return warning("the SSH user is not root and useSudo is not set, so the host cannot join unless that user has UID 0",
		"set spec.infrastructureSpec.spec.useSudo to true, and give the user passwordless sudo")
}

// host only warns, because workstations are often off.
func (c *Checker) host(ctx context.Context, sm *machine) []Finding {
	const next = "switch the host on, or correct its address or the firewall"
	valid := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionTemplatesValid)
	switch address, _ := sshOf(sm); {
	case sm.Status.WakeSuspension() != "":
		return nil // the check "waking" has the cause
	case meta.IsStatusConditionTrue(sm.Status.Conditions, v1beta1.ConditionHostAway):
		return warning("the SSH port is unreachable from the controller", next)
	case address == "" || c.Probe == nil:
		return nil
	case valid != nil && valid.Status == metav1.ConditionFalse && valid.Reason != v1beta1.ReasonUnknownFields:
		return nil // the check "templates" has the cause, which may be a mistyped port
	case !c.Probe(ctx, address):
		return warning("the SSH port is unreachable from this computer", next)
	}
	return ok("SSH answers")
}

// WakeSuspensionCause returns what has caused the condition WakeSuspended, or "" without that condition.
func WakeSuspensionCause(sm *v1beta1.ScheduledMachine) string {
	causes := map[k0smotron.JoinRefusalReason]string{k0smotron.KeptByOwner: reclaim.KeepPath, k0smotron.UnknownCause: "an unknown cause"}
	return causes[status.SuspendedBy(&sm.Status)]
}

func waking(sm *machine) []Finding {
	switch cause := status.SuspendedBy(&sm.Status); {
	case cause == k0smotron.UnknownCause:
		return warning("Wake-on-LAN is suspended: the join has failed for an unknown cause, which may be the owner's opt-out",
			explained(v1beta1.ConditionWakeSuspended))
	case cause == k0smotron.KeptByOwner:
		return warning("Wake-on-LAN is suspended: the host refused to join because "+reclaim.KeepPath+" exists",
			"when its owner has deleted that file: kubectl fivespot return NAME"+inNamespace)
	}
	address, _ := sshOf(sm)
	host, _, _ := net.SplitHostPort(address)
	if wake := sm.Spec.WakeOnLAN; wake == nil || !inventory.IsNotBroadcast(wake.Address, host) {
		return nil
	}
	return warning("spec.wakeOnLAN.address is not a broadcast address, so packets get lost once the host has slept for some minutes",
		"use the broadcast address of the host's subnet, for example 192.0.2.255")
}

// explained returns the next step for a reason. The line can be pasted into a shell.
func explained(reason string) string {
	return "kubectl describe sm NAME" + inNamespace + " # docs/on-call.md#" + strings.ToLower(reason)
}
