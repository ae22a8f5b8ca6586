package k0smotron

import (
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	utilnet "k8s.io/utils/net"
)

// AdminAPI is whether and why kube-router opens GoBGP's admin API to the LAN. That API has no
// authentication, and its clients can add routes to the host. A higher value is harder to correct.
type AdminAPI int

// Results of AdminAPIOf.
const (
	// AdminAPINotOpen means that the API is off or on a loopback address, or that the version is unknown.
	AdminAPINotOpen AdminAPI = iota
	// AdminAPIOpenByFlag means that --gobgp-admin-address opens it. That flag exists from version 2.9.
	AdminAPIOpenByFlag
	// AdminAPIOpenByDefault is the state of earlier versions, unless --gobgp-admin-port=0 turns the API off.
	// That flag exists from version 2.6.
	AdminAPIOpenByDefault
)

// AdminAPIOf returns the highest value among the containers of kube-router, because it is not known which
// of several DaemonSets will run on a host.
func AdminAPIOf(daemonSets []appsv1.DaemonSet) (highest AdminAPI) {
	for _, container := range routerContainers(daemonSets) {
		highest = max(highest, adminAPIOf(container))
	}
	return highest
}

func adminAPIOf(container corev1.Container) AdminAPI {
	words := commandOf(container)
	switch {
	case !mayBeOn(words, "--run-router", true):
		return AdminAPINotOpen
	case isRouterBefore(container.Image, "2.6"):
		return AdminAPIOpenByDefault
	case isZero(lastValue(words, "--gobgp-admin-port")):
		return AdminAPINotOpen
	case isRouterBefore(container.Image, "2.9"):
		return AdminAPIOpenByDefault
	case mayBeReachable(lastValue(words, "--gobgp-admin-address")):
		return AdminAPIOpenByFlag
	}
	return AdminAPINotOpen
}

// lastValue returns the last value of a flag that is not boolean, or "". The value follows "=", or is the
// next word.
func lastValue(words []string, flag string) string {
	for i, word := range slices.Backward(words) {
		name, value, hasValue := strings.Cut(strings.Trim(word, `"'`), "=")
		if name != flag {
			continue
		}
		if !hasValue && i+1 < len(words) {
			value = words[i+1]
		}
		return strings.Trim(value, `"'`)
	}
	return ""
}

func isZero(port string) bool {
	number, err := strconv.ParseUint(port, 0, 16)
	return err == nil && number == 0
}

// mayBeReachable reports whether other computers may reach a value of --gobgp-admin-address. A variable
// counts, because it usually has the Node's address. kube-router uses 127.0.0.1 for any other text that is
// not an IP address.
func mayBeReachable(address string) bool {
	if ip := utilnet.ParseIPSloppy(address); ip != nil {
		return !ip.IsLoopback()
	}
	return strings.Contains(address, "$")
}
