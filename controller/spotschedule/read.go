// Package spotschedule resolves spec.schedule if it refers to a schedule provider: an object of the
// group spotschedules.5spot.finos.org in the same namespace. Providers are only read.
//
// The answer of a provider is its status.active. TimeBasedSpotSchedule and CapitalMarketsSchedule
// are evaluated from their specs instead, because their status stops changing when their own
// controllers are removed.
//
// While a provider has no answer, its last one counts until it would have ended, and the schedule does
// not open again. That end is stored in the status, so it survives a restart of the controller.
package spotschedule

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/schedule"
)

// Group is the API group of all schedule providers.
const Group = "spotschedules.5spot.finos.org"

const (
	// readTimeout limits how long a provider, for example its conversion webhook, can block a worker.
	readTimeout = 10 * time.Second
	// overdueDelay is how long after the change that a provider announced it is reported as overdue.
	overdueDelay = 5 * time.Minute
)

// Answer is what is known about the schedule of a ScheduledMachine.
type Answer struct {
	// Schedule includes except and openUntil. For a provider that only has a status, it assumes no
	// other change than the announced one.
	Schedule schedule.Schedule
	// Status is the new status.spotSchedule. It is nil if spec.schedule is not a reference.
	Status *v1beta1.SpotScheduleStatus
}

// +kubebuilder:rbac:groups=spotschedules.5spot.finos.org,resources=*,verbs=get;list;watch

// Resolve adds the provider's answer to own, the parsed spec.schedule. An error is a temporary one
// of the API server; the Answer is then the last one.
func Resolve(ctx context.Context, from client.Reader, sm *v1beta1.ScheduledMachine, own schedule.Schedule, now time.Time) (Answer, error) {
	ref := sm.Spec.Schedule
	if !ref.IsReference() {
		return Answer{Schedule: own}, nil
	}
	r := reading{own: own, now: now, name: ref.Kind + " " + ref.Name, last: ptr.Deref(sm.Status.SpotSchedule.DeepCopy(), v1beta1.SpotScheduleStatus{})}
	provider := &unstructured.Unstructured{}
	provider.SetGroupVersionKind(kindOf(ref))
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	switch err := from.Get(ctx, client.ObjectKey{Namespace: sm.Namespace, Name: ref.Name}, provider); {
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err) && apierrors.IsUnexpectedServerError(err): // the latter after its removal
		return r.unresolved(v1beta1.ReasonProviderCRDNotInstalled, "has a kind that this cluster does not serve in "+ref.APIVersion+"; "+
			"install its CustomResourceDefinition or correct spec.schedule"), nil
	case apierrors.IsNotFound(err):
		return r.unresolved(v1beta1.ReasonProviderNotFound, "does not exist in namespace "+sm.Namespace+"; create it or correct spec.schedule.name"), nil
	case apierrors.IsForbidden(err):
		return r.unresolved(v1beta1.ReasonProviderForbidden, "may not be read; grant the controller get, list and watch on the group "+Group), nil
	case err != nil:
		return r.afterError(sm.Status.SpotSchedule), fmt.Errorf("reading %s: %w", r.name, err)
	case ref.APIVersion == Group+"/v1alpha1" && slices.Contains([]string{"TimeBasedSpotSchedule", "CapitalMarketsSchedule"}, ref.Kind):
		return r.fromSpec(provider), nil
	}
	return r.fromStatus(provider), nil
}

func kindOf(ref v1beta1.Schedule) schema.GroupVersionKind {
	return schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind)
}

// reading is one evaluation of a provider for one ScheduledMachine.
type reading struct {
	own  schedule.Schedule
	last v1beta1.SpotScheduleStatus
	name string
	now  time.Time
}

func (r reading) fromSpec(provider *unstructured.Unstructured) Answer {
	var spec schedule.Sessions
	var whole schedule.Schedule
	data, err := json.Marshal(provider.Object["spec"])
	if err == nil {
		err = json.Unmarshal(data, &spec)
	}
	if err == nil {
		whole, err = r.own.WithSessions(spec)
	}
	if err != nil {
		return r.unresolved(v1beta1.ReasonProviderInvalid, "is invalid: "+reclaim.CleanReason(err.Error()))
	}
	active := whole.InSession(r.now)
	status := r.resolved(active, new(provider.GetGeneration()))
	if end, ends := whole.SessionEnd(r.now); active && ends {
		status.ActiveUntil = &metav1.Time{Time: end}
		if end.Equal(r.now) { // on a date of except; the present time would change the status again and again
			status.ActiveUntil = status.LastTransitionTime
		}
	}
	return Answer{Schedule: whole, Status: status}
}

