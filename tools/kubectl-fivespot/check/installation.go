package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/deploy"
)

const (
	controllerName     = "5spot-controller"
	controllerSelector = "app.kubernetes.io/name=" + controllerName
	// leaseAgeLimit allows for a difference between the user's clock and the controller's.
	leaseAgeLimit = time.Minute
)

func (c *Checker) providers() []Finding {
	const install = "clusterctl init --bootstrap k0sproject-k0smotron --control-plane k0sproject-k0smotron --infrastructure k0sproject-k0smotron"
	err := capi.CheckInstalled(c.Client.RESTMapper())
	if meta.IsNoMatchError(err) {
		return failure("Cluster API 1.11 or later is not installed, or this is not the management cluster", install)
	} else if err != nil {
		return unreadable("the kinds of Cluster API", err)
	}
	_, bootstrapErr := c.Client.RESTMapper().RESTMapping(schema.GroupKind{Group: "bootstrap." + capi.Group, Kind: "K0sWorkerConfig"})
	remote, err := c.Client.RESTMapper().RESTMapping(schema.GroupKind{Group: "infrastructure." + capi.Group, Kind: "RemoteMachine"})
	if bootstrapErr != nil || err != nil {
		return warning("k0smotron's K0sWorkerConfig or RemoteMachine is not served", "unless you use other providers: "+install)
	}
	return ok(fmt.Sprintf("Cluster API %s, k0smotron %s", capi.Version, remote.GroupVersionKind.Version))
}

