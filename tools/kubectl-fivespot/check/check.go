// Package check examines a management cluster, its child clusters and its workstations, before and
// after the installation. It changes nothing.
package check

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const (
	installManagement = "kubectl apply --server-side -f install-management.yaml"
	installChild      = forChild + "kubectl apply --server-side -f install-child.yaml" + childKubeconfig
	// parallelChecks is the number of machines or clusters that are checked at a time.
	parallelChecks = 64
)

// Checker runs the checks once.
type Checker struct {
	// Client and API are clients of the management cluster.
	Client client.Client
	API    kubernetes.Interface
	// Namespace is empty for all namespaces.
	Namespace string
	// Probe reports whether an SSH server answers. If nil, no host is contacted.
	Probe func(ctx context.Context, address string) bool
	Now   time.Time

	machines    []v1beta1.ScheduledMachine
	controllers []appsv1.Deployment
	// capiMachines are the Machines of Cluster API, and capiMachinesErr is the error of listing them.
	capiMachines    []unstructured.Unstructured
	capiMachinesErr error
}

// Run runs all checks that apply to the state of the cluster.
func (c *Checker) Run(ctx context.Context) Report {
	var report Report
	found, err := kubernetesVersion(ctx, c.API)
	if err != nil {
		report.add("kubernetes", failure(err.Error(), "choose the management cluster with --context or --kubeconfig")...)
		return report
	}
	// Machines are listed first, or one that is lent during the check would seem to be an orphan.
	c.capiMachines, c.capiMachinesErr = c.listOfCAPI(ctx, "Machine")
	var list v1beta1.ScheduledMachineList
	err = c.Client.List(ctx, &list, client.InNamespace(c.Namespace))
	c.machines = list.Items
	report.add("kubernetes", found...)
	report.add("providers", c.providers()...)
	report.add("managers", c.managers(ctx)...)
	report.add("namespaces", cluster{api: c.API}.deletion(ctx)...)
	found, installed := c.crd(ctx, !meta.IsNoMatchError(err))
	report.add("crd", found...)
	if !installed {
		report.add("rights", c.rightsToInstall(ctx)...)
		c.addChildren(ctx, &report)
		if !c.servesScheduledMachines() {
			report.add("machines", c.orphans()...)
		}
		return report
	}
	report.add("controller", c.controller(ctx)...)
	report.add("policies", policies(ctx, c.API, "management", installManagement)...)
	report.add("rights", slices.Concat(c.rightsToLend(ctx), c.rightsOfControllers(ctx))...)
	c.addChildren(ctx, &report)
	c.checkMachines(ctx, &report, err)
	return report
}

// checkMachines adds the checks of the ScheduledMachines. listErr is the error of listing them.
func (c *Checker) checkMachines(ctx context.Context, report *Report, listErr error) {
	switch {
	case listErr != nil:
		report.add("machines", unreadable("ScheduledMachines", listErr)...)
	case len(c.machines) == 0:
		report.add("machines", append(c.orphans(), Finding{Level: OK, Message: "none in " + c.place(), Next: "kubectl fivespot lend --help"})...)
	default:
		report.add("k0smotron", c.k0smotron(ctx)...)
		c.fleet(ctx, report)
	}
}

func (c *Checker) place() string {
	if c.Namespace == "" {
		return "any namespace"
	}
	return "namespace " + c.Namespace
}

func (c *Checker) name(namespace, name string) string {
	if c.Namespace == "" {
		return namespace + "/" + name
	}
	return name
}

// kubernetesVersion returns an error if the API server does not answer.
func kubernetesVersion(ctx context.Context, api kubernetes.Interface) ([]Finding, error) {
	body, err := api.Discovery().RESTClient().Get().AbsPath("/version").SetHeader("Accept", "application/json").DoRaw(ctx)
	if err != nil {
		return nil, err
	}
	var info struct{ GitVersion string }
	if err := json.Unmarshal(body, &info); err != nil {
		return nil, fmt.Errorf("reading the version of Kubernetes: %w", err)
	}
	found, err := version.ParseGeneric(info.GitVersion)
	if err != nil {
		return nil, err
	}
	if found.LessThan(version.MajorMinor(1, 30)) {
		return warning("Kubernetes "+found.String()+" is not supported, because it has no admission policies",
			"upgrade to 1.30 or later; see docs/guides/versions.md#supported-versions"), nil
	}
	return ok("Kubernetes " + found.String()), nil
}

// each checks items in parallel, and returns the findings in their order.
func each[T any](items []T, check func(*T) []Finding) []Finding {
	found := make([][]Finding, len(items))
	var group errgroup.Group
	group.SetLimit(parallelChecks)
	for i := range items {
		group.Go(func() error {
			found[i] = check(&items[i])
			return nil
		})
	}
	_ = group.Wait() // errors are findings
	return slices.Concat(found...)
}
