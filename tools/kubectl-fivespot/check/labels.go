package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	kubelet "k8s.io/kubelet/pkg/apis"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// rejectedLabels warns about each label in args for which the kubelet exits.
func rejectedLabels(sm *machine) (found []Finding) {
	labels := k0smotron.KubeletLabels(sm)
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if remedy := labelRemedy(key, labels[key]); remedy != "" {
			found = append(found, warning(fmt.Sprintf("the kubelet does not start with the label %q, so the Node will not register", key), remedy)...)
		}
	}
	return found
}

// labelRemedy returns "" unless the kubelet is certain to reject a label. Its ValidateKubeletFlags
// rejects malformed labels, and most of those in the domains of Kubernetes.
func labelRemedy(key, value string) string {
	badKey := isLiteral(key) && len(content.IsLabelKey(key)) > 0
	badValue := isLiteral(value) && len(content.IsLabelValue(value)) > 0
	copiedByClusterAPI := strings.HasPrefix(key, "node-role.kubernetes.io/") || inDomain(key, corev1.LabelNamespaceNodeRestriction)
	reserved := inDomain(key, "kubernetes.io") || inDomain(key, "k8s.io")
	switch {
	case badKey, badValue:
		return "correct it in spec.bootstrapSpec.spec.args: as in example.org/room=4-b, the prefix is a DNS name in lower case, " +
			"and the name and value have at most 63 letters and digits, with '-', '_' or '.' between them"
	case copiedByClusterAPI:
		return "move it from spec.bootstrapSpec.spec.args to spec.machineTemplate.labels"
	case reserved && isLiteral(key) && !kubelet.IsKubeletLabel(key):
		return "give it your own prefix, such as example.org/, in spec.bootstrapSpec.spec.args and in the selectors that use it"
	}
	return ""
}

func isLiteral(text string) bool { return !strings.Contains(text, k0smotron.Computed) }

// inDomain reports whether the prefix of a key is a domain or one of its subdomains.
func inDomain(key, domain string) bool {
	prefix, _, found := strings.Cut(key, "/")
	return found && strings.HasSuffix("."+prefix, "."+domain)
}
