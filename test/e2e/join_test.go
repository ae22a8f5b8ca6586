package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron/sshhost"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// TestJoinCommand_OverSSH runs the check of the host in every way in which k0smotron may run it. A
// command after it shows whether k0smotron would continue.
func TestJoinCommand_OverSSH(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	server := systemdnode.NewSSH(t)
	n := systemdnode.Boot(t, systemdnode.Options{Name: "ws-1", SSH: server})
	n.Run("cp", "/bin/sleep", "/root/idea")
	n.Run("useradd", "--create-home", "--password=*", "admin")
	n.Run("useradd", "--create-home", "--password=*", "guest")
	n.Run("sh", "-c", "echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin")
	root := sshhost.Host{Address: "127.0.0.1", Port: server.Port, User: "root", Key: server.Key, WorkingDir: "/etc/k0smotron"}
	script, sudo, guest := root, root, root
	script.CommandsAsScript = true
	sudo.User, sudo.UseSudo = "admin", true
	guest.User, guest.UseSudo = "guest", true
	sudoScript := sudo
	sudoScript.CommandsAsScript = true
	release210 := sudoScript
	release210.Release210 = true

	for name, host := range map[string]sshhost.Host{
		"plain": root, "as a script": script, "with sudo": sudo, "as a script with sudo": sudoScript, "like k0smotron 2.1.0": release210,
	} {
		for _, version := range []string{"v1beta1", "v1beta2"} {
			t.Run(name+" "+version, func(t *testing.T) {
				join := func() error { return provision(t, host, version) }
				require.NoError(t, join())
				n.Run("rm", "/run/joined")
				n.Run("systemd-run", "--unit=owner", "--service-type=exec", "/root/idea", "infinity")
				requireRefusal(t, k0smotron.ProgramRuns, join())
				n.Run("systemctl", "stop", "owner")
				n.Run("mkdir", "-p", "/etc/5spot")
				n.Run("touch", "/etc/5spot/keep")
				requireRefusal(t, k0smotron.KeptByOwner, join())
				n.Run("rm", "/etc/5spot/keep")
				n.Run("test", "!", "-e", "/run/joined", "-a", "!", "-e", "/pwned")
			})
		}
	}
	requireRefusal(t, k0smotron.HostNotWritable, provision(t, guest, "v1beta2"))
	n.Run("journalctl", "--sync")
	require.Contains(t, n.Run("journalctl", "-t", "5spot-join"), "idea runs")
}

func requireRefusal(t *testing.T, want k0smotron.JoinRefusalReason, err error) {
	t.Helper()
	require.Error(t, err)
	reason, _ := k0smotron.JoinRefusal(err.Error())
	require.Equal(t, want, reason, err.Error())
}

// provision runs the commands of a K0sWorkerConfig that k0smotron runs before it installs k0s.
func provision(t *testing.T, host sshhost.Host, version string) error {
	t.Helper()
	sm := testenv.ScheduledMachine("ws-1", "127.0.0.1", "idea", "'; touch /pwned; '", "$(touch /pwned)")
	sm.Spec.BootstrapSpec.APIVersion = "bootstrap.cluster.x-k8s.io/" + version
	sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"preInstalledK0s":true}`) // the node has no route to a download
	sm.Spec.HostIsolation = v1beta1.HostIsolationMounts                 // the node has no nft
	bootstrap, err := capi.Bootstrap(sm)
	require.NoError(t, err)
	field := map[string]string{"v1beta1": "preStartCommands", "v1beta2": "preK0sCommands"}[version]
	commands, _, err := unstructured.NestedStringSlice(bootstrap.Object, "spec", field)
	require.NoError(t, err)
	require.Equal(t, []string{hostscripts.JoinCommand, hostscripts.DownloadCommand}, commands)
	var files []sshhost.File
	text, err := json.Marshal(bootstrap.Object["spec"].(map[string]any)["files"])
	require.NoError(t, errors.Join(err, json.Unmarshal(text, &files)))
	err = host.Provision(t.Context(), files, append(commands, "touch /run/joined"))
	if err != nil {
		return fmt.Errorf("failed to provision RemoteMachine: %w", err)
	}
	return nil
}
