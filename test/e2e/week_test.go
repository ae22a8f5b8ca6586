package e2e

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

// Workstations are switched off, suspended, and used at times at which they are lent.
func TestScheduledMachine_HostOffAsleepOrInUse(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	s := newEnvironment(t)
	s.runSteps([]step{
		{"a host that is off when the schedule starts is woken, and joins after its boot", (*environment).joinsAfterItsBoot},
		{"a host that has slept is reclaimed as any other", (*environment).isReclaimedAfterSleep},
		{"a host that is off when the schedule ends is cleaned at its next boot", (*environment).isCleanedAtTheNextBoot},
		{"a host that was off between two schedules keeps its Machine", (*environment).keepsItsMachine},
	})
}

func (s *environment) joinsAfterItsBoot() {
	s.container.Stop()
	s.lend("java")
	s.await("the controller waits for the host", s.hostAway)
	require.Empty(s, s.remoteMachine().GetName())
	s.awaitMagicPacket()
	s.container.Start()
	booted := time.Now()
	s.figure("boot → Active", booted, s.await("the machine is lent", s.phaseIs(v1beta1.PhaseActive)))
}

// awaitMagicPacket sets spec.wakeOnLAN, and stands in for the network card on loopback.
func (s *environment) awaitMagicPacket() {
	const target = "127.0.0.9"
	card, err := (&net.ListenConfig{}).ListenPacket(s.Context(), "udp4", target+":9")
	require.NoError(s, err)
	defer card.Close()
	s.patch(map[string]any{"wakeOnLAN": map[string]any{"macAddress": "02-00-5E-00-53-01", "address": target}})
	require.NoError(s, card.SetDeadline(time.Now().Add(waitTimeout)))
	packet := make([]byte, 1500)
	n, _, err := card.ReadFrom(packet)
	require.NoError(s, err)
	require.Equal(s, strings.Repeat("\xff", 6)+strings.Repeat("\x02\x00\x5e\x00\x53\x01", 16), string(packet[:n]))
}

func (s *environment) isReclaimedAfterSleep() {
	s.await("the agent is armed", s.armed)
	s.container.Suspend()
	s.await("the Node is not Ready", func() bool { return !s.nodeReady() })
	s.container.Resume()
	started := time.Now()
	s.onHost("systemctl", "start", "owner")
	s.figure("java → Node out", started, s.await("the Node is out", func() bool { return s.node() == nil }))
	s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" })
	s.onHost("systemctl", "stop", "owner")
}

func (s *environment) isCleanedAtTheNextBoot() {
	s.lendAgain()
	s.scheduleEndsWhileOff()
	s.container.Start()
	booted := time.Now()
	gone := s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" && s.node() == nil })
	s.figure("boot → host clean", booted, gone)
	s.awaitCleanHost()
}

func (s *environment) keepsItsMachine() {
	s.lendAgain()
	machine := s.remoteMachine().GetUID()
	s.scheduleEndsWhileOff()
	s.patch(map[string]any{"schedule": map[string]any{"enabled": true}})
	s.container.Start()
	s.await("the Node takes pods again", func() bool { return s.nodeReady() && !s.node().Spec.Unschedulable && !s.outOfService() })
	require.Equal(s, machine, s.remoteMachine().GetUID())
}

// scheduleEndsWhileOff switches the host off, ends the schedule, and waits until the pods are
// released.
func (s *environment) scheduleEndsWhileOff() {
	machine := s.remoteMachine().GetUID()
	s.container.Stop()
	s.patch(map[string]any{"schedule": map[string]any{"enabled": false}})
	s.await("the Node is out of service", func() bool { return s.outOfService() && s.hostAway() })
	require.True(s, s.node().Spec.Unschedulable)
	require.Equal(s, machine, s.remoteMachine().GetUID())
}

func (s *environment) hostAway() bool {
	return meta.IsStatusConditionTrue(s.machine().Status.Conditions, v1beta1.ConditionHostAway)
}

func (s *environment) outOfService() bool { return s.tainted(corev1.TaintNodeOutOfService) }

func (s *environment) tainted(key string) bool {
	n := s.node()
	return n != nil && slices.ContainsFunc(n.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == key })
}

func (s *environment) nodeReady() bool {
	n := s.node()
	return n != nil && slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}
