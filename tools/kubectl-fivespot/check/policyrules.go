package check

import (
	"cmp"
	"context"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// otherRules warns about the policies of a child cluster that differ from those of this release, for
// example because an upgrade has left out a file. Other checks report missing and forbidden policies.
// Those of the management cluster are not compared, because they name the controller's account.
func (c cluster) otherRules(ctx context.Context) (found []Finding) {
	for _, role := range []string{"child", "pod-security"} {
		changed, err := c.changedPolicies(ctx, "admission/"+role+"/*.yaml")
		switch {
		case apierrors.IsForbidden(err):
			return found
		case err != nil:
			return append(found, c.unchecked("admission policies", err)...)
		case len(changed) > 0:
			found = append(found, warning("admission policies have other rules than this plugin's release: "+policyNames(changed),
				c.restorePolicies(role, changed[0]))...)
		}
	}
	return found
}

func policyNames(objects []metav1.Object) string {
	var names []string
	for _, object := range objects {
		names = append(names, strings.TrimSuffix(object.GetName(), ".5spot.finos.org"))
	}
	return strings.Join(slices.Compact(names), ", ")
}

// restorePolicies returns the next step for a changed object, with the tool that has installed it. Without
// --force-conflicts, a server-side apply fails on the fields that another tool or an edit has written. It
// never removes a field that they have added.
func (c cluster) restorePolicies(role string, changed metav1.Object) string {
	const first = "remove any fields that were added by hand; then, "
	release, namespace := changed.GetAnnotations()["meta.helm.sh/release-name"], changed.GetAnnotations()["meta.helm.sh/release-namespace"]
	if release == "" {
		return first + "to overwrite all other edits to the objects of this file, " +
			c.command("kubectl apply --server-side --force-conflicts -f install-"+role+".yaml")
	}
	return first + "with --force-conflicts if Helm reports conflicts, " +
		c.command("helm upgrade "+word(release)+" 5spot-child-VERSION.tgz -n "+word(namespace)+" --reset-then-reuse-values")
}

// changedPolicies returns the policies and bindings in the files that have other rules in the cluster.
func (c cluster) changedPolicies(ctx context.Context, pattern string) (changed []metav1.Object, _ error) {
	policies, policiesErr := manifests[admissionv1.ValidatingAdmissionPolicy](pattern)
	bindings, bindingsErr := manifests[admissionv1.ValidatingAdmissionPolicyBinding](pattern)
	if err := cmp.Or(policiesErr, bindingsErr); err != nil {
		return nil, err
	}
	for i, document := range policies { // both lists have every document of the files
		var got metav1.Object
		var same bool
		var err error
		switch document.Kind {
		case "ValidatingAdmissionPolicy":
			got, same, err = c.comparePolicy(ctx, &policies[i])
		case "ValidatingAdmissionPolicyBinding":
			got, same, err = c.compareBinding(ctx, &bindings[i])
		default:
			continue
		}
		if client.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil && !same {
			changed = append(changed, got)
		}
	}
	return changed, nil
}

// comparePolicy returns the cluster's policy of that name, and whether it applies the same rules to the
// same requests.
func (c cluster) comparePolicy(ctx context.Context, want *admissionv1.ValidatingAdmissionPolicy) (metav1.Object, bool, error) {
	got, err := c.api.AdmissionregistrationV1().ValidatingAdmissionPolicies().Get(ctx, want.Name, metav1.GetOptions{})
	if err != nil {
		return nil, false, err
	}
	return got, equality.Semantic.DeepEqual(rulesOf(got.Spec), rulesOf(want.Spec)), nil
}

// compareBinding returns the cluster's binding of that name, and whether it applies the same policy to the
// same requests.
func (c cluster) compareBinding(ctx context.Context, want *admissionv1.ValidatingAdmissionPolicyBinding) (metav1.Object, bool, error) {
	got, err := c.api.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Get(ctx, want.Name, metav1.GetOptions{})
	if err != nil {
		return nil, false, err
	}
	sameRequests := equality.Semantic.DeepEqual(withDefaults(got.Spec.MatchResources), withDefaults(want.Spec.MatchResources))
	return got, sameRequests && got.Spec.PolicyName == want.Spec.PolicyName, nil
}

// rulesOf returns the fields that decide what a policy admits, with the defaults of the API server.
func rulesOf(spec admissionv1.ValidatingAdmissionPolicySpec) admissionv1.ValidatingAdmissionPolicySpec {
	rules := admissionv1.ValidatingAdmissionPolicySpec{
		FailurePolicy:    cmp.Or(spec.FailurePolicy, new(admissionv1.Fail)),
		MatchConstraints: withDefaults(spec.MatchConstraints),
	}
	for _, condition := range spec.MatchConditions {
		rules.MatchConditions = append(rules.MatchConditions, admissionv1.MatchCondition{Expression: oneLine(condition.Expression)})
	}
	for _, variable := range spec.Variables {
		rules.Variables = append(rules.Variables, admissionv1.Variable{Name: variable.Name, Expression: oneLine(variable.Expression)})
	}
	for _, validation := range spec.Validations {
		rules.Validations = append(rules.Validations, admissionv1.Validation{Expression: oneLine(validation.Expression)})
	}
	return rules
}

// oneLine returns an expression without its layout, because kustomize changes the line breaks of
// folded YAML.
func oneLine(expression string) string { return strings.Join(strings.Fields(expression), " ") }

// withDefaults returns a copy in which absent fields have the values that the API server gives them.
func withDefaults(match *admissionv1.MatchResources) *admissionv1.MatchResources {
	match = cmp.Or(match.DeepCopy(), &admissionv1.MatchResources{})
	match.MatchPolicy = cmp.Or(match.MatchPolicy, new(admissionv1.Equivalent))
	match.NamespaceSelector = cmp.Or(match.NamespaceSelector, &metav1.LabelSelector{})
	match.ObjectSelector = cmp.Or(match.ObjectSelector, &metav1.LabelSelector{})
	for _, rules := range [][]admissionv1.NamedRuleWithOperations{match.ResourceRules, match.ExcludeResourceRules} {
		for i := range rules {
			rules[i].Scope = cmp.Or(rules[i].Scope, new(admissionv1.AllScopes))
		}
	}
	return match
}
