package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

const (
	childTimeout = 20 * time.Second
	fleetTimeout = time.Minute
)

// child is a child cluster with one of its kubeconfigs.
type child struct {
	namespace, name string
	// reference is spec.kubeconfigSecretRef, or zero.
	reference v1beta1.SecretKeyReference
}

func (c *Checker) listOfCAPI(ctx context.Context, kind string) ([]unstructured.Unstructured, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(capi.Kind(kind + "List"))
	err := c.Client.List(ctx, list, client.InNamespace(c.Namespace))
	return list.Items, err
}

func childOf(sm *machine) child {
	return child{sm.Namespace, sm.Spec.ClusterName, *cmp.Or(sm.Spec.KubeconfigSecretRef, &v1beta1.SecretKeyReference{})}
}

// machinesAmong returns the machines that use this cluster with this kubeconfig.
func (of child) machinesAmong(all []machine) (machines []*machine) {
	for i := range all {
		if childOf(&all[i]) == of {
			machines = append(machines, &all[i])
		}
	}
	return machines
}

// nextWithoutSecret returns the next step if the kubeconfig is missing. Cluster API creates only the
// default Secret.
func (of child) nextWithoutSecret() string {
	if of.reference.Name != "" {
		return "create the Secret, or correct spec.kubeconfigSecretRef"
	}
	return "wait for the control plane: clusterctl describe cluster " + word(of.name) + " -n " + of.namespace
}

func (c *Checker) addChildren(ctx context.Context, report *Report) {
	found := c.children(ctx)
	for i := range found {
		found[i].Check = cmp.Or(found[i].Check, "children")
	}
	report.addEach(found, "children", "workloads", "namespaces", "ports", "node-ips", "dns", "system-pods", "firewall")
}

// children checks the clusters that machines are lent to or, before the first machine, all.
func (c *Checker) children(ctx context.Context) []Finding {
	clusters, err := c.listOfCAPI(ctx, "Cluster")
	if meta.IsNoMatchError(err) {
		return nil // reported with the providers
	} else if err != nil {
		return unreadable("Clusters", err)
	}
	var existing, used []child
	for _, cluster := range clusters {
		existing = append(existing, child{namespace: cluster.GetNamespace(), name: cluster.GetName()})
	}
	for _, sm := range c.machines {
		if of := childOf(&sm); !slices.Contains(used, of) {
			used = append(used, of)
		}
	}
	if len(used) == 0 {
		used = existing
	}
	if len(used) == 0 {
		return warning("no Cluster in "+c.place(), "use -n or -A, or create one: see docs/start/tutorial.md")
	}
	return each(used, func(of *child) []Finding {
		if !slices.Contains(existing, child{namespace: of.namespace, name: of.name}) {
			return about(failure("the Cluster does not exist", "create the Cluster, or recreate the machines with another spec.clusterName"), c.name(of.namespace, of.name))
		}
		return c.child(ctx, *of)
	})
}

// child checks the installation in a child cluster and, if that answers, what runs there. The later
// parts have their own timeouts, because they grow with the cluster.
func (c *Checker) child(ctx context.Context, of child) []Finding {
	machines := of.machinesAmong(c.machines)
	name, lent, answers := c.name(of.namespace, of.name), c.lentNodes(of), false
	found := about(c.onChild(ctx, of, childTimeout, func(ctx context.Context, api kubernetes.Interface) (found []Finding, err error) {
		found, err = inspectChild(ctx, api, machines, lent)
		answers = err == nil
		return found, err
	}), name)
	if !answers {
		return found
	}
	found = append(found, c.onChild(ctx, of, fleetTimeout, func(ctx context.Context, api kubernetes.Interface) ([]Finding, error) {
		child := cluster{api: api, child: name}
		return append(about(child.otherRules(ctx), name), under("workloads", child.refused(ctx))...), nil
	})...)
	return append(found, c.onChild(ctx, of, fleetTimeout, func(ctx context.Context, api kubernetes.Interface) ([]Finding, error) {
		child := cluster{api: api, child: name, lent: lent}
		return slices.Concat(under("namespaces", child.deletion(ctx)), under("ports", child.ports(ctx, machines)), c.running(ctx, child, machines)), nil
	})...)
}

type inspection func(context.Context, kubernetes.Interface) ([]Finding, error)

// onChild returns the findings of an inspection, or why the child cluster cannot be inspected.
func (c *Checker) onChild(ctx context.Context, of child, timeout time.Duration, inspect inspection) []Finding {
	name, key := cmp.Or(of.reference.Name, of.name+"-kubeconfig"), cmp.Or(of.reference.Key, childcluster.SecretKey)
	secret := &corev1.Secret{}
	switch err := c.Client.Get(ctx, client.ObjectKey{Namespace: of.namespace, Name: name}, secret); {
	case apierrors.IsNotFound(err):
		return forExample(failure("the Secret "+name+" does not exist", of.nextWithoutSecret()))
	case err != nil:
		return unreadable("kubeconfig Secrets", err)
	case of.reference.Name == "" && secret.Type != childcluster.SecretType:
		return failure("the Secret "+name+" does not have the type "+childcluster.SecretType,
			"keep the Secret, and name it in spec.kubeconfigSecretRef.name of each ScheduledMachine of this cluster")
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	found, err := inspect.with(ctx, secret.Data[key])
	switch err = childcluster.Explain(err); {
	case errors.Is(err, childcluster.ErrNotAnswering):
		return warning("not checked: the API server is unreachable from this computer", "run the check from a network that reaches it")
	case errors.Is(err, childcluster.ErrExpired):
		return failure(err.Error(), "renew the certificate, or correct the clocks of this computer and the control plane")
	case err != nil:
		return failure(err.Error(), "correct the Secret "+name)
	}
	return found
}

// with treats the kubeconfig as the controller does: a tenant could otherwise run programs and
// read files on the administrator's computer.
func (inspect inspection) with(ctx context.Context, kubeconfig []byte) ([]Finding, error) {
	config, httpClient, err := childcluster.Direct(ctx, kubeconfig)
	if err != nil {
		return nil, err
	}
	config.ContentType, config.WarningHandlerWithContext = runtime.ContentTypeProtobuf, rest.NoWarnings{}
	api, err := kubernetes.NewForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, err
	}
	return inspect(ctx, api)
}

func inspectChild(ctx context.Context, api kubernetes.Interface, machines []*machine, lent []string) ([]Finding, error) {
	found, err := kubernetesVersion(ctx, api)
	if err != nil {
		return nil, err
	}
	installer, err := api.AppsV1().DaemonSets(reclaim.Namespace).Get(ctx, "5spot-reclaim-agent", metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return slices.Concat(found, missingInstaller(machines), podSecurity(ctx, api, machines)), nil
	case apierrors.IsForbidden(err):
		return append(warning("not checked: the kubeconfig has no permission to read DaemonSets",
			forChild+"kubectl -n 5spot-system get daemonsets"+childKubeconfig), podSecurity(ctx, api, machines)...), nil
	case err != nil:
		return nil, err
	}
	found[0].Message += fmt.Sprintf(", agent %.63s", versionOf(installer.Labels))
	return slices.Concat(found, policies(ctx, api, "child", installChild), podSecurity(ctx, api, machines),
		webhooks(ctx, api, installer.Spec.Template.Labels, lent)), nil
}
