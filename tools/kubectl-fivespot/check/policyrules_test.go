package check

import (
	"testing"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
)

func TestRulesOf_IncludesMatchConditions(t *testing.T) {
	with := func(conditions ...admissionv1.MatchCondition) admissionv1.ValidatingAdmissionPolicySpec {
		return rulesOf(admissionv1.ValidatingAdmissionPolicySpec{MatchConditions: conditions})
	}
	released := with(admissionv1.MatchCondition{Name: "nodes", Expression: "a &&\n  b"})
	require.Equal(t, released, with(admissionv1.MatchCondition{Name: "renamed", Expression: "a && b"}))
	require.NotEqual(t, released, with(admissionv1.MatchCondition{Name: "nodes", Expression: "false"}))
	require.NotEqual(t, released, with())
}