func (r reading) fromStatus(provider *unstructured.Unstructured) Answer {
	status, _ := provider.Object["status"].(map[string]any)
	active, ok := status["active"].(bool)
	if !ok {
		return r.unresolved(v1beta1.ReasonStatusActiveMissing, "has no boolean status.active; check its controller")
	}
	conditions, _ := status["conditions"].([]any)
	for _, condition := range conditions {
		if c, _ := condition.(map[string]any); c["type"] == "Ready" && c["status"] != "True" {
			return r.unresolved(v1beta1.ReasonProviderNotReady, "is not Ready; check its controller")
		}
	}
	answer := Answer{Schedule: r.own.WithAnswer(active, time.Time{}), Status: r.resolved(active, nil)}
	if generation, ok := status["observedGeneration"].(int64); ok {
		answer.Status.ProviderGeneration = &generation
	}
	text, _ := status["nextTransitionTime"].(string)
	change, err := time.Parse(time.RFC3339, text)
	change = change.UTC().Truncate(time.Second)
	if err != nil || change.IsZero() || change.Year() < 1 || change.Year() > 9999 { // the status cannot hold these
		return answer
	}
	if active {
		answer.Status.ActiveUntil = &metav1.Time{Time: change}
	}
	switch {
	case change.After(r.now):
		answer.Schedule = r.own.WithAnswer(active, change)
	case r.now.Sub(change) >= overdueDelay:
		answer.Status.Message += ", although it announced a change for " + change.Format(time.RFC3339) + "; check its controller"
	}
	return answer
}

func (r reading) resolved(active bool, generation *int64) *v1beta1.SpotScheduleStatus {
	since := r.last.LastTransitionTime
	if !ptr.Equal(r.last.Active, &active) {
		since = &metav1.Time{Time: r.now.Truncate(time.Second)}
	}
	return &v1beta1.SpotScheduleStatus{
		Resolved: true, Active: &active, Reason: v1beta1.ReasonResolved, Message: r.name + " is " + describe(active),
		ProviderGeneration: generation, LastTransitionTime: since,
	}
}

func (r reading) unresolved(reason, cause string) Answer {
	status, consequence := r.last, "No earlier state is known, so the schedule is treated as not active"
	switch {
	case r.ended():
		consequence = "The last known state has expired, so the schedule is treated as not active"
	case status.ActiveUntil != nil:
		consequence = "Using the last known state: active until " + status.ActiveUntil.UTC().Format(time.RFC3339)
	case status.Active != nil:
		consequence = "Using the last known state: " + describe(*status.Active)
	}
	status.Resolved, status.Reason, status.Message = false, reason, r.name+" "+cause+". "+consequence
	return Answer{Schedule: r.lastSchedule(), Status: &status}
}

// afterError keeps the stored status until an error of the API server has an effect.
func (r reading) afterError(stored *v1beta1.SpotScheduleStatus) Answer {
	if r.last.Resolved && r.ended() {
		return r.unresolved(v1beta1.ReasonProviderUnreadable, "cannot be read; the controller's log has the error")
	}
	return Answer{Schedule: r.lastSchedule(), Status: stored}
}

// ended reports whether the last answer was active, and its end has come.
func (r reading) ended() bool {
	return r.last.ActiveUntil != nil && !r.now.Before(r.last.ActiveUntil.Time)
}

func (r reading) lastSchedule() schedule.Schedule {
	if r.last.ActiveUntil != nil {
		return r.own.WithAnswer(true, r.last.ActiveUntil.Time)
	}
	return r.own.WithAnswer(ptr.Deref(r.last.Active, false), time.Time{})
}

func describe(active bool) string {
	if active {
		return "active"
	}
	return "not active"
}
