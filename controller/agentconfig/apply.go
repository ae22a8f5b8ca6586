package agentconfig

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	apply "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// FieldManager is the field manager of all writes of this package.
const FieldManager = client.FieldOwner("5spot-projection")

// failure is a write that the child cluster rejected. Its text is constant for one cause.
type failure struct {
	action action
	err    error
}

func (f failure) Error() string {
	return fmt.Sprintf("%s: %s", strings.TrimSpace(string(f.action.verb)+" "+f.action.node), childcluster.Explain(f.err))
}

// apply writes the desired state of the machines. retry is true if an object had changed since it
// was read, or the time limit of the pass was reached. If the child cluster does not answer, the
// remaining writes are skipped. With a nil observed it does nothing.
func (o *observed) apply(ctx context.Context, to *childcluster.Connection, machines []desired) (retry bool, err error) {
	if o == nil {
		return false, nil
	}
	limit, cancel := context.WithTimeout(ctx, applyLimit)
	defer cancel()
	var errs []error
	for _, sequence := range append(planTaints(machines), o.plan(machines)...) {
		if limit.Err() != nil {
			return true, errors.Join(errs...)
		}
		a, err := o.applySequence(ctx, to, sequence)
		if childcluster.Moved(err) {
			retry = true
			continue
		}
		if err == nil {
			continue
		}
		if _, earlier := o.failed[a.node]; !earlier {
			o.failed[a.node] = failure{a, err}
		}
		errs = append(errs, fmt.Errorf("%s %s: %w", a.verb, a.node, err))
		if errors.Is(childcluster.Explain(err), childcluster.ErrNotAnswering) {
			break
		}
	}
	return retry, errors.Join(errs...)
}

// applySequence returns the action that failed.
func (o *observed) applySequence(ctx context.Context, to *childcluster.Connection, sequence []action) (action, error) {
	for _, a := range sequence {
		if err := to.Do(ctx, func(ctx context.Context) error { return a.run(ctx, to.Client, o.ownerID) }); err != nil {
			return a, err
		}
	}
	return action{}, nil
}

func (a action) run(ctx context.Context, c client.Client, ownerID string) error {
	node := apply.Node(a.node).WithUID(a.uid)
	switch a.verb {
	case ensureNamespace:
		return a.applyNamespace(ctx, c)
	case applyConfig:
		return a.applyConfigMap(ctx, c, ownerID)
	case addTaint, removeTaint:
		return a.patchTaint(ctx, c)
	case applyLabel:
		return c.Apply(ctx, a.withLabel(node, ownerID), FieldManager)
	case takeOver:
		return c.Apply(ctx, a.withLabel(node, ownerID), FieldManager, client.ForceOwnership)
	case releaseLabel:
		return c.Apply(ctx, node.WithAnnotations(map[string]string{reclaim.LabelProjectedBy: ownerID}), FieldManager)
	case clearState:
		patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:null}}}`, a.uid, reclaim.AnnotationAgentState)
		return c.Patch(ctx, &corev1.Node{Name: a.node}, client.RawPatch(types.MergePatchType, patch), FieldManager)
	case releaseNode:
		return c.Apply(ctx, node, FieldManager)
	case deleteConfig:
		configMap := &corev1.ConfigMap{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(a.node)}
		return client.IgnoreNotFound(c.Delete(ctx, configMap, client.Preconditions{UID: &a.uid}))
	}
	return fmt.Errorf("no such action: %s", a.verb)
}

func (a action) withLabel(node *apply.NodeApplyConfiguration, ownerID string) *apply.NodeApplyConfiguration {
	if a.suspended {
		node.WithAnnotations(map[string]string{reclaim.AnnotationSuspended: "true"})
	}
	return node.WithLabels(map[string]string{reclaim.LabelAgent: reclaim.LabelAgentEnabled}).
		WithAnnotations(map[string]string{reclaim.LabelProjectedBy: ownerID})
}

func (a action) applyNamespace(ctx context.Context, c client.Client) error {
	namespace := apply.Namespace(reclaim.Namespace).WithLabels(map[string]string{reclaim.PodSecurityLabel: reclaim.PodSecurityLevel})
	if a.uid != "" {
		namespace.WithUID(a.uid)
	}
	return c.Apply(ctx, namespace, FieldManager)
}

// applyConfigMap overwrites manual edits, since the name is reserved for this controller. A
// ConfigMap whose own content prevents the change is replaced. An admission policy answers with the
// same status code, but then the agent has to keep the configuration that it has.
func (a action) applyConfigMap(ctx context.Context, c client.Client, ownerID string) error {
	refusal := a.applyConfigMapOnto(ctx, c, ownerID)
	if !apierrors.IsInvalid(refusal) || childcluster.Moved(refusal) {
		return refusal
	}
	there := &corev1.ConfigMap{}
	err := c.Get(ctx, client.ObjectKey{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(a.node)}, there)
	if err != nil || canStore(there, a.text) {
		return refusal
	}
	return a.replaceConfigMap(ctx, c, ownerID, there)
}

// canStore reports whether the API server's validation allows text as the ConfigMap's configuration.
func canStore(configMap *corev1.ConfigMap, text string) bool {
	size := len(text) - len(configMap.Data[reclaim.ConfigKey])
	for _, value := range configMap.Data {
		size += len(value)
	}
	for _, value := range configMap.BinaryData {
		size += len(value)
	}
	_, binary := configMap.BinaryData[reclaim.ConfigKey]
	return !ptr.Deref(configMap.Immutable, false) && !binary && size <= corev1.MaxSecretSize
}

// replaceConfigMap deletes the old ConfigMap only if a dry run shows that the new one is admitted.
func (a action) replaceConfigMap(ctx context.Context, c client.Client, ownerID string, old *corev1.ConfigMap) error {
	trial := &corev1.ConfigMap{
		Namespace: old.Namespace, Name: old.Name, Labels: a.configLabels(ownerID),
		Data: map[string]string{reclaim.ConfigKey: a.text},
	}
	if err := c.Create(ctx, trial, client.DryRunAll); client.IgnoreAlreadyExists(err) != nil {
		return err
	}
	if err := c.Delete(ctx, old, client.Preconditions{UID: new(old.UID)}); err != nil {
		return err
	}
	a.uid = ""
	return a.applyConfigMapOnto(ctx, c, ownerID)
}

func (a action) configLabels(ownerID string) map[string]string {
	return map[string]string{reclaim.LabelProjectedBy: ownerID, v1beta1.ScheduledMachineLabel: a.machine}
}

func (a action) applyConfigMapOnto(ctx context.Context, c client.Client, ownerID string) error {
	configMap := apply.ConfigMap(reclaim.ConfigMapName(a.node), reclaim.Namespace).
		WithLabels(a.configLabels(ownerID)).
		WithData(map[string]string{reclaim.ConfigKey: a.text})
	if a.uid != "" {
		configMap.WithUID(a.uid)
	}
	return c.Apply(ctx, configMap, FieldManager, client.ForceOwnership)
}
