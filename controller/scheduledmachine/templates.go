package scheduledmachine

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// checkTemplates sets the condition TemplatesValid once for each generation, with a dry run. Otherwise a
// typing error would only show at night. It is a Fault while the machine waits for its schedule: a
// Machine that exists has to keep following that, and the creation reports its own errors.
func (r *Reconciler) checkTemplates(ctx context.Context, s *scope) (wait, error) {
	last := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionTemplatesValid)
	current, recorded := last != nil && last.ObservedGeneration == s.sm.Generation, s.sm.Annotations[v1beta1.ToleratedTemplatesAnnotation]
	// `kubectl replace` of an unchanged manifest drops the annotation, and keeps the generation.
	dropped := current && last.Reason == v1beta1.ReasonUnknownFields && recorded == ""
	if accepted := current && mayJoin(last.Reason) && !dropped; s.deleted() || accepted {
		return wait{}, nil
	}
	result, tolerated := r.tryTemplates(ctx, s.sm, dropped || s.predatesTemplateCheck())
	if result.reason == "" {
		return wait{}, nil // the next reconcile tries again
	}
	if tolerated != "" && tolerated != recorded {
		annotations := map[string]any{v1beta1.ToleratedTemplatesAnnotation: tolerated}
		if err := r.annotate(ctx, s, "recording the tolerated templates", annotations, nil); retry(err) {
			return wait{}, err // not a Fault, which would keep the Machine after its schedule has closed
		}
	}
	s.set(v1beta1.ConditionTemplatesValid, result)
	if !mayJoin(result.reason) && s.awaitsSchedule() {
		return wait{}, &Fault{Reason: result.reason, Message: result.message}
	}
	return wait{}, nil
}

// templateFault returns a Fault if the dry run has refused a template of the current spec.
func (s *scope) templateFault() error {
	valid := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionTemplatesValid)
	if valid == nil || valid.ObservedGeneration != s.sm.Generation || mayJoin(valid.Reason) {
		return nil
	}
	return &Fault{Reason: valid.Reason, Message: valid.Message}
}

// awaitsSchedule reports whether only the closed schedule keeps the machine out.
func (s *scope) awaitsSchedule() bool {
	return s.machine == nil && !s.sm.Status.InSchedule && s.sm.Spec.IsEnabled() && !s.sm.Spec.KillSwitch
}

// mayJoin reports whether a Machine can be created with that reason of TemplatesValid.
func mayJoin(reason string) bool {
	return reason == v1beta1.ReasonAccepted || reason == v1beta1.ReasonUnknownFields
}

// predatesTemplateCheck reports whether a controller up to 1.2.0 has accepted this spec.
func (s *scope) predatesTemplateCheck() bool {
	unchecked := s.condition(v1beta1.ConditionTemplatesValid).reason == "" && s.before.Status.ObservedGeneration == s.before.Generation
	accepted := s.sm.Status.LastScheduledTime != nil || s.condition(v1beta1.ConditionStalled).reason == ""
	return unchecked && accepted
}

// tryTemplates returns the condition TemplatesValid, or the zero verdict if the API server has not
// validated a template. tolerated is the value for ToleratedTemplatesAnnotation.
func (r *Reconciler) tryTemplates(ctx context.Context, sm *v1beta1.ScheduledMachine, tolerate bool) (result verdict, tolerated string) {
	result = yes(v1beta1.ReasonAccepted, "")
	for _, build := range []func(*v1beta1.ScheduledMachine) (*unstructured.Unstructured, error){capi.Bootstrap, capi.Infrastructure} {
		object, err := build(sm)
		if err != nil {
			return no(v1beta1.ReasonInvalidSpec, err.Error()), tolerated
		}
		err = r.Client.Create(ctx, object.DeepCopy(), client.DryRunAll, client.FieldValidation(metav1.FieldValidationStrict))
		if client.IgnoreAlreadyExists(err) == nil {
			continue
		}
		tolerable := tolerate || isTolerated(sm, object)
		switch fault := refusalOf(sm, object, err); {
		case fault.Reason == v1beta1.ReasonInvalidSpec && tolerable:
			result = no(v1beta1.ReasonUnknownFields, "The machine joins without these fields until the template is edited. "+fault.Message)
			tolerated = strings.TrimSpace(tolerated + " " + object.GetAnnotations()[v1beta1.TemplateHashAnnotation])
		case fault.Reason == v1beta1.ReasonInvalidSpec, apierrors.IsInvalid(err), wrongType(err) != "":
			return no(fault.Reason, fault.Message), tolerated
		default:
			return verdict{}, ""
		}
	}
	return result, tolerated
}

func isTolerated(sm *v1beta1.ScheduledMachine, object *unstructured.Unstructured) bool {
	return slices.Contains(strings.Fields(sm.Annotations[v1beta1.ToleratedTemplatesAnnotation]), object.GetAnnotations()[v1beta1.TemplateHashAnnotation])
}

// validationOf returns how the API server treats unknown fields of an object.
func validationOf(sm *v1beta1.ScheduledMachine, object *unstructured.Unstructured) client.FieldValidation {
	if isTolerated(sm, object) {
		return metav1.FieldValidationIgnore
	}
	return metav1.FieldValidationStrict
}

// wrongType returns the part of a webhook's error that names a field with a value of the wrong type, or
// "". The status code does not show that: for k0smotron's v1beta1 it is 500, as for a webhook that is down.
func wrongType(err error) string {
	return regexp.MustCompile(`cannot unmarshal .* field \S*spec\..*`).FindString(err.Error())
}

// refusalOf returns the Fault for an object that the API server did not create. An unknown or mistyped
// field is reported with the template that has it.
func refusalOf(sm *v1beta1.ScheduledMachine, object *unstructured.Unstructured, err error) *Fault {
	template := map[string]string{sm.Spec.BootstrapSpec.Kind: "spec.bootstrapSpec", sm.Spec.InfrastructureSpec.Kind: "spec.infrastructureSpec"}[object.GetKind()]
	if field := wrongType(err); field != "" && template != "" {
		return &Fault{Reason: v1beta1.ReasonRefused, Message: template + ": " + field + "; write the value as that type, with quotes only around strings"}
	}
	_, fields, unknown := strings.Cut(err.Error(), "strict decoding error: ")
	if !unknown || template == "" {
		return &Fault{Reason: v1beta1.ReasonRefused, Message: err.Error()}
	}
	return &Fault{Reason: v1beta1.ReasonInvalidSpec, Message: fmt.Sprintf("%s: %s; correct or remove it. To list the fields: kubectl explain %s.spec --api-version=%s",
		template, fields, object.GetKind(), object.GetAPIVersion())}
}
