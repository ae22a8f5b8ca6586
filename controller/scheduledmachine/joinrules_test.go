package scheduledmachine

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/protection"
)

func TestJoinBan_WithdrawsOnlyAMachineThatCanBeRemovedAndHasNotJoined(t *testing.T) {
	deleteCluster := func(s *scope) { s.cluster.SetDeletionTimestamp(&metav1.Time{Time: monday}) }
	for name, tt := range map[string]struct {
		change    func(*scope)
		withdrawn bool
	}{
		"no ban":                       {func(*scope) {}, false},
		"the Cluster is being deleted": {deleteCluster, true},
		"the Cluster does not exist":   {func(s *scope) { s.cluster = nil }, false},
		"the Cluster is paused":        {func(s *scope) { s.cluster.Object["spec"] = map[string]any{"paused": true} }, false},
		"the host is set up": {func(s *scope) {
			deleteCluster(s)
			s.machine.Object["spec"] = map[string]any{"providerID": "remote-machine://10.0.0.1:22"}
		}, false},
	} {
		s := newScope(newFixture(t).stored(), monday)
		s.cluster, s.machine = capi.EmptyCluster(), capi.EmptyMachine()
		tt.change(s)
		require.Equal(t, tt.withdrawn, s.facts().withdrawn, name)
	}
}

// A host that is no longer due would lose the timers of its wake.
func TestJoinBan_UnreadChildDelaysAWakeAndKeepsTheHostDue(t *testing.T) {
	for name, tt := range map[string]struct {
		change       func(*scope)
		due, delayed bool
	}{
		"the child is read":        {func(*scope) {}, true, false},
		"no read has begun":        {func(s *scope) { s.childConfigRead = false }, true, true},
		"the settings are unread":  {func(s *scope) { s.reading.SettingsErr = childcluster.ErrReading }, true, true},
		"the protection is unread": {func(s *scope) { s.unprotected = &protection.Gap{Cause: "no answer"} }, true, true},
		"the protection has a gap": {func(s *scope) { s.unprotected = protection.ForbiddenPolicies() }, false, false},
	} {
		s := newScope(newFixture(t).stored(), monday)
		s.cluster, s.childConfigRead, s.sm.Status.InSchedule = capi.EmptyCluster(), true, true
		tt.change(s)
		f := wakeFacts(s)
		require.Equal(t, tt.due, f.Due, name)
		require.Equal(t, tt.delayed, f.ProtectionUnread, name)
	}
}

func TestJoinBan_RemovesAWaitingMachineThatLacksTheDedicatedIP(t *testing.T) {
	for name, test := range map[string]struct {
		bootstrap string
		replaced  bool
	}{
		"valid":   {`{}`, true},
		"invalid": {`{"args":["--cri-socket=remote:/run/crio.sock"]}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := newFixture(t)
			d.reconcile()
			d.refuse(hostscripts.StatusProgramRuns)
			sm := d.stored()
			sm.Generation++
			sm.Spec.HostNetworking, sm.Spec.BootstrapSpec.Spec.Raw = v1beta1.HostNetworkingDedicated, []byte(test.bootstrap)
			d.management.Put(sm)
			for range 4 {
				d.reconcile()
			}
			require.Equal(t, test.replaced, d.machine() != nil)
			if test.replaced {
				require.Contains(t, d.machine().GetLabels(), v1beta1.MACAddressLabel)
			}
		})
	}
}
