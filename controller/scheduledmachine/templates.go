package scheduledmachine

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// checkTemplates reports an unknown or invalid field when the spec changes while the schedule is closed.
// Otherwise a typing error would only show at night. Other errors are left to the creation.
func (r *Reconciler) checkTemplates(ctx context.Context, s *scope) (wait, error) {
	checked := s.sm.Status.ObservedGeneration == s.sm.Generation && s.condition(v1alpha1.ConditionStalled).reason == ""
	if checked || s.machine != nil || s.sm.Status.InSchedule || !s.sm.Spec.IsEnabled() || s.sm.Spec.KillSwitch || s.deleted() {
		return wait{}, nil
	}
	for _, build := range []func(*v1alpha1.ScheduledMachine) (*unstructured.Unstructured, error){capi.Bootstrap, capi.Infrastructure} {
		object, err := build(s.sm)
		if err != nil {
			continue
		}
		if err := r.Client.Create(ctx, object.DeepCopy(), client.DryRunAll, client.FieldValidation(metav1.FieldValidationStrict)); err != nil {
			if fault := refusalOf(s.sm, object, err); fault.Reason == v1alpha1.ReasonInvalidSpec || apierrors.IsInvalid(err) {
				return wait{}, fault
			}
		}
	}
	return wait{}, nil
}

// refusalOf returns the Fault for an object that the API server did not create. An unknown field is
// reported with the template that has it.
func refusalOf(sm *v1alpha1.ScheduledMachine, object *unstructured.Unstructured, err error) *Fault {
	template := map[string]string{sm.Spec.BootstrapSpec.Kind: "spec.bootstrapSpec", sm.Spec.InfrastructureSpec.Kind: "spec.infrastructureSpec"}[object.GetKind()]
	_, fields, unknown := strings.Cut(err.Error(), "strict decoding error: ")
	if !unknown || template == "" {
		return &Fault{Reason: v1alpha1.ReasonRefused, Message: err.Error()}
	}
	return &Fault{Reason: v1alpha1.ReasonInvalidSpec, Message: fmt.Sprintf("%s: %s; correct or remove it. To list the fields: kubectl explain %s.spec --api-version=%s",
		template, fields, object.GetKind(), object.GetAPIVersion())}
}
