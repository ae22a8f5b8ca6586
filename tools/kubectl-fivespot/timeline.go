package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/timeline"
)

// requestDelayLimit is the longest time between a request and its observation that counts as part of
// the removal. Only the request is dated by the workstation, whose clock can be hours behind.
const requestDelayLimit = 2 * time.Second

// removal is a removal without drain and its reason.
type removal struct {
	*v1beta1.Removal
	reason string
	// requested is when the Node requested the removal, or the controller observed the kill switch.
	requested time.Time
}

// start returns the time of the request if the controller's clock confirms it, and otherwise that
// of the observation.
func (r *removal) start() time.Time {
	if delay := r.ObservedAt.Sub(r.requested); delay < 0 || delay > requestDelayLimit {
		return r.ObservedAt.Time
	}
	return r.requested
}

// lacksTimes reports whether a complete removal has no time for the deletion of its Node or Machine.
func (r *removal) lacksTimes() bool {
	nodeUntimed := r.NodeUID != "" && r.NodeDeletedAt == nil
	return nodeUntimed || r.MachineDeletedAt == nil
}

// lastRemoval returns the last removal without drain, or nil.
func lastRemoval(status *v1beta1.ScheduledMachineStatus) *removal {
	reclaim, termination := status.Reclaim, status.Termination
	switch {
	case reclaim != nil && (termination == nil || !reclaim.ObservedAt.Before(&termination.ObservedAt)):
		return &removal{Removal: &reclaim.Removal, reason: reclaim.Reason, requested: reclaim.RequestedAt.Time}
	case termination != nil:
		return &removal{Removal: termination, reason: "spec.killSwitch", requested: termination.ObservedAt.Time}
	}
	return nil
}

// timelineResult is what `timeline` shows.
type timelineResult struct {
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Node      string    `json:"node"`
	Reason    string    `json:"reason"`
	Start     time.Time `json:"start"`
	// RequestedAt is by the clock of the workstation.
	RequestedAt time.Time `json:"requestedAt"`
	// Complete is false until the Machine no longer exists. Most steps are stored then.
	Complete bool   `json:"complete"`
	Steps    []step `json:"steps"`
}

type step struct {
	Name string `json:"name"`
	// Milliseconds since the start.
	Milliseconds int64     `json:"milliseconds"`
	At           time.Time `json:"at"`
}

func (p *plugin) timelineCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "timeline NAME",
		Short: "Show how long each step of a machine's last removal took",
		Long: `Show the steps of a machine's last emergency removal. Times are in milliseconds
since the Node's reclaim request, or since the controller saw spec.killSwitch.`,
		Example:           `  kubectl fivespot timeline ws-1 -n team-a`,
		Args:              help.OneArg("the name of one machine", "ws-1"),
		ValidArgsFunction: completeWith(p.machineNames),
		RunE: func(cmd *cobra.Command, names []string) error {
			return p.timeline(cmd.Context(), names[0])
		},
	}
}

func (p *plugin) timeline(ctx context.Context, name string) error {
	m, err := p.machines(viewRole)
	if err != nil {
		return err
	}
	sm, err := m.get(ctx, m.namespace, name)
	if err != nil {
		return err
	}
	last := lastRemoval(&sm.Status)
	if last == nil {
		return fmt.Errorf("ScheduledMachine %s in %s has no timeline, because it has had no emergency removal", name, m.place())
	}
	steps := timeline.Steps(last.Removal)
	found := timelineResult{
		Namespace: sm.Namespace, Name: sm.Name, Node: last.NodeName, Reason: last.reason,
		Start: last.start(), RequestedAt: last.requested, Complete: last.MachineGoneAt != nil,
	}
	for _, s := range steps {
		found.Steps = append(found.Steps, step{Name: s.Name, Milliseconds: s.At.Sub(found.Start).Milliseconds(), At: s.At})
	}
	return p.print(found, func(to io.Writer) error {
		p.screen.wrap(to, "", fmt.Sprintf("Node %s left on %s (%s):", last.NodeName, found.Start.In(p.now().Location()).Format(minutes), last.reason))
		if earlier := found.Start.Sub(last.requested); earlier > 0 {
			p.screen.wrap(to, "  ", fmt.Sprintf("The request is dated %s before the controller saw it: the workstation's clock is behind, or the request was delayed.", earlier.Round(time.Second)))
		}
		if err := timeline.Write(to, found.Start, steps); err != nil {
			return err
		}
		if !found.Complete {
			p.screen.wrap(to, "", "The Machine is still being deleted. The remaining steps are shown when it is gone.")
		} else if last.lacksTimes() {
			p.screen.wrap(to, "", "Some steps have no timestamp, because the controller changed leader or could not reach the child cluster. "+
				"The Machine may have been gone earlier.")
		}
		return nil
	})
}
