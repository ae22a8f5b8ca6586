package check

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// K0sVersions returns findings about machines that would not install their cluster's minor version of
// k0s. It needs only c.Client.
func (c *Checker) K0sVersions(ctx context.Context, machines []v1beta1.ScheduledMachine) (report Report) {
	var found []Finding
	versions, oldProvider := map[client.ObjectKey]string{}, c.oldK0smotron(ctx)
	for i := range machines {
		sm := &machines[i]
		cluster := client.ObjectKey{Namespace: sm.Namespace, Name: sm.Spec.ClusterName}
		if _, known := versions[cluster]; !known {
			versions[cluster] = lend.ClusterVersion(ctx, c.Client, cluster)
		}
		own := k0sVersion(sm, versions[cluster])
		if oldProvider != "" {
			own = k0sVersionWithOld(sm, versions[cluster], oldProvider)
		}
		found = append(found, about(c.withNamespace(own), c.name(sm.Namespace, sm.Name))...)
	}
	report.add("templates", found...)
	return report
}

// k0sVersion only warns, because workers are older than their cluster during an upgrade, and a command in
// the template may install another k0s.
func k0sVersion(sm *machine, ofCluster string) []Finding {
	deprecated, downloads := bootstrapVersion(sm)
	current := machineVersion(sm)
	ofMachine := cmp.Or(deprecated, current)
	wanted, given := minorOf(ofCluster), minorOf(ofMachine)
	next := correctVersion(sm, advisedVersion(deprecated, current, ofCluster), false)
	switch {
	case !downloads:
		return nil
	case given != "" && minorOf(current) != "" && ofMachine != current:
		return warning("spec.bootstrapSpec.spec.version "+deprecated+" overrides spec.machineTemplate.version "+current, next)
	case wanted == "":
		return nil
	case ofMachine == "":
		return warning("no k0s version is set, so each join installs the newest k0s, which may not fit the cluster's "+ofCluster, next)
	case given != "" && given != wanted:
		return warning("k0s "+ofMachine+" has another minor version than the cluster's "+ofCluster+", so the host may never join", next)
	}
	return nil
}

// advisedVersion returns the Machine's version if it fits the cluster, and otherwise the cluster's. The
// deprecated version is the one that hosts get now, so it stays if it fits and is newer.
func advisedVersion(deprecated, current, ofCluster string) string {
	fits := func(release string) bool {
		return minorOf(release) != "" && (minorOf(ofCluster) == "" || minorOf(release) == minorOf(ofCluster))
	}
	advised := "VERSION"
	if fits(current) {
		advised = current
	} else if fits(ofCluster) {
		advised = ofCluster
	}
	if fits(deprecated) && isOlder(advised, deprecated) {
		return deprecated
	}
	return advised
}

// isOlder reports whether a is an earlier release of k0s than b. The number after "+k0s." counts, too.
func isOlder(a, b string) bool {
	first, errA := version.ParseGeneric(strings.Replace(a, "+k0s", "", 1))
	second, errB := version.ParseGeneric(strings.Replace(b, "+k0s", "", 1))
	return errA == nil && errB == nil && first.LessThan(second)
}

// correctVersion returns the command that gives a machine another k0s. That k0s exits if the template's
// settings for containerd have the format of the other side of 1.36, so those need an edit, too.
func correctVersion(sm *machine, wanted string, needsDeprecated bool) string {
	otherFormat := "io.containerd.grpc.v1.cri"
	if parsed, err := version.ParseGeneric(wanted); err == nil && parsed.LessThan(version.MajorMinor(1, 36)) {
		otherFormat = "io.containerd.cri.v1."
	}
	deprecated, edit := "null", "remove any version from bootstrapSpec.spec"
	if needsDeprecated {
		deprecated, edit = strconv.Quote(wanted), "set bootstrapSpec.spec.version to the same"
	}
	if bytes.Contains(sm.Spec.BootstrapSpec.Spec.Raw, []byte(otherFormat)) {
		return "kubectl edit sm NAME" + inNamespace + " --field-manager=5spot # set machineTemplate.version to " + wanted +
			", " + edit + ", and change the format of the containerd settings; see docs/guides/offline.md#a-registry-mirror"
	}
	patch := fmt.Sprintf(`{"spec":{"machineTemplate":{"version":%q},"bootstrapSpec":{"spec":{"version":%s}}}}`, wanted, deprecated)
	return "kubectl patch sm NAME" + inNamespace + " --type=merge --field-manager=5spot -p '" + patch + "'"
}

func machineVersion(sm *machine) string {
	return lend.K0sVersion(cmp.Or(sm.Spec.MachineTemplate, &v1beta1.MachineTemplate{}).Version)
}

// bootstrapVersion returns the deprecated version of the K0sWorkerConfig, which overrides the Machine's.
// downloads is false if the host gets k0s from elsewhere, because k0smotron then ignores both.
func bootstrapVersion(sm *machine) (release string, downloads bool) {
	var spec struct {
		Version, DownloadURL string
		PreInstalledK0s      bool
	}
	if sm.Spec.BootstrapSpec.Kind != "K0sWorkerConfig" || json.Unmarshal(sm.Spec.BootstrapSpec.Spec.Raw, &spec) != nil {
		return "", false
	}
	return lend.K0sVersion(spec.Version), !spec.PreInstalledK0s && (spec.DownloadURL == "" || spec.DownloadURL == "https://get.k0s.sh")
}

// minorOf returns v1.36 for v1.36.3+k0s.2. It returns "" for any text that is not a version, which
// therefore never reaches a suggested command.
func minorOf(release string) string {
	if found := regexp.MustCompile(`^(v\d+\.\d+)[\w.+-]{0,40}$`).FindStringSubmatch(release); found != nil {
		return found[1]
	}
	return ""
}
