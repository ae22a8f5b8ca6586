package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/schedule"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/internal/help"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

// statusResult is what `status` shows.
type statusResult struct {
	Phases map[v1beta1.Phase]int `json:"phases"`
	Left   []removedMachine      `json:"left"`
	// Errors are the machines that need a person.
	Errors []note `json:"errors"`
	// NotWoken are the machines with the condition WakeSuspended.
	NotWoken []note `json:"notWoken,omitempty"`
}

// removedMachine is a machine that was removed without drain.
type removedMachine struct {
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	LeftAt    time.Time `json:"leftAt"`
	Reason    string    `json:"reason"`
	// ReturnsAt is when the machine may join again, if that is known.
	ReturnsAt *time.Time `json:"returnsAt,omitempty"`
	// Returns is ReturnsAt as text, or the condition for the return.
	Returns string `json:"returns"`
}

func (p *plugin) statusCommand() *cobra.Command {
	return p.inAllNamespaces(&cobra.Command{
		Use:   "status",
		Short: "Show phases, errors, and the machines that left today",
		Long: `Count the machines by phase, and list:
  - machines that were removed without a drain today, or earlier if they are
    still out, with the time, the reason and the time of their return
  - machines that need attention
  - machines whose Wake-on-LAN is suspended by /etc/5spot/keep`,
		Example: `  kubectl fivespot status -n team-a
  kubectl fivespot status -A -o wide   # also list every machine`,
		Args: help.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return p.status(cmd.Context()) },
	})
}

func (p *plugin) status(ctx context.Context) error {
	m, err := p.machines(viewRole)
	if err != nil {
		return err
	}
	all, err := m.list(ctx, "")
	if err != nil {
		return err
	}
	found := newStatusResult(all, p.now())
	if len(all) == 0 {
		return p.print(found, m.writeEmpty)
	}
	return p.print(found, func(to io.Writer) error {
		if err := found.write(to, p.screen); err != nil || p.output != "wide" {
			return err
		}
		rows := [][]string{{"NAMESPACE", "NAME", "CLUSTER", "PHASE", "MESSAGE"}}
		for _, sm := range all {
			rows = append(rows, []string{sm.Namespace, sm.Name, sm.Spec.ClusterName, string(cmp.Or(sm.Status.Phase, v1beta1.PhasePending)), sm.Status.Message})
		}
		fmt.Fprintln(to)
		return table(to, rows)
	})
}

// newStatusResult counts the machines by phase. It collects those that were removed without drain
// today, or earlier and are still out.
func newStatusResult(machines []v1beta1.ScheduledMachine, now time.Time) statusResult {
	found := statusResult{Phases: map[v1beta1.Phase]int{}, Left: []removedMachine{}, Errors: []note{}}
	year, month, day := now.Date()
	midnight := time.Date(year, month, day, 0, 0, 0, 0, now.Location())
	for i := range machines {
		sm := &machines[i]
		found.Phases[cmp.Or(sm.Status.Phase, v1beta1.PhasePending)]++
		if problem := status.NeedsPerson(&sm.Status, now); problem != nil {
			found.Errors = append(found.Errors, note{sm.Namespace, sm.Name, problem.Message, problem.Reason})
		}
		if c := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionWakeSuspended); c != nil {
			found.NotWoken = append(found.NotWoken, note{sm.Namespace, sm.Name, c.Message, "refused because of " + check.WakeSuspensionCause(sm)})
		}
		last := lastRemoval(&sm.Status)
		if last == nil || last.ObservedAt.Time.Before(midnight) && !sm.Status.Reclaim.Holds() && !sm.Spec.KillSwitch {
			continue
		}
		left := removedMachine{Namespace: sm.Namespace, Name: sm.Name, LeftAt: last.ObservedAt.In(now.Location()), Reason: last.reason}
		left.ReturnsAt, left.Returns = returns(sm, now)
		found.Left = append(found.Left, left)
	}
	slices.SortStableFunc(found.Left, func(a, b removedMachine) int { return a.LeftAt.Compare(b.LeftAt) })
	return found
}

