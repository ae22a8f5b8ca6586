package check

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/controller/protection"
)

// The rules of deploy/admission/pod-security for an object that is created again. A test compares
// them with the policies.

const (
	hostAccess = protection.HostAccessLabel + "=allowed"
	baseline   = reclaim.PodSecurityLabel + "=baseline"
)

// refusal is what the policies refuse, as part of a message.
type refusal string

const (
	refusesPods        refusal = "all new pods"
	refusesHostPath    refusal = "new pods with hostPath volumes"
	refusesVolumes     refusal = "new pods with volumes such as nfs or iscsi"
	refusesProbeHosts  refusal = "new pods whose probes or lifecycle hooks name a host"
	refusesImages      refusal = "new pods that pull an image from a loopback address such as localhost"
	refusesNodePorts   refusal = "new Services with node ports"
	refusesExternalIPs refusal = "new Services with externalIPs"
)

// access is what a namespace allows.
type access struct {
	// exempt is true for the system's namespaces, and for those with hostAccess.
	exempt bool
	// hasLevel is true if the namespace is not the system's, and enforces baseline or restricted.
	hasLevel bool
}

func accessOf(namespace *corev1.Namespace) access {
	if slices.Contains(protection.SystemNamespaces(), namespace.Name) {
		return access{exempt: true}
	}
	level := namespace.Labels[reclaim.PodSecurityLabel]
	return access{exempt: namespace.Labels[protection.HostAccessLabel] == "allowed", hasLevel: level == "baseline" || level == "restricted"}
}

// ofService returns the refusals of a stored Service, whose node ports are allocated.
func (a access) ofService(spec *corev1.ServiceSpec) (found []refusal) {
	mayBeRoot := a.exempt && !a.hasLevel
	if !mayBeRoot && len(spec.ExternalIPs) > 0 {
		found = append(found, refusesExternalIPs)
	}
	hasNodePort := spec.HealthCheckNodePort != 0 || slices.ContainsFunc(spec.Ports, func(p corev1.ServicePort) bool { return p.NodePort != 0 })
	if !a.exempt && hasNodePort {
		found = append(found, refusesNodePorts)
	}
	return found
}

// ofPod returns the refusals of a pod. Without a level, it includes the one that remains once the
// namespace has a level.
func (a access) ofPod(spec *corev1.PodSpec) (found []refusal) {
	if a.exempt {
		return nil
	}
	if !a.hasLevel {
		found = append(found, refusesPods)
	}
	if slices.ContainsFunc(slices.Concat(spec.InitContainers, spec.Containers), namesAHost) {
		found = append(found, refusesProbeHosts)
	}
	if slices.ContainsFunc(pulledImages(spec), isOnLoopback) {
		found = append(found, refusesImages)
	}
	switch {
	case a.hasLevel && slices.ContainsFunc(spec.Volumes, isHostPath):
		return append(found, refusesHostPath)
	case slices.ContainsFunc(spec.Volumes, func(v corev1.Volume) bool { return !isRestricted(v) && !isHostPath(v) }):
		return append(found, refusesVolumes)
	}
	return found
}

// namesAHost reports whether the kubelet would send a probe or a hook to another address than the pod's.
func namesAHost(c corev1.Container) bool {
	isRemote := func(get *corev1.HTTPGetAction) bool { return get != nil && get.Host != "" }
	lifecycle := cmp.Or(c.Lifecycle, &corev1.Lifecycle{})
	return slices.ContainsFunc([]*corev1.Probe{c.LivenessProbe, c.ReadinessProbe, c.StartupProbe}, func(p *corev1.Probe) bool {
		return p != nil && (isRemote(p.HTTPGet) || cmp.Or(p.TCPSocket, &corev1.TCPSocketAction{}).Host != "")
	}) || slices.ContainsFunc([]*corev1.LifecycleHandler{lifecycle.PostStart, lifecycle.PreStop}, func(h *corev1.LifecycleHandler) bool {
		return h != nil && isRemote(h.HTTPGet)
	})
}

func isHostPath(v corev1.Volume) bool { return v.HostPath != nil }

// isRestricted reports whether the Pod Security level restricted allows the type of a volume.
func isRestricted(v corev1.Volume) bool {
	return v.ConfigMap != nil || v.CSI != nil || v.DownwardAPI != nil || v.EmptyDir != nil || v.Ephemeral != nil ||
		v.Image != nil || v.PersistentVolumeClaim != nil || v.Projected != nil || v.Secret != nil
}

// needsHost reports whether a pod has access to its host that the level baseline forbids. It only
// selects the advice. kubectl reports rarer violations, such as sysctls, when it sets the level.
func needsHost(spec *corev1.PodSpec) bool {
	return spec.HostNetwork || spec.HostPID || spec.HostIPC || slices.ContainsFunc(spec.Volumes, isHostPath) ||
		slices.ContainsFunc(slices.Concat(spec.InitContainers, spec.Containers), containerNeedsHost)
}

func containerNeedsHost(c corev1.Container) bool {
	if slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.HostPort != 0 }) {
		return true
	}
	security := c.SecurityContext
	if security == nil {
		return false
	}
	isPrivileged := security.Privileged != nil && *security.Privileged
	addsCapability := security.Capabilities != nil && slices.ContainsFunc(security.Capabilities.Add, exceedsBaseline)
	return isPrivileged || addsCapability
}

func exceedsBaseline(capability corev1.Capability) bool {
	return !slices.Contains([]corev1.Capability{"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD",
		"NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"}, capability)
}
