package v1beta1

const (
	// KubeRouterAnnotation on a ScheduledMachine says for which IP families its cluster runs
	// kube-router: "none", "ipv4", "ipv6" or "dual-stack". A host tests its firewall only for those,
	// and hostIsolation Full needs one of them.
	// The annotation is ignored if the controller finds kube-router's DaemonSet in the child cluster.
	KubeRouterAnnotation = "5spot.finos.org/kube-router"
	// NetworkAddOnAnnotation with the value "true" on a DaemonSet of a child cluster states that it only
	// chains itself behind kube-router, although it can write to /etc/cni/net.d. It has no effect on a
	// known network plugin.
	NetworkAddOnAnnotation = "5spot.finos.org/network-add-on"
	// FirewallSavedAnnotation with the value "never" on a ScheduledMachine states that the firewall rules
	// of its host are not saved during a loan. The host then joins even if its iptables could not list them
	// correctly. Any other value has no effect.
	FirewallSavedAnnotation = "5spot.finos.org/firewall-saved"
	// SkippedChecksAnnotation is on the Machine and its bootstrap object; it lists the checks that the
	// host skips before it joins, because they do not apply. The controller sets it.
	SkippedChecksAnnotation = "5spot.finos.org/skipped-checks"
	// PodNetworkAnnotation is on the Machine; it has the ports of kube-router and the pod CIDR with which
	// the host is checked before it joins, as far as they are known. The controller sets it.
	PodNetworkAnnotation = "5spot.finos.org/pod-network"
	// HostKeyAnnotation on a ScheduledMachine is the SSH host key that its host must prove before it
	// joins. The first successful join records "ADDRESS TYPE FINGERPRINT", which applies at that address
	// only. An operator can also give a public key, which applies at every address. On the Machine, it is
	// the key that the host has proved when the Machine was created.
	HostKeyAnnotation = "5spot.finos.org/host-key"
	// KubeletPortAnnotation is on the Machine; it is the source of status.lastKubeletPort.
	KubeletPortAnnotation = "5spot.finos.org/kubelet-port"
)