func (f statusResult) write(to io.Writer, s screen) error {
	phases := [][]string{{"PHASE", "MACHINES"}}
	for _, phase := range slices.Sorted(maps.Keys(f.Phases)) {
		phases = append(phases, []string{string(phase), strconv.Itoa(f.Phases[phase])})
	}
	if err := table(to, phases); err != nil {
		return err
	}
	return errors.Join(f.writeLeft(to, s), writeSection(to, s, "ERROR", f.Errors), writeSection(to, s, "NOT WOKEN", f.NotWoken))
}

func writeSection(to io.Writer, s screen, heading string, notes []note) error {
	if len(notes) == 0 {
		return nil
	}
	fmt.Fprintln(to)
	return s.notes(to, heading, notes)
}

func (f statusResult) writeLeft(to io.Writer, s screen) error {
	if len(f.Left) == 0 {
		_, err := fmt.Fprintln(to, "\nNo machine was reclaimed today.")
		return err
	}
	fmt.Fprintln(to)
	if s > 0 && len(f.Left) > screenRows {
		fmt.Fprintf(to, "The last %d of %d machines that left; -o wide shows all:\n", screenRows/2, len(f.Left))
		f.Left = f.Left[len(f.Left)-screenRows/2:]
	}
	left := [][]string{{"NAMESPACE", "NAME", "LEFT", "REASON", "RETURNS"}}
	for _, d := range f.Left {
		left = append(left, []string{d.Namespace, d.Name, d.LeftAt.Format(minutes), d.Reason, d.Returns})
	}
	return s.table(to, left)
}

// returns returns when a removed machine may join again, if that is known, and a text for the
// table.
func returns(sm *v1beta1.ScheduledMachine, now time.Time) (*time.Time, string) {
	record := sm.Status.Reclaim
	switch {
	case sm.Status.Phase == v1beta1.PhaseActive || !record.Holds() && sm.Status.NodeRef != nil:
		return nil, "is back"
	case !record.Holds():
		return joins(sm, now, now)
	case !sm.Spec.Returns() || record.ReturnsAt == nil:
		return nil, "with kubectl fivespot return"
	}
	return joins(sm, record.ReturnsAt.Time, now)
}

// joins returns the first time, not before from, at which the spec allows the machine to join, and
// a text for the table.
func joins(sm *v1beta1.ScheduledMachine, from, now time.Time) (*time.Time, string) {
	spec := &sm.Spec
	if spec.KillSwitch {
		return nil, "when spec.killSwitch is false"
	}
	if field := spec.DisabledBy(); field != "" {
		return nil, "when " + field + " is true"
	}
	parsed, err := schedule.Parse(spec.Schedule)
	if err != nil {
		return nil, "when spec.schedule is corrected"
	}
	at, ok := parsed.FirstActive(from)
	if !ok && spec.Schedule.IsReference() {
		if at, ok = firstActiveByStatus(&sm.Status, from, now); !ok {
			return nil, "from " + from.In(now.Location()).Format(minutes) + ", when " + spec.Schedule.Name + " is active"
		}
	}
	if !ok {
		return nil, "never: its schedule does not open again"
	}
	at = at.In(now.Location())
	if at.After(now) {
		return &at, at.Format(minutes)
	}
	return &at, "now"
}

// firstActiveByStatus stands in for a referenced schedule, which owners may not read.
func firstActiveByStatus(status *v1beta1.ScheduledMachineStatus, from, now time.Time) (time.Time, bool) {
	if status.InSchedule && (!from.After(now) || status.NextCleanup != nil && status.NextCleanup.After(from)) {
		return from, true
	}
	if next := status.NextActivation; next != nil && !next.Time.Before(from) {
		return next.Time, true
	}
	return time.Time{}, false
}
