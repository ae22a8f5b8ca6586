package check

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

func fromYAML[T any](t *testing.T, text string) (value T) {
	t.Helper()
	require.NoError(t, yaml.UnmarshalStrict([]byte("{"+text+"}"), &value))
	return value
}

func TestK0smotron_IsComparedWithTheFleet(t *testing.T) {
	deployment := func(container string) appsv1.Deployment {
		return fromYAML[appsv1.Deployment](t, "spec: {template: {spec: {containers: [{name: manager, "+container+"}]}}}")
	}
	const shipped = "resources: {limits: {memory: 128Mi}}"
	for _, tt := range []struct {
		machines                    int
		k0smotron, controller, want string
	}{
		{50, shipped, "", `^\[\{ ok [^{]*$`},
		{60, shipped, "", `ok .*only 5 hosts at a time.*--concurrency=50`},
		{500, shipped + ", args: [--concurrency, '50']", "", `128Mi, is too small for 500 machines.*memory=378Mi[^{]*$`},
		{5000, "args: [--concurrency=50]", "", `^\[\{ ok [^{]*$`},
		{20, shipped, "args: [--max-joins=5]", "only 5 hosts"},
		{5, shipped, "args: [--max-joins=5]", `^\[\{ ok [^{]*$`},
	} {
		c := &Checker{machines: make([]machine, tt.machines), controllers: []appsv1.Deployment{deployment(tt.controller)}}
		d := deployment(tt.k0smotron)
		require.Regexp(t, tt.want, fmt.Sprint(append(c.memory(&d), c.workers(&d)...)), "%+v", tt)
	}
}

func TestBlocks_OnlyWebhooksThatTheAgentNeeds(t *testing.T) {
	const (
		pods   = "rules: [{apiGroups: [''], resources: [pods], operations: [CREATE]}]"
		all    = "rules: [{apiGroups: ['*'], resources: ['*'], operations: ['*']}]"
		exempt = ", namespaceSelector: {matchExpressions: [{key: name, operator: NotIn, values: [5spot-system]}]}"
	)
	for hook, want := range map[string]bool{
		pods: true, pods + exempt: false, all + exempt: true, all + ", failurePolicy: Ignore": false,
		all + ", objectSelector: {matchLabels: {inject: 'true'}}":                  false,
		pods + ", objectSelector: {matchLabels: {app: agent}}":                     true,
		"rules: [{apiGroups: [''], resources: [pods], operations: [DELETE]}]":      false,
		"rules: [{apiGroups: [example.org], resources: ['*'], operations: ['*']}]": false,
	} {
		require.Equal(t, want, blocks(fromYAML[admissionv1.ValidatingWebhook](t, hook), labels.Set{"name": "5spot-system"}, labels.Set{"app": "agent"}), hook)
	}
}

func TestState_WarnsAboutAScheduleWithoutAnswer(t *testing.T) {
	sm := fromYAML[machine](t, "status: {conditions: [{type: Ready, status: 'True'}, {type: SpotScheduleResolved, status: 'False'}]}")
	require.Contains(t, fmt.Sprint(state(&sm)), "warning the shared schedule cannot be resolved")
}
