package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
)

// server is a real API server. In namespace team-a, the owner only has the role
// 5spot-scheduledmachine-edit.
type server struct {
	admin client.Client
	// owner is the path of the owner's kubeconfig.
	owner  string
	screen screen
	// stderr is that of the last command.
	stderr bytes.Buffer
}

// TestCommands_OnAPIServer uses real RBAC, discovery and kubeconfigs.
func TestCommands_OnAPIServer(t *testing.T) {
	s, cp := start(t)
	_, err := s.run(t, "status")
	require.EqualError(t, err, "this cluster does not serve ScheduledMachines; choose the management cluster with --context or --kubeconfig")

	firstHour(t, s, cp)
	for _, namespace := range []string{"team-a", "team-b"} {
		require.NoError(t, s.admin.Create(t.Context(), &corev1.Namespace{Name: namespace}))
		s.reclaimed(t, namespace)
	}
	require.NoError(t, s.admin.Create(t.Context(), &rbacv1.RoleBinding{
		Namespace: "team-a", Name: "owner",
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: editRole},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: "owner"}},
	}))
	require.Eventually(t, func() bool {
		_, err := s.run(t, "status", "-n=team-a")
		return err == nil
	}, time.Minute, 50*time.Millisecond, "the role has no effect")

	out, err := s.run(t, "check", "-n=team-a", "--probe-hosts=false")
	require.NoError(t, err, out)
	require.Contains(t, out, "not checked: no permission to read Secrets")
	require.Contains(t, out, "you may not lend machines")

	out, err = s.run(t, "return", "-n=team-a", "ws-1")
	require.NoError(t, err)
	require.Contains(t, out, "returned; joins as soon as no program of spec.killIfCommands runs")
	sm := s.stored(t, "team-a")
	require.Equal(t, "r-1", sm.Annotations[v1beta1.ReleaseAnnotation])
	require.True(t, sm.Spec.IsEnabled())
	require.True(t, slices.ContainsFunc(sm.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == "5spot" && strings.Contains(entry.FieldsV1.String(), v1beta1.ReleaseAnnotation)
	}), "Flux removes what a manager named kubectl-fivespot has written")

	for _, denied := range []struct {
		args   []string
		advice string
	}{
		{[]string{"return", "-n=team-b", "ws-1"}, "you need the ClusterRole " + editRole + " in that namespace"},
		{[]string{"return", "-n=team-b", "--all"}, "you need the ClusterRole " + editRole + " in that namespace"},
		{[]string{"return", "-A", "--all"}, "choose a namespace with -n instead of -A"},
	} {
		out, err = s.run(t, denied.args...)
		require.ErrorContains(t, err, `User "owner" cannot`)
		require.ErrorContains(t, err, denied.advice)
		require.Empty(t, out)
	}
	require.NotContains(t, s.stored(t, "team-b").Annotations, v1beta1.ReleaseAnnotation)
}

func start(t *testing.T) (*server, *controlplane.ControlPlane) {
	t.Helper()
	cp := controlplane.ForTest(t, controlplane.Options{CAPI: true, CRDs: []string{stubk0smotron.CRDDirectory()}})
	scheme := runtime.NewScheme()
	require.NoError(t, clientgoscheme.AddToScheme(scheme))
	require.NoError(t, v1beta1.AddToScheme(scheme))
	admin, err := client.New(cp.Config, client.Options{Scheme: scheme})
	require.NoError(t, err)
	content, err := cp.KubeconfigOf("owner")
	require.NoError(t, err)
	s := &server{admin: admin, owner: filepath.Join(t.TempDir(), "kubeconfig")}
	require.NoError(t, os.WriteFile(s.owner, content, 0o600))
	return s, cp
}

// run runs a command line with the owner's kubeconfig.
func (s *server) run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	command := (&plugin{out: &out, screen: s.screen, now: time.Now, connect: connect, childTimeout: 2 * time.Minute}).command()
	s.stderr.Reset()
	command.SetErr(&s.stderr)
	command.SetArgs(append([]string{"--kubeconfig=" + s.owner}, args...))
	err := command.ExecuteContext(t.Context())
	return out.String(), err
}

// reclaimed creates the sample as a reclaimed machine with afterReclaim: DisableSchedule.
func (s *server) reclaimed(t *testing.T, namespace string) {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(controlplane.Root(), "deploy", "samples", "scheduledmachine.yaml"))
	require.NoError(t, err)
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, yaml.Unmarshal(content, sm))
	disabled, now := false, metav1.NowMicro()
	sm.Namespace, sm.Name = namespace, "ws-1"
	sm.Spec.AfterReclaim, sm.Spec.ReturnAfter = v1beta1.DisableSchedule, ""
	sm.Spec.Schedule = v1beta1.Schedule{DaysOfWeek: []string{"mon-sun"}, HoursOfDay: []string{"0-23"}, Timezone: "UTC", Enabled: &disabled}
	require.NoError(t, s.admin.Create(t.Context(), sm))
	sm.Status.Reclaim = &v1beta1.ReclaimStatus{
		ID: "r-1", Reason: "process-match: java", RequestedAt: now, ScheduleDisabledAt: &now, ObservedAt: now,
	}
	require.NoError(t, s.admin.Status().Update(t.Context(), sm))
}

func (s *server) stored(t *testing.T, namespace string) *v1beta1.ScheduledMachine {
	t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, s.admin.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "ws-1"}, sm))
	return sm
}
