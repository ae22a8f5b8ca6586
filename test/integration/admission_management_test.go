package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

const mayNotCreate = "owner may not create remotemachines.infrastructure.cluster.x-k8s.io in namespace team-a; spec.schedule.enabled"

// users of the management cluster. owner may only edit ScheduledMachines. platform may also create
// both kinds of the templates.
type users struct{ owner, platform, controller client.Client }

func TestAdmission_InManagementCluster(t *testing.T) {
	requireShared(t)
	t.Cleanup(func() { sh(t, "kubectl delete sm,validatingadmissionpolicybindings --all") })
	require.NotContains(t, kubectl(t, shared.Management, "apply --server-side -k deploy/admission/management"), "Warning")
	sh(t, `grant() { kubectl create role "$1" $2 $4; kubectl create rolebinding "$1" --role="$1" $3 $4; }
		kubectl create rolebinding edit --clusterrole=5spot-scheduledmachine-edit --user={owner,platform,partly,elsewhere,reader}
		grant both '--verb=create --resource=k0sworkerconfigs,remotemachines' '--user=platform --user=reader'
		grant both '--verb=create --resource=k0sworkerconfigs,remotemachines' --user=elsewhere --namespace=default
		grant one '--verb=create --resource=remotemachines' --user=partly
		grant status '--verb=patch --resource=scheduledmachines/status' --user=tenant
		kubectl create rolebinding own --role=own --user=reader`)
	m := users{as(t, shared.Management, "owner"), as(t, shared.Management, "platform"), as(t, shared.Management, testenv.ControllerUser)}
	eventually(t, func(c *assert.CollectT) { // until roles and policies have an effect
		create := func(user string) error {
			return as(t, shared.Management, user).Create(t.Context(), withCron("new"), client.DryRunAll)
		}
		require.NoError(c, create("platform"))
		require.ErrorContains(c, create("owner"), mayNotCreate)
		require.ErrorContains(c, create("partly"), "partly may not create k0sworkerconfigs.bootstrap.cluster.x-k8s.io in namespace team-a; spec.schedule.enabled")
		require.ErrorContains(c, create("elsewhere"), "elsewhere may not create")
	})
	t.Run("a change requires the rights for the templates", m.testChanges)
	t.Run("a reference requires the right to read", m.testReferences)
	t.Run("only the controller writes records", m.testRecords)
	t.Run("the hours of a new machine need a zone", m.testNewZones)
	t.Run("a stored machine keeps its zone", m.testStoredZones)
}

func withCron(name string) *v1beta1.ScheduledMachine {
	sm := testenv.ScheduledMachine(name, "127.0.8.1", "idea")
	sm.Spec.Schedule = v1beta1.Schedule{Cron: "* * * * *", Timezone: "UTC"}
	return sm
}

func (m users) testChanges(t *testing.T) {
	sm := withCron("lent")
	require.NoError(t, m.platform.Create(t.Context(), sm))
	patch := func(as client.Client, body string) error {
		return as.Patch(t.Context(), sm.DeepCopy(), mergePatch(body))
	}
	for name, body := range map[string]string{
		"schedule.enabled":  `{"spec":{"schedule":{"enabled":false}}}`,
		"schedule.except":   `{"spec":{"schedule":{"except":["2026-12-24"]}}}`,
		"enabled":           `{"spec":{"enabled":false}}`,
		"killSwitch":        `{"spec":{"killSwitch":true}}`,
		"all three at once": `{"spec":{"killSwitch":false,"schedule":{"enabled":null,"except":null}}}`,
		"annotations":       `{"metadata":{"annotations":{"5spot.finos.org/release":"r-1"},"labels":{"team":"a"}}}`,
		"metadata only":     `{"spec":{"priority":50,"clusterName":"team-a-child"}}`,
	} {
		t.Run("an owner may change "+name, func(t *testing.T) { require.NoError(t, patch(m.owner, body)) })
	}
	// These change the objects that the controller creates, or the time at which it creates them.
	for name, body := range map[string]string{
		"the infrastructure's commands":    `{"spec":{"infrastructureSpec":{"spec":{"cleanUpCommands":["id"],"sshKeyRef":{"name":"colleague"}}}}}`,
		"the bootstrap's files":            `{"spec":{"bootstrapSpec":{"spec":{"files":[{"path":"/etc/cron.d/x"}]}}}}`,
		"a field that was absent":          `{"spec":{"nodeTaints":[{"key":"x","effect":"NoSchedule"}]}}`,
		"a field by removing it":           `{"spec":{"killIfCommands":null}}`,
		"openUntil":                        `{"spec":{"schedule":{"openUntil":"2030-01-01T00:00:00Z"}}}`,
		"a number":                         `{"spec":{"priority":51}}`,
		"the schedule's hours":             `{"spec":{"schedule":{"cron":"* 1 * * *"}}}`,
		"the schedule's zone":              `{"spec":{"schedule":{"timezone":"Europe/Zurich"}}}`,
		"the record of a reclaim":          `{"metadata":{"annotations":{"5spot.finos.org/hold":"{}"}}}`,
		"the mark of clusterctl move":      `{"metadata":{"annotations":{"clusterctl.cluster.x-k8s.io/delete-for-move":""}}}`,
		"an allowed field and another one": `{"spec":{"killSwitch":true,"schedule":{"enabled":false},"gracefulShutdownTimeout":"1s"}}`,
	} {
		t.Run("an owner may not change "+name, func(t *testing.T) {
			requireDenied(t, patch(m.owner, body), mayNotCreate)
			require.NoError(t, patch(m.platform, body))
		})
	}
	t.Run("the role of an owner does not include the status", func(t *testing.T) {
		err := m.owner.Status().Patch(t.Context(), sm.DeepCopy(), mergePatch(`{"status":{"phase":"Active"}}`))
		require.ErrorContains(t, err, `cannot patch resource "scheduledmachines/status"`)
	})
	t.Run("the controller may change every field", func(t *testing.T) {
		require.NoError(t, patch(m.controller, `{"metadata":{"finalizers":["5spot.finos.org/scheduledmachine"]},"spec":{"schedule":{"enabled":false}}}`))
		require.NoError(t, patch(m.controller, `{"spec":{"priority":7}}`), "exempt")
		require.NoError(t, m.controller.Status().Patch(t.Context(), sm.DeepCopy(), mergePatch(`{"status":{"phase":"Disabled"}}`)))
		require.NoError(t, patch(m.owner, `{"metadata":{"finalizers":null}}`), "metadata alone")
	})
}

