package k0smotron

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

const (
	samplePrefix    = "../../deploy/samples/scheduledmachine-"
	dedicatedSample = samplePrefix + "own-address.yaml"
	pastedSample    = "testdata/pasted-script.yaml"
	sampleMAC       = "02:7b:95:98:d4:cc"
	emptySpec       = " {}\n" // of the sample's bootstrapSpec
)

// manifest reads a ScheduledMachine after replacing pairs of texts.
func manifest(t *testing.T, path string, replacements ...string) *v1beta1.ScheduledMachine {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var sm v1beta1.ScheduledMachine
	require.NoError(t, yaml.UnmarshalStrict([]byte(strings.NewReplacer(replacements...).Replace(string(text))), &sm))
	return &sm
}

func extendedSpec(sm *v1beta1.ScheduledMachine) map[string]any {
	spec := specOf(sm.Spec.BootstrapSpec)
	ExtendBootstrap(sm, &unstructured.Unstructured{Object: map[string]any{"spec": spec}})
	return spec
}

func TestHasOwnNetwork(t *testing.T) {
	for path, want := range map[string]bool{dedicatedSample: true, pastedSample: true, samplePrefix + "offline.yaml": false, samplePrefix + "desk.yaml": false} {
		require.Equal(t, want, HasOwnNetwork(manifest(t, path)), path)
	}
	require.False(t, HasOwnNetwork(&v1beta1.ScheduledMachine{}))
}

func TestDedicated_ReachesHostAndNode(t *testing.T) {
	sm := manifest(t, dedicatedSample, emptySpec, "\n      preK0sCommands: [mine]\n", "hostNetworking: Dedicated\n", "hostNetworking: Dedicated\n  hostIsolation: Mounts\n  hostPriority: Normal\n  memoryReserve: 0%\n")
	spec := extendedSpec(sm)
	require.Equal(t, []any{hostscripts.JoinCommand, "mine", hostscripts.AddressCommand, hostscripts.DownloadCommand}, spec["preK0sCommands"])
	require.Contains(t, spec["args"], `--kubelet-extra-args="`+hostscripts.ResolverFlag+`"`)
	require.Contains(t, spec["args"], "--labels=5spot.finos.org/mac-address="+strings.ReplaceAll(sampleMAC, ":", "-"))
	require.Contains(t, fmt.Sprint(spec["files"]), "\nmac "+sampleMAC+"\n")
}

func TestMACAddress_IsStableAndDiffersBetweenMachines(t *testing.T) {
	restored := manifest(t, dedicatedSample, "idea", "java", "user: root", "user: admin")
	restored.UID = "another"
	require.Equal(t, sampleMAC, macAddress(restored), "DHCP reservations name it")
	for _, text := range []string{"name: ws-own-address", "namespace: team-a", "address: 192.0.2.25"} {
		require.NotEqual(t, sampleMAC, macAddress(manifest(t, dedicatedSample, text, text+"2")), text)
	}
}

func TestJoinSpec_ChangesOnlyWithDedicated(t *testing.T) {
	const released = "b9d37fb375e28479eff7ad60c648b69f" // by the formula of 1.5.0
	with := func(networking string) string {
		return JoinSpec(manifest(t, dedicatedSample, emptySpec, " {version: v1.36.3+k0s.2}\n", "hostNetworking: Dedicated", networking))
	}
	require.Equal(t, released, with(""))
	require.Equal(t, released, with("hostNetworking: Shared"))
	require.NotEqual(t, released, with("hostNetworking: Dedicated"))
}

func TestValidateNetworking_RejectsWhatWouldUseNetworkOfOwner(t *testing.T) {
	require.NoError(t, ValidateNetworking(manifest(t, dedicatedSample)))
	for _, test := range [][3]string{
		{"address: 192.0.2.25", "pool: desks", "without pool"},
		{"user: root", "provisionJob: {sshCommand: ssh}", "or provisionJob"},
		{"K0sWorkerConfig", "KubeadmConfig", "needs a K0sWorkerConfig"},
		{emptySpec, "\n      provisioner: {platform: windows}", "for Linux"},
		{emptySpec, "\n      args: ['--cri-socket=remote:unix:///run/crio.sock']", "--cri-socket"},
		{emptySpec, "\n      preK0sCommands: [/etc/5spot-network.sh try]", "conflicts"},
		{emptySpec, "\n      files: [{path: /etc/systemd/system/k0sworker.service.d/a.conf, content: NetworkNamespacePath=/a}]", "conflicts"},
	} {
		sm := manifest(t, dedicatedSample, test[0], test[1])
		require.ErrorContains(t, ValidateNetworking(sm), test[2])
		sm.Spec.HostNetworking = v1beta1.HostNetworkingShared
		require.NoError(t, ValidateNetworking(sm))
	}
}

func TestPastedScript_ReachesHostUnchanged(t *testing.T) {
	sm := manifest(t, pastedSample)
	require.NoError(t, ValidateNetworking(sm))
	given, spec := specOf(sm.Spec.BootstrapSpec), extendedSpec(sm)
	for i, entry := range given["files"].([]any) {
		file := entry.(map[string]any)
		require.Contains(t, fmt.Sprint(spec["files"]), "\nfile "+file["path"].(string)+"\n")
		file["path"], file["permissions"] = hostscripts.StagedPath(i), "0600"
		require.Contains(t, spec["files"], file)
	}
	require.Equal(t, []any{hostscripts.JoinCommand, given["preK0sCommands"].([]any)[0], hostscripts.DownloadCommand}, spec["preK0sCommands"])
	require.NotContains(t, fmt.Sprint(spec["files"]), "\nmac ")
}
