package admission

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

const (
	editRole       = "5spot-scheduledmachine-edit"
	bootstrap      = "k0sworkerconfigs.bootstrap.cluster.x-k8s.io"
	infrastructure = "remotemachines.infrastructure.cluster.x-k8s.io"
)

// management is a management cluster with the roles and policies of deploy/, and users in the
// namespace default.
type management struct {
	cp    *controlplane.ControlPlane
	admin kubernetes.Interface
	// owner may only edit ScheduledMachines. platform may also create both kinds of the templates.
	owner, platform, controller client.Client
}

func startManagement(t *testing.T) *management {
	t.Helper()
	cp, admin := start(t, "management")
	_, err := admin.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "5spot-system"}}, metav1.CreateOptions{})
	require.NoError(t, err)
	apply(t, "controller/rbac")
	m := &management{cp: cp, admin: admin}
	m.owner, m.platform = m.user(t, "owner"), m.user(t, "platform")
	m.mayCreate(t, "platform", "default", "k0sworkerconfigs", "remotemachines")
	m.controller = as(t, withToken(t, cp, admin, "5spot-system", "5spot-controller"))
	require.Eventually(t, func() bool { return m.owner.Create(t.Context(), scheduledMachine(), client.DryRunAll) != nil }, waitTimeout, poll,
		"the policy has no effect")
	require.Eventually(t, func() bool { return m.platform.Create(t.Context(), scheduledMachine(), client.DryRunAll) == nil }, waitTimeout, poll)
	return m
}

// user returns a client with its own certificate. The user may edit ScheduledMachines in the
// namespace default.
func (m *management) user(t *testing.T, name string) client.Client {
	t.Helper()
	user, err := m.cp.User(name)
	require.NoError(t, err)
	m.bind(t, name, "default", editRole)
	return as(t, user.Config())
}

func (m *management) mayCreate(t *testing.T, user, namespace string, resources ...string) {
	t.Helper()
	name := "create-" + resources[0]
	_, err := m.admin.RbacV1().ClusterRoles().Create(t.Context(), &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name + "-" + user}, Rules: []rbacv1.PolicyRule{{
		APIGroups: []string{"bootstrap.cluster.x-k8s.io", "infrastructure.cluster.x-k8s.io"}, Resources: resources, Verbs: []string{"create"},
	}}}, metav1.CreateOptions{})
	require.NoError(t, err)
	m.bind(t, user, namespace, name+"-"+user)
}

func (m *management) bind(t *testing.T, user, namespace, role string) {
	t.Helper()
	_, err := m.admin.RbacV1().RoleBindings(namespace).Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: role + "-" + user},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: user}},
	}, metav1.CreateOptions{})
	require.NoError(t, err)
}

func as(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	c, err := client.New(config, client.Options{Scheme: scheme(t)})
	require.NoError(t, err)
	return c
}

func TestTemplateRights_RequireRightsOfUser(t *testing.T) {
	m := startManagement(t)
	t.Run("creating requires the rights for the templates", m.testCreate)
	t.Run("a reference requires the right to read", m.testReferences)
	sm := scheduledMachine()
	sm.Name = "lent"
	sm.Spec.KillIfCommands = []string{"idea"}
	require.NoError(t, m.platform.Create(t.Context(), sm))
	patch := func(as client.Client, body string) error {
		return as.Patch(t.Context(), sm.DeepCopy(), client.RawPatch("application/merge-patch+json", []byte(body)))
	}
	for name, body := range allowedPatches() {
		t.Run("an owner may change "+name, func(t *testing.T) { require.NoError(t, patch(m.owner, body)) })
	}
	for name, body := range deniedPatches() {
		t.Run("an owner may not change "+name, func(t *testing.T) {
			requireDenied(t, patch(m.owner, body), "owner may not create "+infrastructure+" in namespace default; spec.schedule.enabled")
			require.NoError(t, patch(m.platform, body))
		})
	}
	t.Run("the role of an owner does not include the status", func(t *testing.T) {
		err := m.owner.Status().Patch(t.Context(), sm.DeepCopy(), client.RawPatch("application/merge-patch+json", []byte(`{"status":{"phase":"Active"}}`)))
		require.ErrorContains(t, err, `cannot patch resource "scheduledmachines/status"`)
	})
	t.Run("the controller may change every field", func(t *testing.T) {
		require.NoError(t, patch(m.controller, `{"metadata":{"finalizers":["5spot.finos.org/scheduledmachine"]},"spec":{"schedule":{"enabled":false}}}`))
		require.NoError(t, patch(m.controller, `{"spec":{"priority":7}}`), "exempt")
		require.NoError(t, m.controller.Status().Patch(t.Context(), sm.DeepCopy(),
			client.RawPatch("application/merge-patch+json", []byte(`{"status":{"phase":"Disabled"}}`))))
		require.NoError(t, patch(m.owner, `{"metadata":{"finalizers":null}}`), "metadata alone")
	})
}

