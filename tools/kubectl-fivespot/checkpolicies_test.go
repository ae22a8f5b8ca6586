package main

import "testing"

func policiesHaveOtherRules(t *testing.T, i *installation) {
	const (
		policy  = "validatingadmissionpolicy "
		binding = "validatingadmissionpolicybinding "
		restore = "apply --server-side --force-conflicts -k deploy/admission/"
	)
	for _, tt := range []struct{ kind, name, change, role string }{
		{policy, "pod-addresses", `"op":"remove","path":"/spec/validations/2"`, "pod-security"},
		{policy, "pod-addresses", `"op":"add","path":"/spec/validations/-","value":{"expression":"true"}`, "pod-security"},
		{policy, "pod-addresses", `"op":"remove","path":"/spec/matchConstraints/resourceRules/0/resources/1"`, "pod-security"},
		{policy, "service-addresses", `"op":"replace","path":"/spec/variables/0/expression","value":"true"`, "pod-security"},
		{binding, "pod-security-enforced", `"op":"remove","path":"/spec/matchResources/resourceRules/0/operations/1"`, "pod-security"},
		{policy, "service-addresses", `"op":"replace","path":"/spec/matchConditions/0/expression","value":"false"`, "pod-security"},
		{binding, "pod-addresses", `"op":"replace","path":"/spec/policyName","value":"service-addresses.5spot.finos.org"`, "pod-security"},
		{policy, "pod-security", `"op":"replace","path":"/spec/failurePolicy","value":"Ignore"`, "child"},
	} {
		kubectl(t, i.Child, "patch "+tt.kind+tt.name+".5spot.finos.org --type=json -p [{"+tt.change+"}]")
		i.finds(t, `warning children: admission policies have other rules .*: `+tt.name+` \[team-a-child\] => `+
			`.* on the child cluster: kubectl apply --server-side --force-conflicts -f install-`+tt.role+`.yaml`)
		kubectl(t, i.Child, restore+tt.role)
	}

	// Neither a message nor the labels of Helm are rules.
	kubectl(t, i.Child, "patch "+policy+`pod-addresses.5spot.finos.org --type=json -p [{"op":"replace","path":"/spec/validations/0/message","value":"no"}]`,
		"label validatingadmissionpolicies,validatingadmissionpolicybindings --all app.kubernetes.io/managed-by=Helm")
	i.finds(t)

	const annotate = "annotate " + policy + "pod-addresses.5spot.finos.org "
	kubectl(t, i.Child, annotate+"meta.helm.sh/release-name=desks meta.helm.sh/release-namespace=platform",
		"patch "+policy+`pod-addresses.5spot.finos.org --type=json -p [{"op":"remove","path":"/spec/validations/2"}]`)
	i.finds(t, `warning children: admission policies have other rules .* => .* on the child cluster: `+
		`helm upgrade desks 5spot-child-VERSION.tgz -n platform --reset-then-reuse-values`)
	kubectl(t, i.Child, annotate+"meta.helm.sh/release-name- meta.helm.sh/release-namespace-", restore+"pod-security")
}
