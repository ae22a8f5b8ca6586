package capi

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	remoteMachine = `{"address":"192.0.2.17","sshKeyRef":{"name":"ws-1-ssh"}}`
	noSpec        = `{}`
)

// lent returns a ScheduledMachine with k0smotron's kinds.
func lent(t *testing.T, version, bootstrap, infrastructure string) *v1beta1.ScheduledMachine {
	t.Helper()
	sm := scheduledMachine(t)
	sm.Spec.BootstrapSpec = template("bootstrap.cluster.x-k8s.io/"+version, "K0sWorkerConfig", bootstrap)
	sm.Spec.InfrastructureSpec = template("infrastructure.cluster.x-k8s.io/"+version, "RemoteMachine", infrastructure)
	return sm
}

func template(apiVersion, kind, spec string) v1beta1.ObjectTemplate {
	made := v1beta1.ObjectTemplate{APIVersion: apiVersion, Kind: kind}
	made.Spec.Raw = []byte(spec)
	return made
}

func TestBootstrap_RunsTheJoinCommandFirst(t *testing.T) {
	for version, field := range map[string]string{"v1beta1": "preStartCommands", "v1beta2": "preK0sCommands"} {
		users := fmt.Sprintf(`{%q:["mine"],"files":[{"path":"/var/lib/k0s/images/a.tar","content":"x"}]}`, field)
		sm := lent(t, version, users, remoteMachine)
		sm.Spec.KillIfCommands = []string{"'; touch /pwned; '", "$(id)"}
		bootstrap, err := Bootstrap(sm)
		require.NoError(t, err)
		spec := bootstrap.Object["spec"].(map[string]any)
		require.Equal(t, []any{hostscripts.JoinCommand, "mine", hostscripts.DownloadCommand}, spec[field])
		files := spec["files"].([]any)
		require.Equal(t, map[string]any{"path": "/run/5spot-join/file-1", "content": "x", "permissions": "0600"}, files[len(files)-1])
		require.Equal(t, map[string]any{"path": "/run/5spot-join/data", "permissions": "0700", "content": `machine ws-1
cluster team-a/child
token /etc/k0s.token
file /var/lib/k0s/images/a.tar
mode-1 0644
uploaded /etc/k0smotron/k0s_install.sh
uploaded /etc/k0smotron/bootstrap.sh
uploaded /etc/haproxy/certs/ca.crt
uploaded /etc/haproxy/certs/server.crt
uploaded /etc/haproxy/certs/server.key
created /usr/local/bin/k0s
overwritten /usr/local/bin/k0s
isolation Full
program /usr/local/bin/k0s
download https://get.k0s.sh
k0s-directory /var/lib/k0s
port 10250
free-port 10250
clean-up controller
owner present
agent needed
priority idle
command $(id)
argv '; touch /pwned; '
argv $(id)
`}, files[len(files)-2])
	}
}

func TestBootstrap_MergesKubeletFlags(t *testing.T) {
	const (
		slice  = hostscripts.CgroupFlags
		memory = "memory=" + hostscripts.ReservedMemory
	)
	for _, test := range []struct{ args, priority, reserve, want string }{
		{``, "", "", slice + " --system-reserved=" + memory},
		{``, "Normal", "8Gi", "--system-reserved=" + memory},
		{`,"--kubelet-extra-args='--v=2 --a=b'"," --kubelet-extra-args \"--c=d\" "`, "Idle", "0%", slice + " --v=2 --a=b --c=d"},
		{`,"--kubelet-extra-args","--v=2"`, "", "0", slice + " --v=2"},
		{`,"--kubelet-extra-args=--cgroup-root=/k0s.slice"`, "", "", "--cgroup-root=/k0s.slice --system-reserved=" + memory},
		{`,"--kubelet-extra-args=--system-reserved=memory=1Gi"`, "Normal", "", "--system-reserved=" + memory + ",memory=1Gi"},
		{`,"--kubelet-extra-args=--system-reserved=cpu=$(cat n) --v=2"`, "Normal", "10%", "--system-reserved=cpu=$(cat n)," + memory + " --v=2"},
	} {
		sm := lent(t, "v1beta2", `{"args":["--debug"`+test.args+`]}`, remoteMachine)
		sm.Spec.KillIfCommands, sm.Spec.HostPriority, sm.Spec.MemoryReserve = nil, v1beta1.HostPriority(test.priority), test.reserve
		sm.Spec.HostIsolation = v1beta1.HostIsolationMounts
		bootstrap, err := Bootstrap(sm)
		require.NoError(t, err)
		require.Equal(t, []any{"--debug", `--kubelet-extra-args="` + test.want + `"`}, bootstrap.Object["spec"].(map[string]any)["args"])
	}
}

