package migration

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testThisVersion has what only a real API server shows about the fields that came with v1beta1.
func (e environment) testThisVersion(t *testing.T) {
	// The definition of a later version, and a K0sWorkerConfig that drops unknown fields as k0smotron's does.
	e.sh(t, `kubectl apply --server-side --force-conflicts -f install-management.yaml
		for v in 0 1; do
			at=/spec/versions/$v/schema/openAPIV3Schema/properties
			kubectl patch crd scheduledmachines.5spot.finos.org --type=json -p "[{op: add, path: $at/spec/properties/later, value: {type: string}},
				{op: add, path: $at/status/properties/later, value: {type: string}}]"
			kubectl patch crd k0sworkerconfigs.bootstrap.cluster.x-k8s.io --type=json -p "[{op: add, path: $at/spec/properties/strict, value: {type: object}}]"
		done`)
	sm := e.create(t, scheduledMachine(t, "v1beta1", "ws-1", "later: in-spec, schedule: {apiVersion: "+providers+", kind: Price, name: power}"))
	require.NoError(t, e.Admin.Status().Patch(t.Context(), sm, merge(t, "status: {later: in-status}")))
	neighbour := e.create(t, scheduledMachine(t, "v1alpha1", "ws-2", inline))
	e.startController(t)

	t.Log("a provider of a kind that is installed later")
	e.await(t, sm, "reason:ProviderCRDNotInstalled", "phase:Inactive", "inSchedule:false")
	e.sh(t, `sed 's/TimeBasedSpotSchedule/Price/; s/timebasedspotschedules/prices/; s/tbss//' "$ROOT/deploy/schedules/timebasedspotschedules.yaml" | kubectl create -f -`)
	e.create(t, object(t, providers, "Price", "other", "spec: {}"))
	e.patch(t, sm, "spec: {infrastructureSpec: {metadata: {labels: {team: a}, annotations: {floor: third}}}}")
	e.await(t, sm, "reason:ProviderNotFound")
	price := e.create(t, object(t, providers, "Price", "power", "spec: {}"))
	e.await(t, sm, "reason:StatusActiveMissing")

	t.Log("wrong fields in templates, with the schedule closed and open")
	e.patch(t, sm, "spec: {infrastructureSpec: {spec: {port: '22'}}}")
	e.await(t, sm, "phase:Error", "spec.port in body must be of type integer")
	e.patch(t, sm, "spec: {infrastructureSpec: {spec: {port: 22}}, bootstrapSpec: {spec: {strict: {release: v1}}}}")
	e.await(t, sm, "phase:Error", "spec.bootstrapSpec: unknown field spec.strict.release; correct or remove it")
	require.NoError(t, e.Admin.Status().Patch(t.Context(), price, merge(t, "status: {active: true}")))
	e.await(t, sm, "phase:Error", "inSchedule:true", "reason:InvalidSpec")
	e.patch(t, sm, "spec: {bootstrapSpec: {spec: {strict: null}}}")
	e.await(t, sm, "phase:Active", "reason:Installing", "later:in-spec", "later:in-status")
	e.await(t, object(t, "infrastructure.cluster.x-k8s.io/v1beta1", "RemoteMachine", "ws-1", ""), "team:a", "floor:third")

	t.Log("another kubeconfig has no fallback, and no effect on other machines")
	e.await(t, neighbour, "reason:Installing")
	const agents = "kubectl --kubeconfig child.kubeconfig -n 5spot-system get configmap reclaim-agent-ws-1 reclaim-agent-ws-2 -o jsonpath="
	before := e.sh(t, agents+"{..metadata.uid}")
	e.patch(t, sm, "spec: {kubeconfigSecretRef: {name: limited}}")
	e.await(t, sm, "limited has no data under the key value", "reason:NotConnected")
	e.patch(t, neighbour, "spec: {killIfCommands: [steam]}")
	eventually(t, func(c *assert.CollectT) { require.Contains(c, e.sh(c, agents+"{..data}"), "steam") })
	e.patch(t, sm, "spec: {kubeconfigSecretRef: {key: config}, killIfCommands: [blender]}")
	eventually(t, func(c *assert.CollectT) { require.Contains(c, e.sh(c, agents+"{..data}"), "blender") })
	require.Equal(t, before, e.sh(t, agents+"{..metadata.uid}"))

	t.Log("a reclaim through that kubeconfig, after the provider's kind is removed")
	e.sh(t, "kubectl delete crd prices.spotschedules.5spot.finos.org")
	e.await(t, sm, "The last answer counts: active", "phase:Active")
	e.patch(t, sm, "spec: {afterReclaim: DisableSchedule}")
	e.sh(t, "kubectl --kubeconfig child.kubeconfig --as=system:node:ws-1 --as-group=system:nodes annotate node ws-1 5spot.finos.org/reclaim-requested=true")
	e.await(t, sm, "phase:Disabled", "spec.enabled is false", "reason:ProviderCRDNotInstalled", "podsDeleted:1", "eventRecordedAt", "later:in-status")

	t.Log("kubectl with both versions")
	require.Equal(t, "7 1m 9h\n7 1m 9h", e.sh(t, `
		apply() { printf 'apiVersion: 5spot.finos.org/%s\nkind: ScheduledMachine\nmetadata: {name: ws-2}\nspec: {%s}' "$1" "$2" | kubectl apply -f - "${@:3}" >&2; }
		apply v1alpha1 'nodeDrainTimeout: 2m'
		apply v1beta1 'nodeDrainTimeout: 1m'
		apply v1alpha1 'priority: 7' --server-side --field-manager=alpha --force-conflicts
		apply v1beta1 'returnAfter: 9h' --server-side --field-manager=beta
		[[ $(apply v1beta1 'priority: 8' --server-side --field-manager=beta 2>&1) == *'conflict with "alpha"'* ]]
		for v in v1alpha1 v1beta1; do
			kubectl get scheduledmachines.$v.5spot.finos.org ws-2 -o jsonpath='{.spec.priority} {.spec.nodeDrainTimeout} {.spec.returnAfter}{"\n"}'
		done`))
}
