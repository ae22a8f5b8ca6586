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
		"--k0s-version=1.34.2":                                       "spec.machineTemplate.version",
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

func TestLend_NamesTheProgramsThatItsCommandWouldRemove(t *testing.T) {
	api := newAPI()
	hosts := "--cluster-name=child --k0s-version=1.34.1 --ssh-key=" + keyFile(t) +
		" --from=" + file(t, "name,address\nws-1,ws-1.test\nws-2,ws-2.test\nws-3,ws-3.test\n")
	lendNotes(t, api, hosts+" --timezone=UTC --programs=comm:idea")
	for name, added := range map[string][]string{"ws-1": {"comm:blender"}, "ws-2": {"comm:krita", "/opt/my cad/"}} {
		sm := stored(t, api, name)
		sm.Spec.KillIfCommands = append(sm.Spec.KillIfCommands, added...)
		require.NoError(t, api.Update(t.Context(), sm))
	}
	const blender, krita = `"comm:blender"`, `"comm:krita", "/opt/my cad/"`
	note := regexp.MustCompile(`(?m)^Warning: .*?(?:removes (.*) from killIfCommands.*)?\n  kubectl .* patch sm (.*) --field-manager`)
	for flags, want := range map[string]map[string]string{
		"--programs=comm:idea":              {"ws-1": blender, "ws-2": krita},
		"--programs=comm:idea,comm:code":    {"ws-1": blender, "ws-2": krita, "ws-3": ""},
		"--programs=comm:blender,comm:idea": {"ws-1 ws-3": "", "ws-2": krita},
		"--programs=":                       {"ws-1": `"comm:idea", ` + blender, "ws-2": `"comm:idea", ` + krita, "ws-3": `"comm:idea"`},
		"--timezone=Asia/Tokyo":             {"ws-1 ws-2 ws-3": ""},
	} {
		notes, removed := lendNotes(t, api, hosts+" "+flags), map[string]string{}
		for _, match := range note.FindAllStringSubmatch(notes, -1) {
			removed[match[2]] = match[1]
		}
		require.Equal(t, want, removed, "%s: %s", flags, notes)
	}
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