// allowedPatches returns the changes that the role of an owner allows.
func allowedPatches() map[string]string {
	return map[string]string{
		"schedule.enabled":  `{"spec":{"schedule":{"enabled":false}}}`,
		"schedule.except":   `{"spec":{"schedule":{"except":["2026-12-24"]}}}`,
		"enabled":           `{"spec":{"enabled":false}}`,
		"killSwitch":        `{"spec":{"killSwitch":true}}`,
		"all three at once": `{"spec":{"killSwitch":false,"schedule":{"enabled":null,"except":null}}}`,
		"annotations":       `{"metadata":{"annotations":{"5spot.finos.org/release":"r-1"},"labels":{"team":"a"}}}`,
		"metadata only":     `{"spec":{"priority":50,"clusterName":"team-a"}}`,
	}
}

// deniedPatches returns changes to the objects that the controller creates, or to the time at which
// it creates them.
func deniedPatches() map[string]string {
	return map[string]string{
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
	}
}

func (m *management) testCreate(t *testing.T) {
	create := func(as client.Client) error { return as.Create(t.Context(), scheduledMachine(), client.DryRunAll) }
	requireDenied(t, create(m.owner), "owner may not create "+infrastructure+" in namespace default; spec.schedule.enabled")

	partly := m.user(t, "partly")
	m.mayCreate(t, "partly", "default", "remotemachines")
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.ErrorContains(c, create(partly), "partly may not create "+bootstrap+" in namespace default; spec.schedule.enabled")
	}, waitTimeout, poll)

	elsewhere := m.user(t, "elsewhere")
	m.mayCreate(t, "elsewhere", "5spot-system", "k0sworkerconfigs", "remotemachines")
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.ErrorContains(c, create(elsewhere), "elsewhere may not create")
	}, waitTimeout, poll)
}

// kubectl uses v1beta1, the other tests v1alpha1.
func (m *management) testReferences(t *testing.T) {
	sm := scheduledMachine()
	sm.Name = "referring"
	require.NoError(t, m.platform.Create(t.Context(), sm))
	patch := func(user, spec string) (string, error) {
		return m.cp.RunKubectl(t.Context(), "--as="+user, "patch", "sm", sm.Name, "--type=merge", "-p", "spec: {"+spec+"}")
	}
	for line, warns := range map[string]bool{"0 9 * * 1-5": true, "*/15 * * * *": true, "30-59 9 * * *": false} {
		out, err := patch("platform", "schedule: {cron: '"+line+"'}")
		require.NoError(t, err)
		require.Equal(t, warns, strings.Contains(out, "write * as the minute"), line)
	}

	const group = "spotschedules.5spot.finos.org"
	sm.Name, sm.ResourceVersion = "limited", ""
	sm.Spec.Schedule = v1alpha1.Schedule{APIVersion: group + "/v1", Kind: "FreezePolicy", Name: "own"}
	sm.Spec.KubeconfigSecretRef = &v1alpha1.SecretKeyReference{Name: "own"}
	requireDenied(t, m.platform.Create(t.Context(), sm), "platform may not get Secret own")
	reader := m.user(t, "reader")
	m.mayCreate(t, "reader", "default", "k0sworkerconfigs", "remotemachines")
	grant(t, m.admin, rbacv1.Subject{Kind: "User", Name: "reader"}, rbacv1.PolicyRule{
		APIGroups: []string{"", group}, Resources: []string{"secrets", "freezepolicies"}, ResourceNames: []string{"own"}, Verbs: []string{"get"},
	})
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.NoError(c, reader.Create(t.Context(), sm)) }, waitTimeout, poll)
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
