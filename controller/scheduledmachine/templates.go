package scheduledmachine

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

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
