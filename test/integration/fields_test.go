package integration

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// testThisVersion has what only a real API server shows about the fields that came with v1beta1.
func testThisVersion(t *testing.T) {
	// The definition of a later version, and a K0sWorkerConfig that drops unknown fields as k0smotron's does.
	sh(t, `kubectl apply --server-side --force-conflicts -f install-management.yaml
		for v in 0 1; do
			at=/spec/versions/$v/schema/openAPIV3Schema/properties
			kubectl patch crd scheduledmachines.5spot.finos.org --type=json -p "[{op: add, path: $at/spec/properties/later, value: {type: string}},
				{op: add, path: $at/status/properties/later, value: {type: string}}]"
			kubectl patch crd k0sworkerconfigs.bootstrap.cluster.x-k8s.io --type=json -p "[{op: add, path: $at/spec/properties/strict, value: {type: object}}]"
		done`)
	sm := createObject(t, scheduledMachine(t, "v1beta1", "priced", "later: in-spec, schedule: {apiVersion: "+providers+", kind: Price, name: power}"))
	require.NoError(t, shared.Admin.Status().Patch(t.Context(), sm, mergePatch("status: {later: in-status}")))
	neighbour := createObject(t, scheduledMachine(t, "v1alpha1", "neighbour", "schedule: {timezone: UTC, "+always+"}"))
	stored := createObject(t, scheduledMachine(t, "v1alpha1", "stored", "schedule: {enabled: false, timezone: UTC, "+always+"}"))
	patch(t, stored, "spec: {bootstrapSpec: {spec: {strict: {release: v1}}}}")
	require.NoError(t, shared.Admin.Status().Patch(t.Context(), stored, mergePatch("status: {observedGeneration: 2}"))) // as 1.1.0 has left it
	startController(t, kubeconfigOf(t, shared.Management, testenv.ControllerUser))

	t.Log("an unknown field in a stored template is a warning, until that template is edited")
	await(t, stored, "reason:UnknownFields", "unknown field spec.strict.release")
	patch(t, stored, "metadata: {annotations: null}") // as kubectl replace does
	await(t, stored, v1beta1.ToleratedTemplatesAnnotation+":")
	patch(t, stored, "spec: {schedule: {enabled: true}, infrastructureSpec: {spec: {port: 22}}}")
	await(t, stored, "phase:Active", "reason:UnknownFields")
	patch(t, stored, "spec: {bootstrapSpec: {spec: {version: v1.34.2+k0s.0}}}")
	await(t, stored, "phase:Active", "reason:InvalidSpec")

	t.Log("a provider of a kind that is installed later")
	await(t, sm, "reason:ProviderCRDNotInstalled", "phase:Inactive", "inSchedule:false")
	sh(t, `sed 's/TimeBasedSpotSchedule/Price/; s/timebasedspotschedules/prices/; s/tbss//' "$ROOT/deploy/schedules/timebasedspotschedules.yaml" | kubectl create -f -`)
	createObject(t, object(t, providers, "Price", "other", "spec: {}"))
	patch(t, sm, "spec: {infrastructureSpec: {metadata: {labels: {team: a}, annotations: {floor: third}}}}")
	await(t, sm, "reason:ProviderNotFound")
	price := createObject(t, object(t, providers, "Price", "power", "spec: {}"))
	await(t, sm, "reason:StatusActiveMissing")

	t.Log("wrong fields in templates, with the schedule closed and open")
	patch(t, sm, "spec: {infrastructureSpec: {spec: {port: '22'}}}")
	await(t, sm, "phase:Error", "spec.port in body must be of type integer")
	patch(t, sm, "spec: {infrastructureSpec: {spec: {port: 22}}, bootstrapSpec: {spec: {strict: {release: v1}}}}")
	await(t, sm, "phase:Error", "spec.bootstrapSpec: unknown field spec.strict.release; correct or remove it")
	require.NoError(t, shared.Admin.Status().Patch(t.Context(), price, mergePatch("status: {active: true}")))
	await(t, sm, "phase:Error", "inSchedule:true", "reason:InvalidSpec")
	patch(t, sm, "spec: {bootstrapSpec: {spec: {strict: null}}}")
	await(t, sm, "phase:Active", "reason:Installing", "later:in-spec", "later:in-status")
	await(t, object(t, "infrastructure.cluster.x-k8s.io/v1beta1", "RemoteMachine", "priced", ""), "team:a", "floor:third")

	t.Log("another kubeconfig has no fallback, and no effect on other machines")
	await(t, neighbour, "reason:Installing")
	const agents = "kubectl --kubeconfig child.kubeconfig -n 5spot-system get configmap reclaim-agent-priced reclaim-agent-neighbour -o jsonpath="
	before := sh(t, agents+"{..metadata.uid}")
	patch(t, sm, "spec: {kubeconfigSecretRef: {name: limited}}")
	await(t, sm, "limited has no data under the key value", "reason:NotConnected")
	patch(t, neighbour, "spec: {killIfCommands: [steam]}")
	eventually(t, func(c *assert.CollectT) { require.Contains(c, sh(c, agents+"{..data}"), "steam") })
	patch(t, sm, "spec: {kubeconfigSecretRef: {key: config}, killIfCommands: [blender]}")
	eventually(t, func(c *assert.CollectT) { require.Contains(c, sh(c, agents+"{..data}"), "blender") })
	require.Equal(t, before, sh(t, agents+"{..metadata.uid}"))

	t.Log("a reclaim through that kubeconfig, after the provider's kind is removed")
	sh(t, "kubectl delete crd prices.spotschedules.5spot.finos.org")
	await(t, sm, "Using the last known state: active", "phase:Active")
	patch(t, sm, "spec: {afterReclaim: DisableSchedule}")
	require.NoError(t, annotate(t, shared, "priced", "priced", request[0]))
	await(t, sm, "phase:Disabled", "spec.enabled is false", "reason:ProviderCRDNotInstalled", "podsDeleted:3", "machineGoneAt", "later:in-status")

	t.Log("kubectl with both versions")
	require.Equal(t, "7 1m 9h\n7 1m 9h", sh(t, `
		apply() { printf 'apiVersion: 5spot.finos.org/%s\nkind: ScheduledMachine\nmetadata: {name: neighbour}\nspec: {%s}' "$1" "$2" | kubectl apply -f - "${@:3}" >&2; }
		apply v1alpha1 'nodeDrainTimeout: 2m'
		apply v1beta1 'nodeDrainTimeout: 1m'
		apply v1alpha1 'priority: 7' --server-side --field-manager=alpha --force-conflicts
		apply v1beta1 'returnAfter: 9h' --server-side --field-manager=beta
		[[ $(apply v1beta1 'priority: 8' --server-side --field-manager=beta 2>&1) == *'conflict with "alpha"'* ]]
		for v in v1alpha1 v1beta1; do
			kubectl get scheduledmachines.$v.5spot.finos.org neighbour -o jsonpath='{.spec.priority} {.spec.nodeDrainTimeout} {.spec.returnAfter}{"\n"}'
		done`))
}
