package e2e

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

// hostDirectories are the directories that the installer's pod mounts, and the parents that it may
// create.
var hostDirectories = []string{"/usr/local/bin", "/etc", "/var/lib"}

// The steps cover the life of a node in a possible order.
func TestNodeAgent_OnARealNode(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	s := newEnvironment(t)
	s.lend()
	s.await("the machine is lent", func() bool { return s.phaseIs(v1beta1.PhaseActive)() && s.node() != nil })
	require.False(t, s.labelled())
	clean := s.files()

	s.runSteps([]step{
		{"opting in installs the agent", (*environment).optsIn},
		{"the configuration follows the spec", (*environment).followsTheSpec},
		{"java in a pod does not match", (*environment).ignoresPods},
		{"a rolling update keeps the agent", (*environment).survivesARollingUpdate},
		{"a force-deleted pod keeps the agent", (*environment).survivesAForcedDelete},
		{"a dead kubelet keeps the agent", (*environment).survivesADeadKubelet},
		{"java on the host removes the node", (*environment).leaves},
		{"the release annotation lets it join again", (*environment).comesBack},
		{"opting out leaves the host clean", func(s *environment) { s.optsOut(clean) }},
		{"deleting the manifests leaves no agent", func(s *environment) { s.losesTheManifests(clean) }},
	})
}

func (s *environment) optsIn() {
	s.killIf("java")
	labelled := s.await("the label", s.labelled)
	active := s.await("the unit is active", s.active)
	s.figure("label → unit active", labelled, active)
	s.await("the agent is armed, and the pod is ready", func() bool { return s.armed() && s.ready() })
}

func (s *environment) followsTheSpec() {
	before := s.agentState().ConfigHash
	changed := time.Now()
	s.killIf("java", "idea")
	inForce := s.await("the agent has another configuration", func() bool { return s.agentState().ConfigHash != before })
	s.figure("spec change → config in force", changed, inForce)
	require.Contains(s, s.onHost("cat", reclaim.ConfigPath), "idea")
}

func (s *environment) ignoresPods() {
	s.applyBoundPods("java", 1)
	s.await("java runs in the pod", func() bool { return s.runs("java") })
	s.onHost("/usr/local/bin/5spot-reclaim-agent", "check") // exit code 0: no running process matches
	require.False(s, s.requested())
}

func (s *environment) survivesARollingUpdate() {
	before := s.life()
	s.kubectl("-n", reclaim.Namespace, "rollout", "restart", "daemonset", daemonSet)
	s.await("the new pod is ready", s.ready)
	require.Equal(s, before, s.life())
}

func (s *environment) survivesAForcedDelete() {
	before, pod := s.life(), s.pod().Name
	s.kubectl("-n", reclaim.Namespace, "delete", "pod", pod, "--force", "--grace-period=0")
	s.await("another pod is ready", func() bool { return s.pod().Name != pod && s.ready() })
	require.Equal(s, before, s.life())
}

// Without a kubelet no container is stopped or started, but the running installer continues.
func (s *environment) survivesADeadKubelet() {
	before, pod := s.life(), s.pod().Name
	s.onHost("pkill", "--signal", "STOP", "-x", "kubelet")
	hash := s.agentState().ConfigHash
	s.killIf("java")
	s.await("the configuration follows all the same", func() bool { return s.agentState().ConfigHash != hash })
	s.onHost("pkill", "--signal", "CONT", "-x", "kubelet")
	s.await("the pod is ready again", s.ready)
	require.Equal(s, pod, s.pod().Name)
	require.Equal(s, before, s.life())
}

func (s *environment) leaves() {
	started := time.Now()
	s.onHost("systemctl", "start", "owner")
	gone := s.await("the Node is out", func() bool { return s.node() == nil })
	s.figure("java → Node out", started, gone)
	s.await("the machine is not lent any more", s.phaseIs(v1beta1.PhaseDisabled))
	require.Contains(s, s.machine().Status.Message, "java")
	s.answersItsOwner()
}

// answersItsOwner checks that the journal explains why the machine left, also after the agent was
// uninstalled.
func (s *environment) answersItsOwner() {
	journal := s.journal("-u", agentUnit, "-p", "warning", "-o", "cat")
	require.Regexp(s, `msg="this machine leaves its cluster" reason="process-match: java" .*match.pid=\d+ .*status.reclaim.returnsAt .*`+reclaim.KeepPath, journal)
}

// An agent that was left on the host must be in standby, and is taken over.
func (s *environment) comesBack() {
	s.onHost("systemctl", "stop", "owner")
	s.patch(map[string]any{"schedule": map[string]any{"enabled": true}})
	s.killIf("java")
	s.await("the agent is armed again", func() bool { return s.armed() && s.ready() })
}

func (s *environment) optsOut(clean map[string]string) {
	s.killIf()
	unlabelled := s.await("the label is gone", func() bool { return !s.labelled() })
	gone := s.await("the record is gone, which is last", func() bool { return !s.installed() })
	s.figure("unlabel → host clean", unlabelled, gone)
	s.requireClean(clean)
}

func (s *environment) losesTheManifests(clean map[string]string) {
	s.installAgain()
	s.kubectl("delete", "-k", s.overlay)
	s.await("the agent is gone", func() bool { return !s.installed() })
	s.requireClean(clean)
}

func (s *environment) installAgain() {
	s.kubectl("apply", "-k", s.overlay)
	s.killIf("java")
	s.await("the agent is armed", func() bool { return s.armed() && s.ready() })
}

// figure prints a duration.
func (s *environment) figure(what string, from, to time.Time) {
	s.Helper()
	s.Logf("%-32s %6d ms", what, to.Sub(from).Milliseconds())
}

// files returns the files on the host, except those that k0s and the join change.
func (s *environment) files() map[string]string {
	found := s.container.Files(hostDirectories...)
	for path := range found {
		// The directories that the pod has mounted stay, empty.
		if path == filepath.Dir(reclaim.ConfigPath) || path == filepath.Dir(installer.RecordPath) ||
			strings.Contains(path, "/k0s") || strings.HasPrefix(path, "/var/lib/5spot-host") {
			delete(found, path)
		}
	}
	return found
}

func (s *environment) requireClean(clean map[string]string) {
	s.Helper()
	// Whenever an installer is at work, its lock file exists.
	require.EventuallyWithT(s, func(c *assert.CollectT) { require.Equal(c, clean, s.files()) }, waitTimeout, poll)
	require.Equal(s, "not-found", s.unit(agentUnit, "LoadState"))
	require.Equal(s, "inactive", s.unit(agentUnit, "ActiveState"))
}
