package check

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	providerLabel = "cluster.x-k8s.io/provider"
	// k0smotron caches the scripts of each Machine. baseMiB is what it requests by default.
	baseMiB, machinesPerMiB = 64, 4
	// Each worker of k0smotron joins or cleans one host at a time.
	machinesPerWorker, enoughWorkers = 10, 50
	// Defaults of k0smotron's --concurrency and of the controller's --max-joins.
	defaultWorkers, defaultJoins = "5", "4"
)

// k0smotron compares the size of k0smotron's controllers with that of the fleet.
func (c *Checker) k0smotron(ctx context.Context) []Finding {
	list, err := c.API.AppsV1().Deployments("").List(ctx, metav1.ListOptions{LabelSelector: providerLabel})
	if err != nil {
		return unreadable("Deployments", err)
	}
	return each(list.Items, func(d *appsv1.Deployment) []Finding {
		if !strings.Contains(d.Labels[providerLabel], "k0smotron") {
			return nil
		}
		switch setting(d, "enable-controller") {
		case "", "all", "infrastructure":
			return append(c.memory(d), c.workers(d)...)
		case "bootstrap":
			return c.memory(d)
		}
		return nil
	})
}

func (c *Checker) memory(d *appsv1.Deployment) []Finding {
	wantMiB := int64(baseMiB + len(c.machines)/machinesPerMiB)
	for _, container := range d.Spec.Template.Spec.Containers {
		if limit := container.Resources.Limits.Memory(); container.Name == "manager" && !limit.IsZero() && limit.Value() < wantMiB<<20 {
			return warning(fmt.Sprintf("the memory limit of %s, %s, is too small for %d machines", d.Name, limit, len(c.machines)),
				fmt.Sprintf("kubectl -n %s set resources deployment %s -c manager --limits=memory=%dMi --field-manager=5spot", d.Namespace, d.Name, 2*wantMiB))
		}
	}
	return ok("large enough for the machines in " + c.place())
}

// workers warns if hosts would wait for their clean-up, behind each other or behind joins.
func (c *Checker) workers(d *appsv1.Deployment) []Finding {
	workers, err := strconv.Atoi(cmp.Or(setting(d, "concurrency"), defaultWorkers))
	want := min(len(c.machines)/machinesPerWorker, enoughWorkers)
	for i := range c.controllers {
		joins, _ := strconv.Atoi(cmp.Or(setting(&c.controllers[i], "max-joins"), defaultJoins))
		want = max(want, min(joins+1, len(c.machines)))
	}
	if err != nil || workers >= want {
		return nil
	}
	return warning(fmt.Sprintf("%s handles only %d hosts at a time, which delays the clean-up of other hosts", d.Name, workers),
		fmt.Sprintf("set --concurrency=%d: kubectl -n %s edit deployment %s --field-manager=5spot", max(want, enoughWorkers), d.Namespace, d.Name))
}
