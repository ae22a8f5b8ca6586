package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// causeLimit is the number of characters that a finding quotes from a condition.
const causeLimit = 1000

// rollout returns one finding about the pods of the controller's Deployment.
func (c *Checker) rollout(ctx context.Context, d *appsv1.Deployment) []Finding {
	if isRolledOut(d) && !lacksReplicas(d) {
		return ok(readiness(d))
	}
	return warning(c.withCauses(ctx, d, progress(d)))
}

// isRolledOut reports whether `kubectl rollout status` would report success.
func isRolledOut(d *appsv1.Deployment) bool {
	s := d.Status
	isUpdated := s.UpdatedReplicas >= max(*d.Spec.Replicas, s.Replicas)
	return d.Generation <= s.ObservedGeneration && !isStuck(d) && isUpdated && s.AvailableReplicas >= s.UpdatedReplicas
}

func isStuck(d *appsv1.Deployment) bool {
	return deploymentCondition(d, appsv1.DeploymentProgressing).Reason == "ProgressDeadlineExceeded"
}

// readiness names the version in the Deployment's label, which old pods may not have.
func readiness(d *appsv1.Deployment) string {
	return fmt.Sprintf("controller %s, %d of %d replicas ready", versionOf(d.Labels), d.Status.ReadyReplicas, *d.Spec.Replicas)
}

func lacksReplicas(d *appsv1.Deployment) bool {
	return d.Status.ReadyReplicas < max(1, *d.Spec.Replicas)
}

// progress describes a Deployment that is not rolled out, or lacks replicas. It names no version while
// old pods may run.
func progress(d *appsv1.Deployment) string {
	old := d.Status.Replicas - d.Status.UpdatedReplicas
	counts := fmt.Sprintf("(old replicas: %d, new: %d, ready: %d)", old, d.Status.UpdatedReplicas, d.Status.ReadyReplicas)
	switch {
	case d.Status.Replicas == 0:
		return readiness(d)
	case d.Generation > d.Status.ObservedGeneration:
		return "the rollout has not started"
	case old == 0 && lacksReplicas(d):
		return readiness(d)
	case isStuck(d):
		return "the rollout is stuck " + counts
	}
	return "the rollout has not finished " + counts
}

// withCauses appends the causes that Kubernetes knows to the state of a Deployment, and returns the
// command that shows more. There can be several, because old and new pods can fail differently.
func (c *Checker) withCauses(ctx context.Context, d *appsv1.Deployment, state string) (message, next string) {
	var causes []string
	if cause, command := c.podFault(ctx, d); cause != "" {
		causes, next = append(causes, cause), command
	}
	if refused := deploymentCondition(d, appsv1.DeploymentReplicaFailure); refused.Status == corev1.ConditionTrue {
		causes, next = append(causes, plainLine(refused.Message)), cmp.Or(next, "kubectl -n "+d.Namespace+" describe replicasets")
	}
	if progressing := deploymentCondition(d, appsv1.DeploymentProgressing); progressing.Reason == "ReplicaSetCreateError" {
		causes = append(causes, plainLine(progressing.Message))
	}
	if d.Spec.Paused {
		causes = append(causes, "the Deployment is paused")
	}
	if len(causes) > 0 {
		state += ": " + strings.Join(causes, "; ")
	}
	return state, cmp.Or(next, "kubectl -n "+d.Namespace+" describe deployments,pods")
}

// podFault is whyNoneIsReady for the pods of a Deployment. It prefers the newest pod, because an
// upgrade may be meant to replace old pods that fail.
func (c *Checker) podFault(ctx context.Context, d *appsv1.Deployment) (cause, next string) {
	pods, err := c.API.CoreV1().Pods(d.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(d.Spec.Selector)})
	if err != nil {
		return "", "" // the finding is still right without the cause
	}
	slices.SortStableFunc(pods.Items, func(a, b corev1.Pod) int { return b.CreationTimestamp.Compare(a.CreationTimestamp.Time) })
	return whyNoneIsReady(pods.Items, c.Now)
}

func deploymentCondition(d *appsv1.Deployment, kind appsv1.DeploymentConditionType) appsv1.DeploymentCondition {
	for _, condition := range d.Status.Conditions {
		if condition.Type == kind {
			return condition
		}
	}
	return appsv1.DeploymentCondition{}
}

// plainLine returns a text as one printable line. An admission webhook can answer with any text.
func plainLine(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return fmt.Sprintf("%.*s", causeLimit, strings.Join(words, " "))
}
