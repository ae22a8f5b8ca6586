package check

import (
	"context"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// oldK0smotron returns the version of k0smotron's bootstrap controller if it is older than 2.1. k0smotron
// 2.0.3 to 2.0.5 ignore the version of a Machine. Only the image's tag shows the version, so the result
// is also "" for a renamed image, for a digest alone, and if Deployments cannot be listed.
func (c *Checker) oldK0smotron(ctx context.Context) string {
	var list appsv1.DeploymentList
	if c.Client.List(ctx, &list, client.MatchingLabels{"app.kubernetes.io/part-of": "k0smotron"}) != nil {
		return ""
	}
	oldImage := regexp.MustCompile(`(?:^|/)k0smotron:(v(?:[01]\.\d+|2\.0)\.\d+)`)
	for i := range list.Items {
		d := &list.Items[i]
		if !(manager{role: "bootstrap"}).runsIn(d) || ptr.Deref(d.Spec.Replicas, 1) == 0 {
			continue
		}
		for _, container := range d.Spec.Template.Spec.Containers {
			if found := oldImage.FindStringSubmatch(container.Image); found != nil {
				return found[1]
			}
		}
	}
	return ""
}

// k0sVersionWithOld is k0sVersion for a result of oldK0smotron. A machine then needs the deprecated field,
// so the advice sets both fields.
func k0sVersionWithOld(sm *machine, ofCluster, provider string) []Finding {
	deprecated, downloads := bootstrapVersion(sm)
	current := machineVersion(sm)
	next := correctVersion(sm, advisedVersion(deprecated, current, ofCluster), true)
	if downloads && deprecated == "" && current != "" {
		return failure("k0smotron "+provider+" is older than 2.1, so it may ignore spec.machineTemplate.version and install the newest k0s", next)
	}
	found := k0sVersion(sm, ofCluster)
	for i := range found {
		found[i].Next = next
	}
	return found
}