// kubectl uses v1alpha1 here, and the other tests v1beta1.
func (m users) testReferences(t *testing.T) {
	sm := withCron("referring")
	require.NoError(t, m.platform.Create(t.Context(), sm))
	patch := func(user, spec string) (string, error) {
		return shared.Management.RunKubectl(t.Context(), "-n", sm.Namespace, "--as="+user,
			"patch", "scheduledmachines.v1alpha1.5spot.finos.org", sm.Name, "--type=merge", "-p", "spec: {"+spec+"}")
	}
	for line, warns := range map[string]bool{"0 9 * * 1-5": true, "*/15 * * * *": true, "30-59 9 * * *": false} {
		out, err := patch("platform", "schedule: {cron: '"+line+"'}")
		require.NoError(t, err)
		require.Equal(t, warns, strings.Contains(out, "write * as the minute"), line)
	}

	const group = "spotschedules.5spot.finos.org"
	sm.Name, sm.ResourceVersion = "limited", ""
	sm.Spec.Schedule = v1beta1.Schedule{APIVersion: group + "/v1", Kind: "FreezePolicy", Name: "own"}
	sm.Spec.KubeconfigSecretRef = &v1beta1.SecretKeyReference{Name: "own"}
	requireDenied(t, m.platform.Create(t.Context(), sm), "platform may not get Secret own")
	reader := as(t, shared.Management, "reader")
	createObject(t, object(t, "rbac.authorization.k8s.io/v1", "Role", "own",
		"rules: [{apiGroups: ['', "+group+"], resources: [secrets, freezepolicies], resourceNames: [own], verbs: [get]}]"))
	eventually(t, func(c *assert.CollectT) { require.NoError(c, reader.Create(t.Context(), sm)) })
	for _, tt := range []struct{ user, spec, denied string }{
		{"reader", "kubeconfigSecretRef: {name: other}", "may not get Secret other"},
		{"reader", "schedule: {name: other}", "may not get freezepolicies." + group + "/other"},
		{"platform", "kubeconfigSecretRef: {key: admin}", "may not get Secret own"},
		{"owner", "kubeconfigSecretRef: null", "may not create"},
	} {
		_, err := patch(tt.user, tt.spec)
		require.ErrorContains(t, err, tt.denied)
	}
	_, err := patch("platform", "priority: 7")
	require.NoError(t, err, "the references are unchanged")
}

func (m users) testRecords(t *testing.T) {
	const (
		record       = `{"status":{"reclaim":{"id":"x","nodeName":"ws-1","requestedAt":"2026-01-01T00:00:00.000000Z","observedAt":"2026-01-01T00:00:00.000000Z"}}}`
		termination  = `{"status":{"termination":{"nodeName":"ws-1","machineUID":"m-1","observedAt":"2026-01-01T00:00:00.000000Z"}}}`
		recordUpdate = `{"status":{"reclaim":{"reason":"process-match: java"}}}`
	)
	tenant := as(t, shared.Management, "tenant")
	sm := withCron("recorded")
	require.NoError(t, shared.Admin.Create(t.Context(), sm))
	status := func(as client.Client, body string, o ...client.SubResourcePatchOption) error {
		return as.Status().Patch(t.Context(), sm.DeepCopy(), mergePatch(body), o...)
	}
	eventually(t, func(c *assert.CollectT) {
		require.ErrorContains(c, status(tenant, record, client.DryRunAll), "ValidatingAdmissionPolicy")
	})

	const refused = "status.reclaim and status.termination can only be written by the controller, not by tenant"
	requireDenied(t, status(tenant, record), refused)
	requireDenied(t, status(tenant, termination), refused)
	require.NoError(t, status(tenant, `{"status":{"message":"hello"}}`), "without a record")
	require.NoError(t, status(m.controller, record))
	require.NoError(t, status(tenant, `{"status":{"message":"hello again"}}`), "the record is not changed")
	require.NoError(t, status(m.controller, recordUpdate))
	require.NoError(t, status(m.controller, termination))
	requireDenied(t, status(tenant, `{"status":{"termination":{"nodeName":"ws-2"}}}`), refused)
	requireDenied(t, status(tenant, `{"status":{"termination":null}}`), refused)
	requireDenied(t, status(tenant, `{"status":{"reclaim":{"reason":"mine"}}}`), refused)
	requireDenied(t, status(tenant, `{"status":{"reclaim":null}}`), refused)
	requireDenied(t, status(tenant, `{"status":null}`), refused)
	require.NoError(t, status(shared.Admin, `{"status":{"reclaim":null}}`))
}
