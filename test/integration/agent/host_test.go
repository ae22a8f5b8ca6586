package agent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const (
	nodeName  = "installed"
	setName   = "5spot-reclaim-agent"
	program   = "/usr/local/bin/5spot-reclaim-agent"
	unit      = "5spot-reclaim-agent.service"
	unitPath  = "/etc/systemd/system/" + unit
	linkPath  = "/etc/systemd/system/multi-user.target.wants/" + unit
	record    = "/var/lib/5spot-reclaim-agent/installed.json"
	image     = "/opt/image/5spot-reclaim-agent"
	nextImage = "/opt/next/5spot-reclaim-agent"

	armed = `"state":"armed"`
	java  = "match_commands = [\"java\"]\n"
	steam = "match_commands = [\"steam\"]\n"
)

// environment is a host with systemd that has joined a cluster.
type environment struct {
	t     *testing.T
	host  *systemdnode.Node
	cp    *controlplane.ControlPlane
	admin client.Client
	lent  *workstation.Workstation
	// pristine is the state of the host before an installation.
	pristine map[string]string
}

// newEnvironment creates the directories that a pod's mounts would create, the kubelet's
// credential, and two images of the installer.
func newEnvironment(t *testing.T, cp *controlplane.ControlPlane, binary string) *environment {
	s := &environment{t: t, cp: cp, host: systemdnode.Boot(t, systemdnode.Options{Name: nodeName})}
	s.host.Run("mkdir", "-p", "/etc/5spot", filepath.Dir(record))
	content, err := os.ReadFile(binary)
	require.NoError(t, err)
	write(t, s.host.Path(image), string(content))
	write(t, s.host.Path(nextImage), string(content)+"\x00")
	s.lent, err = workstation.New(cp, nodeName, s.host.Path("/var/lib/k0s"))
	require.NoError(t, err)
	s.admin = s.lent.Admin
	s.kubectl("apply", "--server-side", "-k", "deploy/node-agent")
	const secrets = "/run/secrets/kubernetes.io/serviceaccount/"
	write(t, s.host.Path(secrets+"token"), s.kubectl("create", "token", "-n", reclaim.Namespace, setName))
	write(t, s.host.Path(secrets+"ca.crt"), string(cp.Config.CAData))
	s.pristine = s.files()
	return s
}

func (s *environment) files() map[string]string {
	return s.host.Files("/usr/local/bin", "/etc", "/var/lib")
}

func (s *environment) kubectl(args ...string) string {
	s.t.Helper()
	out, err := s.cp.RunKubectl(s.t.Context(), args...)
	require.NoError(s.t, err)
	return out
}

// scene is a subtest with a new Node and ConfigMap. Afterwards the agent is uninstalled.
func (s *environment) scene(name string, run func(*environment)) {
	s.t.Run(name, func(t *testing.T) {
		part := *s
		part.t = t
		t.Cleanup(part.clear) // after the pods have ended
		part.join()
		require.NoError(t, s.admin.Create(t.Context(), s.configMap()))
		run(&part)
	})
}

// join registers the Node like the kubelet, and labels it like the controller.
func (s *environment) join() {
	s.t.Helper()
	_, err := s.lent.Register(s.t.Context())
	require.NoError(s.t, err)
	s.reports(s.host.MachineID())
	s.label(`"enabled"`)
}

func (s *environment) node() *corev1.Node {
	s.t.Helper()
	n := &corev1.Node{Name: nodeName}
	require.NoError(s.t, client.IgnoreNotFound(s.admin.Get(context.Background(), client.ObjectKeyFromObject(n), n)))
	return n
}

// label sets the agent's label to a JSON value.
func (s *environment) label(value string) {
	s.t.Helper()
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{"kubernetes.io/os":"linux",%q:%s}}}`, reclaim.LabelAgent, value)
	require.NoError(s.t, s.admin.Patch(s.t.Context(), s.node(), client.RawPatch(types.MergePatchType, patch)))
}

// reports sets the machine id in the Node's status, like the kubelet.
func (s *environment) reports(machineID string) {
	s.t.Helper()
	require.NoError(s.t, s.lent.Report(s.t.Context(), s.node(), machineID))
}

// clear deletes the objects, and uninstalls the agent by hand.
func (s *environment) clear() {
	ctx := context.WithoutCancel(s.t.Context())
	for _, o := range []client.Object{s.node(), s.configMap()} {
		require.NoError(s.t, client.IgnoreNotFound(s.admin.Delete(ctx, o)))
	}
	s.host.Run(image, "uninstall")
	s.awaitPristine()
}

func (s *environment) awaitPristine() {
	s.t.Helper()
	s.awaitFiles(s.pristine)
}

// awaitFiles waits until the host has these files and no others. Whenever an installer is at work,
// its lock file exists.
func (s *environment) awaitFiles(want map[string]string) {
	s.t.Helper()
	require.EventuallyWithT(s.t, func(c *assert.CollectT) { require.Equal(c, want, s.files()) }, waitTimeout, poll, "%s", later(s.journal))
}

func (s *environment) configMap() *corev1.ConfigMap {
	return &corev1.ConfigMap{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(nodeName),
		Data: map[string]string{reclaim.ConfigKey: java}}
}

func (s *environment) configure(text string) {
	s.t.Helper()
	m := s.configMap()
	m.Data[reclaim.ConfigKey] = text
	require.NoError(s.t, s.admin.Update(s.t.Context(), m))
}

// awaitAgent waits until the agent's state annotation contains a text.
func (s *environment) awaitAgent(text string) {
	s.t.Helper()
	_, err := s.lent.AwaitState(s.t.Context(), text)
	require.NoError(s.t, err, "%s", later(s.journal))
}

// warnings returns the events on the Node with that reason.
func (s *environment) warnings(reason string) []corev1.Event {
	s.t.Helper()
	events := &corev1.EventList{}
	require.NoError(s.t, s.admin.List(s.t.Context(), events, client.InNamespace("default"),
		client.MatchingFields{"involvedObject.uid": string(s.node().UID), "reason": reason, "type": corev1.EventTypeWarning}))
	return events.Items
}

// show returns a property of the agent's unit.
func (s *environment) show(property string) string {
	s.t.Helper()
	return s.host.Run("systemctl", "show", "--value", "-p", property, unit)
}

// later is a text for a failure message. It is read when the wait has failed, not when it begins.
type later func() string

func (l later) String() string { return l() }

func (s *environment) journal() string {
	out, _ := s.host.Enter("journalctl", "--no-pager", "-n", "60", "-u", unit, "-u", "pod-*").CombinedOutput()
	return string(out)
}

// write creates a file and its directory.
func write(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o755))
}
