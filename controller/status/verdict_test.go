package status

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

var start = time.Date(2026, 4, 20, 20, 0, 0, 0, time.UTC)

// statusWith returns a status whose conditions, given as Type/Status/Reason, all date from start.
func statusWith(conditions string) *v1beta1.ScheduledMachineStatus {
	status := &v1beta1.ScheduledMachineStatus{}
	for text := range strings.FieldsSeq(conditions) {
		part := strings.Split(text, "/")
		status.Conditions = append(status.Conditions, metav1.Condition{
			Type: part[0], Status: metav1.ConditionStatus(part[1]), Reason: part[2], LastTransitionTime: metav1.NewTime(start),
		})
	}
	return status
}

func reasonAfter(status *v1beta1.ScheduledMachineStatus, d time.Duration) string {
	return cmp.Or(NeedsPerson(status, start.Add(d)), &Problem{}).Reason
}

func TestNeedsPerson_BeginsAtTheDeadline(t *testing.T) {
	for conditions, want := range map[string]struct {
		reason string
		after  time.Duration
	}{
		"ChildClusterReachable/False/NotConnected":                         {"NotConnected", time.Minute},
		"AwaitingNode/True/AgentNotArmed":                                  {"AgentNotArmed", 2 * time.Minute},
		"AwaitingNode/True/NodeNotReady SharedOutage/True/MostNodesDown":   {"SharedOutage", 2 * time.Minute},
		"AgentReady/False/NotProjected AwaitingProgress/True/NotProjected": {"NotProjected", 2 * time.Minute},
		"SpotScheduleResolved/False/ProviderNotFound":                      {"ScheduleUnresolved", 5 * time.Minute},
		"Ready/False/HostRefuses AwaitingProgress/True/HostUnfit":          {"HostUnfit", 10 * time.Minute},
		"Ready/False/ShuttingDown AwaitingProgress/True/DeletionHook":      {"DeletionHook", 10 * time.Minute},
		"Ready/False/HostNotClean HostNotClean/True/KubeletRuns":           {"HostNotClean", 10 * time.Minute},
	} {
		assert.Empty(t, reasonAfter(statusWith(conditions), want.after-time.Second), conditions)
		assert.Equal(t, want.reason, reasonAfter(statusWith(conditions), want.after), conditions)
	}
}

func TestNeedsPerson_ExemptsHostsThatAreOff(t *testing.T) {
	for _, conditions := range []string{
		"Ready/False/NodeNotReady AgentReady/Unknown/Stale HostAway/True/HostAway SharedOutage/True/MostNodesDown",
		"Ready/False/HostNotClean HostNotClean/True/HostSilent",
		"Ready/False/ShuttingDown ShuttingDown/True/HostAway",
	} {
		assert.Empty(t, reasonAfter(statusWith(conditions), 48*time.Hour), conditions)
	}
}

func TestNeedsPerson_NamesTheWaitingOwnerFirst(t *testing.T) {
	assert.Equal(t, "ReclaimWaiting", reasonAfter(statusWith("Ready/False/NameTaken ReclaimWaiting/True/ReclaimWaiting"), 0))
}

func TestNeedsPerson_ReportsAnAddressInUseAtOnce(t *testing.T) {
	assert.Equal(t, "AddressInUse", reasonAfter(statusWith("Ready/False/NoMachine AwaitingProgress/True/AddressInUse"), 0))
}

func TestNeedsPerson_TellsAWaitForTheAgentByItsReason(t *testing.T) {
	for conditions, ofAgent := range map[string]bool{
		"Ready/True/NodeReady AgentReady/False/NotProjected AwaitingProgress/True/NotProjected":       true,
		"Ready/False/WaitingForNode AgentReady/False/Installing AwaitingProgress/True/WaitingForNode": false,
		"Ready/False/Pending AgentReady/False/NoNode AwaitingProgress/True/NoNode":                    false,
	} {
		assert.Equal(t, ofAgent, cmp.Or(NeedsPerson(statusWith(conditions), start.Add(time.Hour)), &Problem{OfAgent: !ofAgent}).OfAgent, conditions)
	}
}

func TestNeedsPerson_NoticesAMissedEndOfTheSchedule(t *testing.T) {
	for conditions, want := range map[string]string{"": "StatusOutdated", "SpotScheduleResolved/True/Resolved": ""} {
		status := statusWith(conditions)
		status.Phase, status.NextCleanup = v1beta1.PhaseActive, &metav1.Time{Time: start}
		assert.Empty(t, reasonAfter(status, 5*time.Minute))
		assert.Equal(t, want, reasonAfter(status, 7*time.Minute), conditions)
	}
}
