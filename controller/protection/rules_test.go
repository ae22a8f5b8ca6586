package protection

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/deploy"
)

// machine returns the smallest ScheduledMachine, with YAML members of its spec and an annotation.
func machine(t *testing.T, spec, declared string) *v1beta1.ScheduledMachine {
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, yaml.Unmarshal([]byte(`{bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfig, spec: {}},
  infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {address: a}}}`), &sm.Spec))
	require.NoError(t, yaml.Unmarshal([]byte("{"+spec+"}"), &sm.Spec))
	sm.Annotations = map[string]string{v1beta1.KubeRouterAnnotation: declared}
	return sm
}

func TestCheck_KeepsOutWhatCannotBeProtected(t *testing.T) {
	const (
		joins, waits = "", "waits"
		pool         = "infrastructureSpec: {spec: {pool: desks}}"
		server       = "hostPriority: Normal, "
		ownNamespace = `bootstrapSpec: {spec: {files: [{path: /etc/systemd/system/k0sworker.service.d/a.conf, content: NetworkNamespacePath=/run/netns/a}]}}`
	)
	forbidden := apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("text of a tenant"))
	failed := apierrors.NewInternalError(errors.New("text of a tenant"))
	complete, calico := Child{Router: k0smotron.RouterRunsNetwork}, Child{}
	open := Child{Router: k0smotron.RouterRunsNetwork, PolicyErr: ErrNotEnforced}
	openAPI := Child{Router: k0smotron.RouterRunsNetwork, AdminAPI: k0smotron.AdminAPIOpenByDefault}
	for name, tt := range map[string]struct {
		spec, declared string
		child          Child
		want           string
	}{
		"the defaults":                         {"", "", complete, joins},
		"no Pod Security":                      {"", "", open, v1beta1.ReasonNoPodSecurity},
		"no Pod Security with Mounts":          {"hostIsolation: Mounts", "", open, v1beta1.ReasonNoPodSecurity},
		"no Pod Security with a dedicated IP":  {"hostNetworking: Dedicated", "", open, v1beta1.ReasonNoPodSecurity},
		"no Pod Security with None":            {"hostIsolation: None", "", open, joins},
		"normal priority and a list":           {server + "killIfCommands: [idea]", "", open, v1beta1.ReasonNoPodSecurity},
		"a server":                             {server, "", Unread(forbidden), joins},
		"a server with Full":                   {server + "hostIsolation: Full", "none", Child{PolicyErr: ErrNotEnforced}, joins},
		"a server in a pool":                   {server + pool, "", calico, joins},
		"policies may not be read":             {"", "ipv4", Unread(forbidden), v1beta1.ReasonPoliciesForbidden},
		"policies cannot be read":              {"", "ipv4", Unread(failed), waits},
		"no answer":                            {"", "", Unread(context.DeadlineExceeded), waits},
		"another plugin":                       {"", "", calico, v1beta1.ReasonNoIsolation},
		"another plugin, and a failed read":    {"", "", Child{PolicyErr: failed}, v1beta1.ReasonNoIsolation},
		"no Pod Security, and a failed read":   {"", "", Child{PolicyErr: ErrNotEnforced, RouterErr: failed}, v1beta1.ReasonNoPodSecurity},
		"another plugin with Files":            {"hostIsolation: Files", "", calico, joins},
		"another plugin with a dedicated IP":   {"hostNetworking: Dedicated", "none", calico, joins},
		"another plugin in its own namespace":  {ownNamespace, "", calico, joins},
		"kube-router is declared":              {"", ` "Dual-Stack" `, calico, joins},
		"none is declared":                     {"", "none", calico, v1beta1.ReasonNoIsolation},
		"the declaration is mistyped":          {"", "ip4", calico, v1beta1.ReasonNoIsolation},
		"none is declared, but it is seen":     {"", "none", complete, joins},
		"it is declared, but only a firewall":  {"", "ipv4", Child{Router: k0smotron.RouterBesidePlugin}, v1beta1.ReasonNoIsolation},
		"DaemonSets may not be read":           {"", "", Child{RouterErr: forbidden}, v1beta1.ReasonNoIsolation},
		"they may not be read, but it is said": {"", "ipv4", Child{RouterErr: forbidden}, joins},
		"DaemonSets cannot be read":            {"", "", Child{RouterErr: failed}, waits},
		"they cannot be read, but it is said":  {"", "ipv4", Child{RouterErr: failed}, waits},
		"a pool":                               {pool, "", complete, v1beta1.ReasonNoIsolation},
		"a pool with Mounts":                   {"hostIsolation: Mounts, " + pool, "", complete, v1beta1.ReasonNoIsolation},
		"a pool with None":                     {"hostIsolation: None, " + pool, "", Unread(failed), joins},
		"a provisionJob":                       {"infrastructureSpec: {spec: {address: a, provisionJob: {}}}", "", complete, v1beta1.ReasonNoIsolation},
		"another provider":                     {"infrastructureSpec: {kind: DockerMachine}", "", complete, v1beta1.ReasonNoIsolation},

		"an open admin API":                      {"", "", openAPI, v1beta1.ReasonNoIsolation},
		"an open admin API with Files":           {"hostIsolation: Files", "", openAPI, v1beta1.ReasonNoIsolation},
		"an open admin API with Mounts":          {"hostIsolation: Mounts", "", openAPI, v1beta1.ReasonNoIsolation},
		"an open admin API and a declaration":    {"", "ipv4", openAPI, v1beta1.ReasonNoIsolation},
		"an open admin API with None":            {"hostIsolation: None", "", openAPI, joins},
		"an open admin API with a dedicated IP":  {"hostNetworking: Dedicated", "", openAPI, joins},
		"an open admin API in its own namespace": {ownNamespace, "", openAPI, joins},
		"an open admin API on a server":          {server + "hostIsolation: Full", "", openAPI, joins},
		"the version may not be read":            {"hostIsolation: Files", "", Child{RouterErr: forbidden}, joins},
		"the version cannot be read":             {"hostIsolation: Files", "", Child{RouterErr: failed}, waits},
		"only the version may be read":           {"hostIsolation: Files", "", Child{AdminAPI: openAPI.AdminAPI, RouterErr: forbidden}, v1beta1.ReasonNoIsolation},

		"an old kube-router and a declaration":    {"", "ipv4", Child{DeletesRules: true}, v1beta1.ReasonNoIsolation},
		"an old kube-router in its own namespace": {ownNamespace, "", Child{DeletesRules: true}, joins},
	} {
		t.Run(name, func(t *testing.T) {
			gap := Check(machine(t, tt.spec, tt.declared), tt.child)
			if tt.want == joins {
				require.Nil(t, gap)
				return
			}
			require.NotNil(t, gap)
			require.Equal(t, strings.TrimPrefix(tt.want, waits), gap.Reason)
			require.Equal(t, tt.want == waits, gap.Remedy == "")
			require.NotContains(t, fmt.Sprint(gap), "text of a tenant")
		})
	}
}

