package scheduledmachine

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/repair"
)

func TestDecide(t *testing.T) {
	tested := map[state]bool{}
	for name, tt := range map[string]struct {
		facts facts
		want  state
	}{
		"outside the schedule":             {facts{}, closed},
		"disabled in an open schedule":     {facts{open: true, disabled: true}, disabled},
		"disabled by a reclaim":            {facts{open: true, disabled: true, heldOut: true}, heldOut},
		"kill switch after a reclaim":      {facts{open: true, heldOut: true, killSwitch: true}, terminated},
		"due":                              {facts{open: true}, waitingToJoin},
		"due, and the Cluster is deleted":  {facts{open: true, clusterDeleted: true}, waitingToJoin},
		"due, and its name is taken":       {facts{open: true, fault: true}, stalled},
		"deleted in spite of a Fault":      {facts{deleted: true, fault: true}, finalizing},
		"no Node yet":                      {facts{open: true, machine: true}, joining},
		"Node Ready":                       {facts{open: true, machine: true, joined: true, ready: true}, lent},
		"Ready again, and out of service":  {facts{open: true, machine: true, joined: true, ready: true, outOfService: true}, lent},
		"Node not Ready":                   {facts{open: true, machine: true, joined: true}, unready},
		"a reboot":                         {facts{open: true, machine: true, joined: true, kubeletSilentFor: repair.SilenceTimeout - time.Second}, unready},
		"silent for ten minutes":           {facts{open: true, machine: true, joined: true, kubeletSilentFor: repair.SilenceTimeout}, silent},
		"boots, and is out of service":     {facts{open: true, machine: true, joined: true, outOfService: true}, silent},
		"the schedule closes":              {facts{machine: true, joined: true, ready: true}, leaving},
		"it closes on a silent Node":       {facts{machine: true, joined: true, kubeletSilentFor: time.Hour}, leaving},
		"broken":                           {facts{open: true, machine: true, replacing: true}, leaving},
		"it may not join":                  {facts{open: true, machine: true, withdrawn: true}, leaving},
		"the Cluster is deleted":           {facts{open: true, machine: true, clusterDeleted: true}, leaving},
		"a restore brings a held Machine":  {facts{open: true, machine: true, heldOut: true}, leaving},
		"an invalid schedule":              {facts{machine: true, fault: true}, stalled},
		"an invalid schedule, disabled":    {facts{machine: true, fault: true, disabled: true}, leaving},
		"an invalid schedule, deleted":     {facts{machine: true, fault: true, deleted: true}, leaving},
		"the Machine is deleted":           {facts{machine: true, machineDeleted: true, fault: true}, deleting},
		"the broken Machine is deleted":    {facts{open: true, machine: true, machineDeleted: true, replacing: true}, deleting},
		"the Machine is deleted while due": {facts{open: true, machine: true, machineDeleted: true, ready: true}, rejoining},
		"kill switch, whatever else":       {facts{machine: true, machineDeleted: true, fault: true, deleted: true, killSwitch: true}, terminating},
	} {
		require.Equal(t, tt.want, decide(tt.facts), name)
		tested[tt.want] = true
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(tested)), slices.Collect(maps.Keys((&Reconciler{}).lifecycle())), "each state has a row and a case here")
}
