package check

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/pager"
)

const (
	objectsPerPage = 250
	// listLimit ends a list. Kubernetes supports 150,000 pods.
	listLimit = 200_000
)

var errTooMany = errors.New("the list has too many objects")

// tenant is a namespace of a child cluster, with its refused objects.
type tenant struct {
	access
	// needsHost is true if a level would reject one of its workloads.
	needsHost bool
	refused   map[refusal][]string
}

// tenants are the namespaces of a child cluster by name.
type tenants map[string]*tenant

// refused names the Services and workloads that install-pod-security.yaml would refuse if they were
// created again, whether or not the cluster has its policies.
func (c cluster) refused(ctx context.Context) (found []Finding) {
	all, core, apps, batch := tenants{}, c.api.CoreV1(), c.api.AppsV1(), c.api.BatchV1()
	var forbidden []string
	for _, kind := range []struct {
		name string
		page pager.ListPageFunc
	}{
		{"Namespace", pages(core.Namespaces().List)}, {"Service", pages(core.Services("").List)},
		{"Deployment", pages(apps.Deployments("").List)}, {"StatefulSet", pages(apps.StatefulSets("").List)},
		{"DaemonSet", pages(apps.DaemonSets("").List)}, {"ReplicaSet", pages(apps.ReplicaSets("").List)},
		{"CronJob", pages(batch.CronJobs("").List)}, {"Job", pages(batch.Jobs("").List)}, {"Pod", pages(core.Pods("").List)},
	} {
		if err := all.read(ctx, kind.name, kind.page); apierrors.IsForbidden(err) {
			forbidden = append(forbidden, kind.name+"s")
		} else if err != nil {
			found = append(found, c.unchecked(kind.name+"s", err)...)
		}
	}
	if forbidden != nil {
		found = append(found, warning("not checked: the kubeconfig of "+c.title()+" has no permission to list "+strings.Join(forbidden, ", "),
			"grant the permissions for check in SECURITY.md#another-kubeconfig")...)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		found = append(found, c.refusedIn(word(name), all[name])...)
	}
	return found
}

func pages[L runtime.Object](list func(context.Context, metav1.ListOptions) (L, error)) pager.ListPageFunc {
	return func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
		return list(ctx, options)
	}
}

// read adds all objects of a kind, page by page.
func (all tenants) read(ctx context.Context, kind string, page pager.ListPageFunc) error {
	count := 0
	return (&pager.ListPager{PageFn: page}).EachListItem(ctx, metav1.ListOptions{Limit: objectsPerPage}, func(item runtime.Object) error {
		if count++; count > listLimit {
			return errTooMany
		}
		if object, ok := item.(metav1.Object); ok {
			all.add(kind, object)
		}
		return nil
	})
}

func (all tenants) add(kind string, object metav1.Object) {
	if namespace, ok := object.(*corev1.Namespace); ok {
		all[namespace.Name] = &tenant{access: accessOf(namespace), refused: map[refusal][]string{}}
		return
	}
	t := all[object.GetNamespace()]
	if t == nil {
		return // the namespaces could not be read, or this one is newer than their list
	}
	var refusals []refusal
	if service, ok := object.(*corev1.Service); ok {
		refusals = t.ofService(&service.Spec)
	} else if spec := podSpecOf(object); spec != nil {
		refusals, t.needsHost = t.ofPod(spec), t.needsHost || needsHost(spec)
	}
	for _, r := range refusals {
		t.refused[r] = append(t.refused[r], strings.ToLower(kind)+"/"+word(object.GetName()))
	}
}

// podSpecOf returns nil if the object's controller is reported in its place.
func podSpecOf(object metav1.Object) *corev1.PodSpec {
	switch o := object.(type) {
	case *appsv1.Deployment:
		return &o.Spec.Template.Spec
	case *appsv1.StatefulSet:
		return &o.Spec.Template.Spec
	case *appsv1.DaemonSet:
		return &o.Spec.Template.Spec
	case *batchv1.CronJob:
		return &o.Spec.JobTemplate.Spec.Template.Spec
	case *batchv1.Job:
		return &o.Spec.Template.Spec
	case *appsv1.ReplicaSet:
		if !belongsToWorkload(o) {
			return &o.Spec.Template.Spec
		}
	case *corev1.Pod:
		if !belongsToWorkload(o) {
			return &o.Spec
		}
	}
	return nil
}

func belongsToWorkload(object metav1.Object) bool {
	owner := metav1.GetControllerOfNoCopy(object)
	return owner != nil && (owner.APIVersion == "apps/v1" || owner.APIVersion == "batch/v1")
}

// refusedIn returns one finding for each refusal in a namespace.
func (c cluster) refusedIn(namespace string, t *tenant) (found []Finding) {
	for _, r := range slices.Sorted(maps.Keys(t.refused)) {
		message := "install-pod-security.yaml refuses " + string(r) + " in namespace " + namespace + " of " + c.title()
		if r == refusesPods {
			message += ", which enforces neither baseline nor restricted"
		}
		if len(t.refused[r]) > 1 {
			message += "; -o wide lists them all"
		}
		found = append(found, about(warning(message, c.allow(namespace, t, r)), t.refused[r]...)...)
	}
	return found
}

// allow returns the step that ends a refusal. It advises the label without a level, which lets pods
// become root, only for a namespace that has no level yet and whose pods need the host.
func (c cluster) allow(namespace string, t *tenant, r refusal) string {
	label := func(labels string) string {
		return c.command("kubectl label --overwrite namespace " + namespace + " " + labels)
	}
	exempt := label(hostAccess)
	switch {
	case r == refusesExternalIPs:
		return "remove spec.externalIPs, which redirects the connections of workstations' owners"
	case !t.hasLevel && t.needsHost:
		return "pods of this namespace need the host; if all its users may be root on workstations, " + exempt
	case !t.hasLevel:
		exempt = label(baseline + " " + hostAccess)
	}
	return map[refusal]string{
		refusesPods:       label(baseline),
		refusesHostPath:   "remove these volumes, which the level also forbids, or see SECURITY.md#pods-are-not-root-on-workstations",
		refusesVolumes:    "use PersistentVolumeClaims; or, to allow these volumes and node ports, " + exempt,
		refusesProbeHosts: "remove the field host, so that the kubelet connects to the pod",
		refusesImages:     "use another registry, or the pull policy Never; or, to allow these images, node ports and volumes such as nfs, " + exempt,
		refusesNodePorts:  "use the type ClusterIP; or, to allow node ports and volumes such as nfs, " + exempt,
	}[r]
}
