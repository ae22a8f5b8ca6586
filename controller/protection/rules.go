// Package protection decides whether the owner of a machine would be protected during a loan. A
// machine whose protection cannot hold does not join. Servers have no owner, so no rule applies to them.
package protection

import (
	"cmp"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// Gap is a protection that does not hold, or could not be verified.
type Gap struct {
	// Reason is that of the condition Ready. It is empty if a read has failed and may succeed later,
	// which needs no person.
	Reason string
	// Cause is what is missing, and Remedy what an operator can do. The only text from the child
	// cluster in them is the validated name of a DaemonSet.
	Cause, Remedy string
}

// Child is what was read from a child cluster.
type Child struct {
	// PolicyErr is nil if all Policies are enforced. It wraps ErrNotEnforced if one is not.
	PolicyErr error
	// PodNetwork and RouterErr are the results of ReadNetwork.
	PodNetwork
	RouterErr error
}

// ErrNotEnforced means that a policy or its binding does not exist, or that the binding does not deny.
var ErrNotEnforced = errors.New("not enforced")

// Unread returns a Child of which nothing is known.
func Unread(cause error) Child { return Child{PolicyErr: cause, RouterErr: cause} }

// DependsOnChild reports whether a machine needs Pod Security in its child cluster. Otherwise Check does
// not use its Child.
func DependsOnChild(sm *v1beta1.ScheduledMachine) bool {
	return isolates(sm) && k0smotron.GetsJoinCheck(sm)
}

func isolates(sm *v1beta1.ScheduledMachine) bool {
	return sm.Spec.HasOwner() && sm.Spec.Isolation() != v1beta1.HostIsolationNone
}

// Check returns why a machine may not join, or nil. A gap that needs a person comes first.
func Check(sm *v1beta1.ScheduledMachine, child Child) *Gap {
	if !DependsOnChild(sm) {
		return Provider(sm)
	}
	policies, network := podSecurity(child.PolicyErr), Network(sm, child.PodNetwork, child.RouterErr)
	if policies != nil && policies.Reason != "" {
		return policies
	}
	return cmp.Or(network, policies)
}

// Provider returns a gap if the host scripts, which provide the isolation, do not run on the host.
func Provider(sm *v1beta1.ScheduledMachine) *Gap {
	if !isolates(sm) || k0smotron.GetsJoinCheck(sm) {
		return nil
	}
	return &Gap{
		Reason: v1beta1.ReasonNoIsolation,
		Cause:  "a host with a pool, a provisionJob, Windows or another provider cannot be isolated",
		Remedy: "set spec.hostIsolation to None, and protect the owner yourself",
	}
}

// Remedies for a pod network that the firewall does not cover.
const (
	waysOut = "set spec.hostNetworking to Dedicated, or spec.hostIsolation to Files, which leaves the owner's networks open to pods"
	// Cilium runs helpers on the host, from an overlay that only Mounts has.
	ciliumWayOut = "set spec.hostIsolation to Mounts, which leaves the owner's files open to pods, and the owner's networks too " +
		"unless spec.hostNetworking is Dedicated; Cilium is untested, and cannot start with Files or Full"
	declare = "set the annotation " + v1beta1.KubeRouterAnnotation + " to ipv4, ipv6 or dual-stack"
)

// DependsOnNetwork reports whether the Node of an isolated machine shares the owner's address. Otherwise
// Network returns nil.
func DependsOnNetwork(sm *v1beta1.ScheduledMachine) bool {
	return DependsOnChild(sm) && !k0smotron.HasOwnNetwork(sm)
}

// Network returns a gap if the pods' firewall would not hold, or if kube-router would harm the owner.
// network and err are the results of ReadNetwork.
func Network(sm *v1beta1.ScheduledMachine, network PodNetwork, err error) *Gap {
	if !DependsOnNetwork(sm) {
		return nil
	}
	if err != nil && !apierrors.IsForbidden(err) {
		return readFailure(err)
	}
	return cmp.Or(firewall(sm, network, err), network.RouterGap())
}

// RouterGuide is the page with the steps that change kube-router in a running cluster.
const RouterGuide = "docs/guides/kube-router.md"

// RouterGap returns a gap if kube-router would harm an owner whose address the Node shares. The remedy
// leads to the guide, because a wrong image or flag would stop the pod network on every Node.
func (n PodNetwork) RouterGap() *Gap {
	const (
		tooOld  = "kube-router is older than " + k0smotron.MinRouterVersion + ", and would delete firewall rules that the owner's programs add"
		openAPI = "kube-router would open GoBGP's admin API to the LAN, where anyone could use it to change the host's routes"
		update  = "update kube-router as " + RouterGuide + " describes"
	)
	var cause, remedy string
	switch {
	case n.DeletesRules:
		cause, remedy = tooOld, update
	case n.AdminAPI == k0smotron.AdminAPIOpenByDefault:
		cause, remedy = openAPI, update
	case n.AdminAPI == k0smotron.AdminAPIOpenByFlag:
		cause, remedy = openAPI, "remove kube-router's flag gobgp-admin-address as docs/guides/kube-router.md#remove-a-setting describes"
	default:
		return nil
	}
	return &Gap{Reason: v1beta1.ReasonNoIsolation, Cause: cause, Remedy: remedy + ", or set spec.hostNetworking to Dedicated"}
}

// firewall returns a gap if the pods' firewall would not hold. err is nil or Forbidden. What the DaemonSets
// show overrules the annotation.
func firewall(sm *v1beta1.ScheduledMachine, network PodNetwork, err error) *Gap {
	if !k0smotron.FiltersPods(sm) {
		return nil
	}
	switch gap := network.gap(); {
	case gap != nil, k0smotron.DeclaresRouter(sm):
		return gap
	case err != nil:
		kind := "DaemonSets"
		if errors.Is(err, errNamespaces) {
			kind = "namespaces"
		}
		return needsRouter(", and the child cluster's kubeconfig may not list "+kind,
			"if kube-router is the cluster's only network plugin, grant that permission for the whole cluster or "+declare+"; otherwise "+waysOut)
	case network.Router == k0smotron.RouterNotSeen:
		return needsRouter(" as the child cluster's network plugin", waysOut+"; if kube-router runs outside kube-system, "+declare)
	}
	return nil
}

// gap returns the gap that the DaemonSets prove, or nil.
func (n PodNetwork) gap() *Gap {
	otherPlugin := fmt.Sprintf(" as the child cluster's only network plugin, but the cluster has %s (%s)", n.Plugin, n.DaemonSet)
	switch {
	case n.Plugin == k0smotron.PluginCilium:
		return needsRouter(otherPlugin, ciliumWayOut)
	case n.Plugin == k0smotron.PluginUnknown:
		return needsRouter(otherPlugin, fmt.Sprintf("if that DaemonSet only chains itself behind kube-router, "+
			"run `kubectl -n %s annotate --overwrite daemonset %s %s=true --field-manager=5spot --kubeconfig CHILD` in the child cluster; otherwise %s",
			n.DaemonSet.Namespace, n.DaemonSet.Name, v1beta1.NetworkAddOnAnnotation, waysOut))
	case n.Plugin != "":
		return needsRouter(otherPlugin, waysOut)
	case n.Router == k0smotron.RouterBesidePlugin:
		return needsRouter(" as the child cluster's network plugin", waysOut)
	case n.NoEgress:
		return needsRouter(" to masquerade the traffic of pods, but its --enable-pod-egress is not true", "remove that flag from kube-router, or "+waysOut)
	}
	return nil
}

func needsRouter(cause, remedy string) *Gap {
	return &Gap{Reason: v1beta1.ReasonNoIsolation, Cause: "hostIsolation Full needs kube-router" + cause, Remedy: remedy}
}

func podSecurity(err error) *Gap {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrNotEnforced):
		return &Gap{
			Reason: v1beta1.ReasonNoPodSecurity,
			Cause:  "the child cluster lacks Pod Security, because " + err.Error(),
			Remedy: "first label the namespaces that `kubectl fivespot check` names, for example with " +
				"`kubectl label namespace NAME pod-security.kubernetes.io/enforce=baseline --kubeconfig CHILD`; " +
				"then run `kubectl apply --server-side -f install-child.yaml -f install-pod-security.yaml --kubeconfig CHILD`",
		}
	case apierrors.IsForbidden(err):
		return ForbiddenPolicies()
	}
	return readFailure(err)
}

// ForbiddenPolicies returns the gap of a kubeconfig that may not read the policies.
func ForbiddenPolicies() *Gap {
	return &Gap{
		Reason: v1beta1.ReasonPoliciesForbidden,
		Cause:  "Pod Security cannot be verified, because the child cluster's kubeconfig may not read admission policies",
		Remedy: "allow it to get validatingadmissionpolicies and validatingadmissionpolicybindings; see SECURITY.md#another-kubeconfig",
	}
}

func readFailure(err error) *Gap { return &Gap{Cause: childcluster.Explain(err).Error()} }
