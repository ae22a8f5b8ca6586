package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// lendNotes runs lend with flags, and returns its standard error.
func lendNotes(t *testing.T, api client.Client, flags string) string {
	t.Helper()
	var stderr strings.Builder
	command := (&plugin{out: io.Discard, now: time.Now, connect: func(clientcmd.ClientConfig) (client.Client, error) { return api, nil }}).command()
	command.SetErr(&stderr)
	command.SetArgs(strings.Fields("--kubeconfig=/dev/null -n=team-a lend " + flags))
	require.NoError(t, command.ExecuteContext(t.Context()))
	return stderr.String()
}

func TestLend_NamesOnlyTheFieldsThatItsFlagsWouldChange(t *testing.T) {
	api := withModel(t)
	sm := stored(t, api, "ws-1")
	sm.Spec.Schedule.Timezone, sm.Spec.Schedule.Windows = "", nil // neither the local zone nor the sample's hours count
	require.NoError(t, api.Update(t.Context(), sm))
	const host = "ws-1 --address=WS-1.test:2222 --like=../../deploy/samples/scheduledmachine.yaml "
	for _, same := range []string{
		"", "--cluster-name=child --k0s-version=1.34.1", "--ssh-key=" + keyFile(t),
		"--timezone=UTC --programs=idea,blender --labels=floor=1 --ssh-user=admin --ssh-secret=ws-1-ssh --host-networking=shared --lend-while-locked=false",
	} {
		require.NotContains(t, lendNotes(t, api, host+same), "not changed", same)
	}
	for flags, fields := range map[string]string{
		"--timezone=Asia/Tokyo":                                      "spec.schedule.timezone",
		"--timezone=Asia/Tokyo --dry-run=server":                     "spec.schedule.timezone",
		"--programs=comm:idea --labels=team=a":                       "metadata.labels.team, spec.killIfCommands",
		"--k0s-version=1.34.2":                                       "spec.bootstrapSpec.spec.version",
		"--k0s-preinstalled":                                         "spec.bootstrapSpec.spec.preInstalledK0s",
		"--image-bundle=/opt/k0s/images.tar":                         "spec.bootstrapSpec.spec.files",
		"--ssh-user=kim":                                             "spec.infrastructureSpec.spec.user",
		"--ssh-secret=other":                                         "spec.infrastructureSpec.spec.sshKeyRef.name",
		"--host-networking=Dedicated":                                "spec.hostNetworking",
		"--lend-while-locked":                                        "spec.lendWhileLocked",
		"--cluster-name=other":                                       "spec.clusterName",
		"--mac-address=3c:52:82:0a:1b:2c --wake-address=192.0.2.255": "spec.wakeOnLAN.address, spec.wakeOnLAN.macAddress",
	} {
		notes := lendNotes(t, api, host+flags)
		require.Contains(t, notes, "not changed in ws-1, because existing machines keep their spec: "+fields+";", flags)
		require.Equal(t, 1, strings.Count(notes, "not changed"), notes)
	}
	require.Equal(t, sm.ResourceVersion, stored(t, api, "ws-1").ResourceVersion)
}

func TestLend_ComparesFilesWithoutPrintingThem(t *testing.T) {
	api := newAPI()
	host := "ws-1 --address=ws-1.test --cluster-name=child --k0s-version=1.34.1 --programs=comm:idea --timezone=UTC --ssh-key=" + keyFile(t) + " "
	lendNotes(t, api, host+"--image-bundle=/opt/images.tar --registry-mirror=https://mirror.test")
	require.NotContains(t, lendNotes(t, api, host+"--image-bundle=/opt/images.tar"), "not changed")
	notes := lendNotes(t, api, host+"--image-bundle=/opt/other.tar --labels=team=a")
	require.Contains(t, notes, "-n team-a edit sm ws-1 --field-manager=5spot\n")
	require.NotContains(t, notes, "mirror.test")
}

func TestLend_PrintsACommandThatChangesExistingMachines(t *testing.T) {
	s, cp := start(t)
	s.owner = cp.KubeconfigFile()
	kubectl(t, cp, "apply --server-side -k deploy/crds", "create namespace team-a", "-n team-a create secret generic key")
	require.NoError(t, cp.AwaitCRDs(t.Context()))
	lend := func(flags ...string) (commands []string) {
		common := "lend -n=team-a --cluster-name=child --k0s-version=1.34.1 --ssh-secret=key --from=" + file(t, "name,address\nws-1,ws-1.test\nws-2,ws-2.test\n")
		_, err := s.run(t, append(strings.Fields(common), flags...)...)
		require.NoError(t, err)
		return regexp.MustCompile(`(?m)^  kubectl .*`).FindAllString(s.stderr.String(), -1)
	}
	require.Empty(t, lend("--timezone=UTC", "--programs=comm:idea", "--k0s-url=https://files.test/k0s"))

	changed := []string{"--timezone=America/New_York", "--programs=comm:code,/games/Baldur's Gate/", "--k0s-preinstalled", "--labels=team=a", "--lend-while-locked"}
	commands := lend(changed...)
	require.Len(t, commands, 1, "both machines share a command")
	require.Equal(t, "UTC", s.stored(t, "team-a").Spec.Schedule.Timezone)

	// The shell has no kubeconfig, so the command has to name that of lend.
	shell := gitOps{&server{owner: os.DevNull}, t.TempDir(), filepath.Dir(cp.Kubectl()) + ":" + os.Getenv("PATH")}
	shell.sh(t, commands[0])
	sm := s.stored(t, "team-a")
	require.Equal(t, "America/New_York", sm.Spec.Schedule.Timezone)
	require.Equal(t, []string{"comm:code", "/games/Baldur's Gate/"}, sm.Spec.KillIfCommands)
	require.Equal(t, "1h", sm.Spec.ReturnAfter)
	require.NotContains(t, string(sm.Spec.BootstrapSpec.Spec.Raw), "downloadURL")
	require.Empty(t, lend(changed...))
}