func TestInfrastructure_CleansUpUnlessTheUserDoes(t *testing.T) {
	for version, field := range map[string]string{"v1beta1": "customCleanUpCommands", "v1beta2": "cleanUpCommands"} {
		sm := lent(t, version, noSpec, remoteMachine)
		infrastructure, err := Infrastructure(sm)
		require.NoError(t, err)
		commands, _, err := unstructured.NestedStringSlice(infrastructure.Object, "spec", field)
		require.NoError(t, err)
		require.Equal(t, hostscripts.CleanUpCommands("team-a/child/ws-1"), commands)
		require.True(t, k0smotron.GetsCleanUp(sm))
		require.True(t, k0smotron.CleanUpKillsPods(Machine(sm)))

		sm = lent(t, version, noSpec, fmt.Sprintf(`{"address":"192.0.2.17",%q:["mine"]}`, field))
		infrastructure, err = Infrastructure(sm)
		require.NoError(t, err)
		commands, _, err = unstructured.NestedStringSlice(infrastructure.Object, "spec", field)
		require.NoError(t, err)
		require.Equal(t, []string{"mine"}, commands)
		require.False(t, k0smotron.GetsCleanUp(sm))
		require.False(t, k0smotron.CleanUpKillsPods(Machine(sm)))
		require.True(t, k0smotron.GetsJoinCheck(sm))
	}
}

func TestGetsJoinCheck_OnlyIfK0smotronRunsCommands(t *testing.T) {
	ask := lent(t, "v1beta2", noSpec, remoteMachine)
	require.True(t, k0smotron.GetsJoinCheck(ask))
	others := map[string]*v1beta1.ScheduledMachine{
		"pool":             lent(t, "v1beta2", noSpec, `{"pool":"desks"}`),
		"provisionJob":     lent(t, "v1beta2", noSpec, `{"address":"192.0.2.17","provisionJob":{}}`),
		"Windows":          lent(t, "v1beta2", `{"provisioner":{"platform":"windows"}}`, remoteMachine),
		"no spec":          lent(t, "v1beta2", `[]`, remoteMachine),
		"kubeadm":          lent(t, "v1beta2", noSpec, remoteMachine),
		"another provider": lent(t, "v1beta2", noSpec, remoteMachine),
	}
	others["kubeadm"].Spec.BootstrapSpec.Kind = "KubeadmConfig"
	others["another provider"].Spec.InfrastructureSpec.APIVersion = "example.com/v1"
	for name, sm := range others {
		require.False(t, k0smotron.GetsJoinCheck(sm), name)
		require.False(t, k0smotron.GetsCleanUp(sm), name)
	}
	bootstrap, err := Bootstrap(others["pool"])
	require.NoError(t, err)
	require.Empty(t, bootstrap.Object["spec"])
}

func TestTemplateHash_ExcludesHostScripts(t *testing.T) {
	asked, err := Bootstrap(lent(t, "v1beta2", noSpec, remoteMachine))
	require.NoError(t, err)
	notAsked, err := Bootstrap(lent(t, "v1beta2", noSpec, `{"pool":"desks"}`))
	require.NoError(t, err)
	require.NotEqual(t, asked.Object["spec"], notAsked.Object["spec"])
	require.False(t, Outdated(asked, notAsked))
}

func TestBootstrap_KeepsFieldsOfInvalidType(t *testing.T) {
	bootstrap, err := Bootstrap(lent(t, "v1beta2", `{"args":true,"files":"x","preK0sCommands":7,"postK0sCommands":8}`, remoteMachine))
	require.NoError(t, err)
	require.Equal(t, map[string]any{"args": true, "files": "x", "preK0sCommands": int64(7), "postK0sCommands": int64(8)}, bootstrap.Object["spec"])
}

func TestSSHAddress(t *testing.T) {
	for _, test := range []struct {
		spec string
		host string
		port int
		ok   bool
	}{
		{remoteMachine, "192.0.2.17", 22, true},
		{`{"address":"ws-1.example.com","port":2222}`, "ws-1.example.com", 2222, true},
		{`{"pool":"desks"}`, "", 22, false},
		{`{"pool":"desks","address":"192.0.2.17"}`, "192.0.2.17", 22, true},
		{`{"address":"192.0.2.17","provisionJob":{}}`, "192.0.2.17", 22, false},
	} {
		infrastructure, err := Infrastructure(lent(t, "v1beta2", noSpec, test.spec))
		require.NoError(t, err)
		host, port, ok := k0smotron.SSHAddress(infrastructure)
		require.Equal(t, test.host, host, test.spec)
		require.Equal(t, test.port, port, test.spec)
		require.Equal(t, test.ok, ok, test.spec)
	}
}
