package k0smotron

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// PodNetworkOf returns what the network of a child cluster is known to need from a host. cluster is
// its Cluster, or nil.
func PodNetworkOf(child Child, cluster *unstructured.Unstructured) hostscripts.PodNetwork {
	return hostscripts.PodNetwork{
		BGPPort:      commonPort(child.DaemonSets, bgpPort),
		MetricsPort:  MetricsPort(child.DaemonSets),
		GoBGPPort:    goBGPPort(child.DaemonSets),
		CIDR:         regexp.MustCompile(`(\d+\.){3}\d+/\d+`).FindString(podRanges(child, cluster)),
		ServiceCIDRs: serviceCIDRs(child.DaemonSets),
	}
}

// DescribePodNetwork returns the value of PodNetworkAnnotation, which is "" if nothing is known.
func DescribePodNetwork(network hostscripts.PodNetwork) string {
	words := []string{
		"bgp-port=" + network.BGPPort, "metrics-port=" + network.MetricsPort, "gobgp-port=" + network.GoBGPPort, "pod-cidr=" + network.CIDR,
	}
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return strings.HasSuffix(word, "=") }), " ")
}

// MetricsPort returns the port that the kube-router among some DaemonSets needs for its metrics on all
// addresses of a host. It returns "" if there is none, or if that is not certain.
func MetricsPort(daemonSets []appsv1.DaemonSet) string { return commonPort(daemonSets, metricsPort) }

// commonPort returns the port on which all containers of kube-router agree, or "". It is not known
// which of several DaemonSets will run on a host.
func commonPort(daemonSets []appsv1.DaemonSet, portOf func(words []string) string) string {
	var ports []string
	for _, words := range routerCommands(daemonSets) {
		ports = append(ports, portOf(words))
	}
	if ports = slices.Compact(ports); len(ports) != 1 {
		return ""
	}
	return ports[0]
}

func metricsPort(words []string) string {
	arguments := strings.Join(words, " ")
	if option(arguments, "--metrics-addr", ".+") != "" {
		return ""
	}
	return option(arguments, "--metrics-port", portPattern)
}

// bgpPort returns the port at which the Nodes connect to each other. Without a full mesh, a Node may
// only connect to a router.
func bgpPort(words []string) string {
	if !isFullMesh(words) {
		return ""
	}
	return option("--bgp-port=179 "+strings.Join(words, " "), "--bgp-port", portPattern)
}

// isFullMesh reports whether each Node learns the routes to pods from all other Nodes.
func isFullMesh(words []string) bool {
	isOff := func(flag string) bool { return !mayBeOn(words, flag, true) }
	return !slices.ContainsFunc([]string{"--run-router", "--enable-cni", "--enable-ibgp", "--nodes-full-mesh"}, isOff)
}

// goBGPPort returns the port of GoBGP's API, if kube-router is known to exit when it cannot listen
// there. Versions 1.6 to 2.6 do, and k0s has them up to 1.34. Later versions run without that API.
func goBGPPort(daemonSets []appsv1.DaemonSet) string {
	for _, container := range routerContainers(daemonSets) {
		if isRouterBefore(container.Image, "1.6") || !isRouterBefore(container.Image, "2.7") {
			return ""
		}
	}
	return commonPort(daemonSets, func(words []string) string {
		if !mayBeOn(words, "--run-router", true) {
			return ""
		}
		return option("--gobgp-admin-port=50051 "+strings.Join(words, " "), "--gobgp-admin-port", portPattern)
	})
}

// portPattern excludes 0, which turns a port off, and a value from a variable.
const portPattern = `[1-9][0-9]*`

// podRanges returns a text with the CIDRs of the pods. k0s passes those that it uses to kube-proxy,
// and they can differ from those of the Cluster.
func podRanges(child Child, cluster *unstructured.Unstructured) string {
	for _, config := range child.ProxyConfigs {
		if ranges := regexp.MustCompile(`clusterCIDR"?: *"?[^"\s]+`).FindString(config.Data["config.conf"]); ranges != "" {
			return ranges
		}
	}
	if cluster == nil {
		return ""
	}
	blocks, _, _ := unstructured.NestedStringSlice(cluster.Object, "spec", "clusterNetwork", "pods", "cidrBlocks")
	return strings.Join(blocks, ",")
}

// nodeIPs returns hostscripts.Join.NodeIPs for the spec of a K0sWorkerConfig and the user's commands.
// The commands run after the checks, so a VPN that they start may still give the Node its address.
func nodeIPs(bootstrap map[string]any, commands ...any) []string {
	others, flags := splitArguments(bootstrap)
	if addresses := option(flags, "--node-ip", `[0-9a-f.:,]+`); addresses != "" {
		return strings.Split(addresses, ",")
	}
	// The last alternative is an argument that the shell computes.
	mayChooseAddress := regexp.MustCompile("--node-ip|--hostname-override|cloud-provider| [$`]")
	mayStartVPN := regexp.MustCompile(`(?i)vpn|tailscale|wireguard|\bwg\b|zerotier|netbird|nmcli`)
	if mayChooseAddress.MatchString(flags+" "+fmt.Sprintln(others...)) || mayStartVPN.MatchString(fmt.Sprintln(commands...)) {
		return []string{hostscripts.UnknownNodeIP}
	}
	return nil
}

// firewallsNamedIn returns the checks of those firewalls that the user's commands may open or stop. The
// commands run after the checks, so a refusal would keep them from running.
func firewallsNamedIn(commands ...any) (checks []string) {
	text := fmt.Sprintln(commands...)
	if regexp.MustCompile(`\bfirewall(d|-cmd|-offline-cmd)\b`).MatchString(text) {
		checks = append(checks, hostscripts.CheckFirewalld)
	}
	if regexp.MustCompile(`\bufw\b`).MatchString(text) {
		checks = append(checks, hostscripts.CheckUfw)
	}
	return checks
}
