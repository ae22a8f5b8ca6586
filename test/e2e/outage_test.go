package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

// The owner gets the host back whatever is down.
func TestGuard_EndsPodsDuringAnOutage(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	s, stopController := newEnvironmentForOutages(t)
	s.runSteps([]step{
		{"the controller is stopped", func(step *environment) {
			step.leavesByItself(stopController)
			s.startController(os.Args[0], s.env.Management.Kubeconfig) // it outlives the step
			step.await("the stored request is handled", step.phaseIs(v1beta1.PhaseDisabled))
			require.Equal(step, "process-match: java", step.machine().Status.Reclaim.Reason)
			step.lendAgain()
		}},
		{"the API server is stopped", func(s *environment) {
			s.leavesByItself(func() { require.NoError(s, s.env.Child.StopAPIServer()) })
			require.NoError(s, s.env.Child.StartAPIServer())
			s.replaceMachine()
		}},
		{"the link is down", func(s *environment) { s.leavesByItself(s.dropPackets) }},
		{"it is lent again", func(s *environment) { s.replaceMachine(); s.await("the agent is armed", s.armed) }},
	})
}

// newEnvironmentForOutages lends the host with a controller that can be stopped.
func newEnvironmentForOutages(t testing.TB) (s *environment, stopController func()) {
	s = startWithoutSoftware(t, controlplane.RequireNode(t), agentImage(t))
	s.kubectl("apply", "-k", s.writeOverlay())
	controller, err := s.env.StartController(s.env.Management.Kubeconfig)
	require.NoError(t, err)
	stopController = func() { controller.End(syscall.SIGKILL) }
	t.Cleanup(stopController)
	s.lend("java")
	return s, stopController
}

// leavesByItself starts java beside a pod and during an outage, and waits until the host is clean. It
// returns the time until the pod was dead.
func (s *environment) leavesByItself(outage func()) time.Duration {
	signals := func() int {
		return strings.Count(s.journal("-t", "5spot-guard"), "has not acted on a request: process-match")
	}
	s.await("the agent is armed", s.armed)
	s.applyBoundPods("stubborn", 1)
	s.await("the pod runs", func() bool { return s.runs("stubborn") })
	before := signals()
	outage()
	started := time.Now()
	s.onHost("systemctl", "start", "owner")
	dead := s.await("the pod is dead", func() bool { return !s.runs("stubborn") })
	s.figure("java → last pod process dead", started, dead)
	s.awaitCleanHost()
	s.figure("java → host clean", started, time.Now())
	require.Equal(s, before+1, signals())
	require.True(s, s.runs("java"))
	s.onHost("systemctl", "stop", "owner")
	return dead.Sub(started)
}

// dropPackets makes the child's API server and the host's SSH server silent until the step ends.
func (s *environment) dropPackets() {
	_, port := s.childAddress()
	table := fmt.Sprint("table inet outage_", port)
	nft := func(command string) {
		out, err := exec.Command("nft", command).CombinedOutput()
		require.NoError(s, err, "nft, from the package nftables: %s", out)
	}
	nft(fmt.Sprintf("add %s { chain input { type filter hook input priority 0; ip daddr %s tcp dport { %s, %d } drop; }; }", table, address, port, s.ssh.Port))
	s.Cleanup(func() { nft("delete " + table) })
}

// replaceMachine shortens the 15 minutes after which the controller replaces a Machine whose request
// was never stored. A scenario waits for them.
func (s *environment) replaceMachine() {
	s.patch(map[string]any{"killSwitch": true})
	s.await("the machine is out", s.phaseIs(v1beta1.PhaseTerminated))
	s.patch(map[string]any{"killSwitch": false})
	s.await("the machine is lent again", s.phaseIs(v1beta1.PhaseActive))
}
