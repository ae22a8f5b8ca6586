package childcluster

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func names(machines []*v1beta1.ScheduledMachine) []string {
	names := []string{}
	for _, sm := range machines {
		names = append(names, sm.Name)
	}
	return names
}

func TestOwnersOf_FindsByNameAndByStatus(t *testing.T) {
	renamed, reclaimed, killed := scheduled("ws-2", "child"), scheduled("ws-3", "child"), scheduled("ws-4", "child")
	renamed.Status.NodeRef = &v1beta1.NodeReference{Name: "laptop"}
	reclaimed.Status.Reclaim = &v1beta1.ReclaimStatus{NodeName: "desk"}
	killed.Status.Termination = &v1beta1.Removal{NodeName: "desk"}
	c := management(t, scheduled("ws-1", "child"), renamed, reclaimed, killed, scheduled("laptop", "another"))
	for node, want := range map[string][]string{
		"ws-1": {"ws-1"}, "ws-2": {"ws-2"}, "laptop": {"ws-2"}, "desk": {"ws-3", "ws-4"}, "stranger": {},
	} {
		owners, err := OwnersOf(t.Context(), c, keyOf("child"), node)
		require.NoError(t, err)
		require.ElementsMatch(t, want, names(owners), node)
	}
}

// counting counts the ScheduledMachines that are listed.
type counting struct {
	client.Reader
	listed int
}

func (c *counting) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	err := c.Reader.List(ctx, into, opts...)
	c.listed += len(into.(*v1beta1.ScheduledMachineList).Items)
	return err
}

func TestMachinesOf_ExcludesOtherClusters(t *testing.T) {
	c := &counting{Reader: management(t, scheduled("ws-1", "child"), scheduled("ws-2", "another"), scheduled("ws-3", "another"))}
	machines, err := MachinesOf(t.Context(), c, keyOf("child"))
	require.NoError(t, err)
	require.Equal(t, []string{"ws-1"}, names(machines))
	require.Equal(t, 1, c.listed)
	machines, err = MachinesOf(t.Context(), c, keyOf("unused"))
	require.NoError(t, err)
	require.Empty(t, machines)
}
