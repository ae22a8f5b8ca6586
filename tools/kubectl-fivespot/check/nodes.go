package check

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	nodesPerPage = 250
	// objectLimit ends a list. Kubernetes supports 5,000 Nodes.
	objectLimit = 6000
)

// node has the fields of a Node that matter here.
type node struct {
	ready corev1.ConditionStatus
	// since is the time at which ready has last changed.
	since     time.Time
	podCIDRs  []string
	addresses []netip.Addr
	// hasExternalPeers is the result of k0smotron.HasExternalPeers.
	hasExternalPeers bool
}

func (c cluster) nodes(ctx context.Context) (map[string]node, error) {
	all := map[string]node{}
	for options := (metav1.ListOptions{Limit: nodesPerPage}); ; {
		page, err := c.api.CoreV1().Nodes().List(ctx, options)
		if err != nil {
			return nil, err
		}
		for _, n := range page.Items {
			found := node{ready: corev1.ConditionUnknown, podCIDRs: n.Spec.PodCIDRs, addresses: addressesInUse(&n), hasExternalPeers: k0smotron.HasExternalPeers(&n)}
			for _, condition := range n.Status.Conditions {
				if condition.Type == corev1.NodeReady {
					found.ready, found.since = condition.Status, condition.LastTransitionTime.Time
				}
			}
			all[n.Name] = found
		}
		if options.Continue = page.Continue; page.Continue == "" || len(all) >= objectLimit {
			return all, nil
		}
	}
}

// running checks the pods of a child cluster: its DNS, and those on the Nodes of its machines.
func (c *Checker) running(ctx context.Context, child cluster, machines []*machine) []Finding {
	nodes, err := child.nodes(ctx)
	if err != nil {
		return under("system-pods", child.unchecked("Nodes", err))
	}
	found := append(under("firewall", c.podNetwork(ctx, child, machines)), under("dns", child.dns(ctx, nodes, machines, c.Now))...)
	found = append(found, under("node-ips", c.sharedAddresses(child, nodes, machines))...)
	found = append(found, under("system-pods", child.routes(ctx, nodes))...)
	return append(found, each(machines, func(sm **machine) []Finding {
		return about(child.podsOf(ctx, *sm, nodes, c.Now), c.name((*sm).Namespace, (*sm).Name))
	})...)
}

// podsOf checks the pods of a lent Node, unless it is silent, because their status is then out of date.
// It reads the API server's cache, which has an index of pods by Node.
func (c cluster) podsOf(ctx context.Context, sm *machine, nodes map[string]node, now time.Time) []Finding {
	if sm.Status.NodeRef == nil {
		return nil
	}
	n, exists := nodes[sm.Status.NodeRef.Name]
	if !exists || n.ready == corev1.ConditionUnknown {
		return nil
	}
	pods, err := c.api.CoreV1().Pods("").List(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector("spec.nodeName", sm.Status.NodeRef.Name).String(), ResourceVersion: "0",
	})
	if err != nil {
		return under("system-pods", c.unchecked("Pods", err))
	}
	found := under("system-pods", c.systemPods(n, pods.Items, now))
	if k0smotron.FiltersPods(sm) {
		found = append(found, under("firewall", c.firewall(sm, n, pods.Items))...)
	}
	return found
}

// systemPods reports the system pods of a Node that fail. Pods are not ready while their host sleeps, so
// startLimit begins again when the Node is back.
func (c cluster) systemPods(n node, pods []corev1.Pod, now time.Time) (found []Finding) {
	for _, pod := range pods {
		isSystem := pod.Namespace == metav1.NamespaceSystem || pod.Namespace == "k0s-system" || strings.HasPrefix(pod.Spec.PriorityClassName, "system-")
		f, fails := faultOf(&pod, now)
		mayBeStarting := f.overdue && now.Sub(n.since) < startLimit
		if !isSystem || !fails || mayBeStarting {
			continue
		}
		message := fmt.Sprintf("%s fails in %s: %s", f.container, c.title(), f.reason)
		if f.container == "kube-router" {
			message += routerFailure(f)
		}
		if !slices.ContainsFunc(found, func(other Finding) bool { return other.Message == message }) {
			found = append(found, forExample(warning(message, c.command(f.command(&pod))))...)
		}
	}
	return found
}

// routerFailure returns the consequence of a fault of kube-router, which the Node's conditions do not show.
func routerFailure(f fault) string {
	const effect = ", so pods on that Node may have no network"
	if f.crashed {
		return effect + "; a common cause is a server of the host on one of kube-router's ports, such as port 8080"
	}
	return effect
}

// firewall reports pods that the rules of hostIsolation: Full do not cover. They only apply to the bridge
// of kube-router, whose pods have addresses from the range of their Node.
func (c cluster) firewall(sm *machine, n node, pods []corev1.Pod) []Finding {
	const effect = ", so they can reach the owner's networks despite hostIsolation: Full"
	hasRouter := slices.ContainsFunc(pods, func(pod corev1.Pod) bool {
		return pod.Namespace == metav1.NamespaceSystem && pod.Labels["k8s-app"] == "kube-router"
	})
	for _, pod := range pods {
		switch {
		case pod.Spec.HostNetwork || pod.Status.PodIP == "" || hasEnded(&pod):
		case !hasRouter:
			return warning("pods of "+c.title()+" run without kube-router"+effect, "use kube-router"+orDedicated(sm))
		case pod.Annotations["k8s.v1.cni.cncf.io/networks"] != "":
			return warning("pods of "+c.title()+" have a second network from Multus"+effect, "keep such pods off lent Nodes"+orDedicated(sm))
		case !n.hasAddress(pod.Status.PodIP):
			return forExample(warning("pods of "+c.title()+" are outside kube-router's network"+effect+"; see sudo journalctl -t 5spot-protect on the host; "+
				"deleting a pod ends its work, so ask the team that runs it first",
				c.command("kubectl -n "+word(pod.Namespace)+" delete pod "+word(pod.Name))))
		}
	}
	return nil
}

// hasAddress reports whether an address is in the Node's ranges for pods, or these are unknown.
func (n node) hasAddress(address string) bool {
	ip, _ := netip.ParseAddr(address)
	return len(n.podCIDRs) == 0 || slices.ContainsFunc(n.podCIDRs, func(text string) bool {
		prefix, _ := netip.ParsePrefix(text)
		return prefix.Contains(ip)
	})
}
