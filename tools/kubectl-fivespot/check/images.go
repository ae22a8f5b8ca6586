package check

import (
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// The patterns of deploy/admission/pod-security/pod-addresses.yaml, which explains them.
var (
	namesARegistry = regexp.MustCompile(`^(localhost|[^/]*[.:A-Z][^/]*)/`)
	loopbackName   = regexp.MustCompile(`(?i)^(([^/]*\.)?localhost[46]?(\.localdomain[46]?)?|ip6-localhost|ip6-loopback)\.?(:\d+)?/`)
	loopbackIPv4   = regexp.MustCompile(`(?i)^(127|0+|0+177|0x[\da-f]+|\d{10,})(\.(\d+|0x[\da-f]+))*\.?(:\d+)?/`)
	loopbackIPv6   = regexp.MustCompile(`(?i)^\[[0:]*(1|ffff:[0:.]*|ffff:(7f[\da-f]{2}:|127\.)[^/]*)?\](:\d+)?/`)
)

// isOnLoopback reports whether the registry of an image is the host that pulls it.
func isOnLoopback(image string) bool {
	if !namesARegistry.MatchString(image) {
		return false
	}
	return loopbackName.MatchString(image) || loopbackIPv4.MatchString(image) || loopbackIPv6.MatchString(image)
}

// pulledImages returns the images that a new pod may pull. A new pod has no ephemeral containers.
func pulledImages(spec *corev1.PodSpec) (images []string) {
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		if c.ImagePullPolicy != corev1.PullNever {
			images = append(images, c.Image)
		}
	}
	for _, v := range spec.Volumes {
		if v.Image != nil && v.Image.PullPolicy != corev1.PullNever {
			images = append(images, v.Image.Reference)
		}
	}
	return images
}