func TestRouterGap_LeadsToTheGuide(t *testing.T) {
	const update, remove = "update kube-router as " + RouterGuide + " ", "gobgp-admin-address as " + RouterGuide + "#remove-a-setting "
	for network, want := range map[PodNetwork]struct{ cause, remedy string }{
		{DeletesRules: true}: {"older than 2.12.1", update},
		{DeletesRules: true, AdminAPI: k0smotron.AdminAPIOpenByDefault}: {"older than 2.12.1", update},
		{AdminAPI: k0smotron.AdminAPIOpenByDefault}:                     {"GoBGP", update},
		{AdminAPI: k0smotron.AdminAPIOpenByFlag}:                        {"GoBGP", remove},
	} {
		gap := network.RouterGap()
		require.Contains(t, gap.Cause, want.cause)
		require.Contains(t, gap.Remedy, want.remedy)
		require.Contains(t, gap.Remedy, "Dedicated")
	}
}

func TestPolicies_AreThoseOfTheManifests(t *testing.T) {
	files, err := fs.Glob(deploy.Files, "admission/pod-security/*.yaml")
	require.NoError(t, err)
	binding := regexp.MustCompile(`(?s)kind: ValidatingAdmissionPolicyBinding\n.*?name: (\S+).*?policyName: (\S+)`)
	var bound []Policy
	for _, file := range files {
		text, err := deploy.Files.ReadFile(file)
		require.NoError(t, err)
		for _, match := range binding.FindAllStringSubmatch(string(text), -1) {
			bound = append(bound, Policy{Name: match[2], Binding: match[1]})
		}
	}
	require.ElementsMatch(t, bound, Policies())
}