// crd also reports whether this 5-Spot is installed, in any release.
func (c *Checker) crd(ctx context.Context, served bool) (_ []Finding, installed bool) {
	crd := &unstructured.Unstructured{}
	crd.SetGroupVersionKind(schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"})
	err := c.Client.Get(ctx, client.ObjectKey{Name: "scheduledmachines.5spot.finos.org"}, crd)
	switch {
	case err != nil && !served:
		return warning("5-Spot is not installed", installManagement), false
	case err != nil:
		return unreadable("CustomResourceDefinitions", err), true
	}
	var names []string
	versions, _, _ := unstructured.NestedSlice(crd.Object, "spec", "versions")
	for _, entry := range versions {
		version, _ := entry.(map[string]any)
		if _, found, _ := unstructured.NestedFieldNoCopy(version, "schema", "openAPIV3Schema", "properties", "spec", "properties", "afterReclaim"); !found {
			return warning("the CRD belongs to FINOS' Rust implementation of 5-Spot", "follow docs/guides/versions.md#migrate-from-the-rust-version before you install"), false
		}
		names = append(names, fmt.Sprint(version["name"]))
	}
	if crd.GetDeletionTimestamp() != nil {
		return warning("the CRD is being deleted, and so are all ScheduledMachines; to keep 5-Spot, apply the manifests again once it is gone",
			"kubectl get sm -A # the CRD waits for these machines"), true
	}
	if !slices.Contains(names, "v1beta1") {
		return warning("the CRD is older than this plugin, and drops newer fields", installManagement), true
	}
	return ok("ScheduledMachine " + strings.Join(names, ", ")), true
}

func (c *Checker) controller(ctx context.Context) []Finding {
	list, err := c.API.AppsV1().Deployments("").List(ctx, metav1.ListOptions{LabelSelector: controllerSelector})
	if err != nil {
		return unreadable("Deployments", err)
	}
	c.controllers = slices.DeleteFunc(list.Items, func(d appsv1.Deployment) bool {
		only := setting(&d, "namespace")
		return only != "" && c.Namespace != "" && only != c.Namespace
	})
	if len(c.controllers) == 0 {
		return failure("no controller is installed for "+c.place(), installManagement)
	}
	return each(c.controllers, func(d *appsv1.Deployment) []Finding { return c.deployment(ctx, d) })
}

func (c *Checker) deployment(ctx context.Context, d *appsv1.Deployment) []Finding {
	lease, err := c.API.CoordinationV1().Leases(d.Namespace).Get(ctx, controllerName, metav1.GetOptions{})
	leads := err == nil && lease.Spec.RenewTime != nil && c.Now.Sub(lease.Spec.RenewTime.Time) < leaseAgeLimit
	suspended, _ := strconv.ParseBool(setting(d, "suspend-eject"))
	logs := "kubectl -n " + d.Namespace + " logs deployment/" + d.Name
	rollout := c.rollout(ctx, d)
	switch {
	case d.Status.ReadyReplicas == 0 && !leads:
		return failure(rollout[0].Message, rollout[0].Next)
	case suspended:
		return append(warning("removals are suspended, so owners cannot reclaim their machines",
			"remove FIVESPOT_SUSPEND_EJECT and --suspend-eject: kubectl -n "+d.Namespace+" edit deployment "+d.Name+" --field-manager=5spot"), rollout...)
	case lacksReplicas(d) || leads:
		return rollout
	case client.IgnoreNotFound(err) != nil:
		return append(rollout, unreadable("Leases", err)...)
	case isRolledOut(d):
		return warning(readiness(d)+", but none renews the Lease", logs)
	}
	return append(rollout, warning("no replica renews the Lease", logs)...)
}

// setting returns the value of a flag of the controller, or of its environment variable.
func setting(d *appsv1.Deployment, flag string) string {
	for _, container := range d.Spec.Template.Spec.Containers {
		for i, arg := range container.Args {
			switch name, value, joined := strings.Cut(arg, "="); {
			case name != "--"+flag:
			case joined:
				return value
			case i+1 < len(container.Args) && !strings.HasPrefix(container.Args[i+1], "-"):
				return container.Args[i+1]
			default:
				return "true"
			}
		}
		for _, variable := range container.Env {
			if variable.Name == "FIVESPOT_NAMESPACE" {
				continue // the controller ignores it
			}
			if variable.Name == "FIVESPOT_"+strings.ToUpper(strings.ReplaceAll(flag, "-", "_")) {
				return variable.Value
			}
		}
	}
	return ""
}

// policies checks that a cluster enforces the admission policies of its role.
func policies(ctx context.Context, api kubernetes.Interface, role, install string) []Finding {
	switch missing, err := missingPolicies(ctx, api, role); {
	case err != nil:
		return unreadable("admission policies", err)
	case len(missing) > 0:
		return warning("admission policies not enforced: "+strings.Join(missing, ", "), install)
	}
	return ok("admission policies enforced")
}

// missingPolicies returns the denying policies of a role that a cluster does not enforce.
func missingPolicies(ctx context.Context, api kubernetes.Interface, role string) (missing []string, _ error) {
	wanted, err := manifests[admissionv1.ValidatingAdmissionPolicyBinding]("admission/" + role + "/*.yaml")
	if err != nil {
		return nil, err
	}
	for _, want := range wanted {
		if !slices.Contains(want.Spec.ValidationActions, admissionv1.Deny) {
			continue
		}
		binding, err := api.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Get(ctx, want.Name, metav1.GetOptions{})
		if err == nil {
			_, err = api.AdmissionregistrationV1().ValidatingAdmissionPolicies().Get(ctx, want.Spec.PolicyName, metav1.GetOptions{})
		}
		if client.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if apierrors.IsNotFound(err) || !slices.Contains(binding.Spec.ValidationActions, admissionv1.Deny) {
			missing = append(missing, strings.TrimSuffix(want.Name, ".5spot.finos.org"))
		}
	}
	return missing, nil
}

// manifests decodes every document of the embedded files that match a pattern.
func manifests[T any](pattern string) ([]T, error) {
	var found []T
	files, err := fs.Glob(deploy.Files, pattern)
	for _, file := range files {
		text, err := deploy.Files.ReadFile(file)
		for documents := yaml.NewYAMLToJSONDecoder(bytes.NewReader(text)); err == nil; {
			var object T
			if err = documents.Decode(&object); err == nil {
				found = append(found, object)
			}
		}
		if !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return found, err
}
