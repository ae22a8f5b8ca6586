package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

// selection selects the machines to return, by name or by all other criteria.
type selection struct {
	names    []string
	all      bool
	selector string
	program  string
}

// result is what `return` did to a machine.
type result struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Returned  bool   `json:"returned"`
	Message   string `json:"message"`
	group     string
}

func (p *plugin) returnCommand() *cobra.Command {
	s := selection{}
	command := &cobra.Command{
		Use:   "return (NAME... | -l SELECTOR | --program ENTRY | --all)",
		Short: "Return machines to their schedules after a reclaim",
		Long: `Return reclaimed machines to their schedules, regardless of spec.afterReclaim.
A returned machine joins its cluster when its schedule is open and none of the
programs in spec.killIfCommands is running.

If you select a machine by name, the command also re-enables Wake-on-LAN if
/etc/5spot/keep suspended it.`,
		Example: `  kubectl fivespot return ws-1
  kubectl fivespot return -A --program java   # "java" was in killIfCommands by mistake`,
		ValidArgsFunction: completeWith(p.machineNames),
		RunE: func(cmd *cobra.Command, names []string) error {
			s.names = names
			return p.returnMachines(cmd.Context(), s)
		},
	}
	flags := command.Flags()
	flags.BoolVar(&s.all, "all", false, "Return all machines of the namespace")
	flags.StringVarP(&s.selector, "selector", "l", "", "Return the machines with these labels, for example team=a")
	flags.StringVar(&s.program, "program", "", "Return the machines that were reclaimed because of this entry of killIfCommands")
	return p.inAllNamespaces(command)
}

func (s selection) check(allNamespaces bool) error {
	several := s.all || s.selector != "" || s.program != ""
	switch {
	case len(s.names) == 0 && !several:
		return errors.New("no machine selected; give names, --selector, --program or --all")
	case len(s.names) > 0 && several:
		return errors.New("names cannot be combined with --selector, --program or --all")
	case len(s.names) > 0 && allNamespaces:
		return errors.New("names cannot be combined with -A; use -n to choose a namespace")
	}
	return nil
}

// returnMachines releases the selected machines. After an error it continues with the others.
func (p *plugin) returnMachines(ctx context.Context, s selection) error {
	if err := s.check(p.allNamespaces); err != nil {
		return err
	}
	m, err := p.machines(editRole)
	if err != nil {
		return err
	}
	selected, err := s.find(ctx, m)
	errs := []error{err}
	results := []result{}
	if err == nil && len(selected) == 0 {
		return p.print(results, m.writeEmpty)
	}
	for i := range selected {
		done, err := p.returnMachine(ctx, m, &selected[i], len(s.names) > 0)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		results = append(results, done)
	}
	if len(results) > 0 {
		errs = append(errs, p.print(results, func(to io.Writer) error { return p.writeResults(to, results) }))
	}
	return errors.Join(errs...)
}

func (p *plugin) writeResults(to io.Writer, results []result) error {
	var notes []note
	for _, r := range results {
		notes = append(notes, note{r.Namespace, r.Name, r.Message, r.group})
	}
	return p.screen.notes(to, "RESULT", notes)
}

// find reads the selected machines. If some of them cannot be read, it returns the others and an
// error.
func (s selection) find(ctx context.Context, m machines) ([]v1beta1.ScheduledMachine, error) {
	if len(s.names) == 0 {
		return s.filter(ctx, m)
	}
	var found []v1beta1.ScheduledMachine
	var errs []error
	for _, name := range s.names {
		sm, err := m.get(ctx, m.namespace, name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		found = append(found, *sm)
	}
	return found, errors.Join(errs...)
}

func (s selection) filter(ctx context.Context, m machines) ([]v1beta1.ScheduledMachine, error) {
	found, err := m.list(ctx, s.selector)
	if err != nil || s.program == "" {
		return found, err
	}
	entries := append(reclaim.ConfigFor([]string{s.program}).Entries(), s.program) // a reason has no comm: and no quotes
	found = slices.DeleteFunc(found, func(sm v1beta1.ScheduledMachine) bool {
		return !sm.Status.Reclaim.Holds() || !slices.Contains(entries, reclaim.MatchedProgram(sm.Status.Reclaim.Reason))
	})
	if len(found) == 0 {
		return nil, fmt.Errorf("no ScheduledMachine in %s is on hold after a reclaim by %q", m.place(), s.program)
	}
	return found, nil
}

// returnMachine ends a hold, or else a suspension of the waking. That needs the machine's name:
// otherwise a script with --all would wake each night the hosts that their owners keep.
func (p *plugin) returnMachine(ctx context.Context, m machines, sm *v1beta1.ScheduledMachine, named bool) (result, error) {
	suspension := sm.Status.WakeSuspension()
	if suspension == "" || sm.Status.Reclaim.Holds() {
		return p.release(ctx, m, sm)
	}
	done := result{Namespace: sm.Namespace, Name: sm.Name}
	if !named {
		done.Message = "unchanged, because Wake-on-LAN is suspended by " + check.WakeSuspensionCause(sm) + "; name the machine to re-enable it"
		return done, nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, v1beta1.ReleaseAnnotation, suspension)
	if err := m.Patch(ctx, sm, client.RawPatch(types.MergePatchType, patch)); err != nil {
		return done, m.explain(err)
	}
	done.Returned, done.Message = true, "returned; Wake-on-LAN re-enabled; the machine joins unless "+reclaim.KeepPath+" still exists"
	return done, nil
}

// release ends the hold that sm shows. The patch requires the object that was read, so a later
// reclaim is not released.
func (p *plugin) release(ctx context.Context, m machines, sm *v1beta1.ScheduledMachine) (result, error) {
	done := result{Namespace: sm.Namespace, Name: sm.Name}
	for shown := sm.Status.Reclaim; ; {
		record := sm.Status.Reclaim
		switch {
		case !record.Holds():
			state := strings.TrimSuffix(string(sm.Status.Phase)+", "+sm.Status.Message, ", ")
			done.group = "unchanged, because it is not on hold"
			done.Message = done.group + ": " + state
			return done, nil
		case record.ID != shown.ID:
			done.Message = "not returned, because it was reclaimed again meanwhile: " + record.Reason
			return done, nil
		}
		patch, err := releasePatch(sm)
		if err != nil {
			return done, err
		}
		err = m.Patch(ctx, sm, client.RawPatch(types.MergePatchType, patch))
		if err == nil {
			done.Returned, done.Message = true, "returned; joins "+joinsAfterRelease(sm, p.now())
			return done, nil
		}
		if !apierrors.IsConflict(err) {
			return done, m.explain(err)
		}
		if sm, err = m.get(ctx, sm.Namespace, sm.Name); err != nil {
			return done, err
		}
	}
}

// joinsAfterRelease returns when a released machine joins. Only the host knows whether the cause of the
// reclaim is gone, so with an open schedule it names the condition instead of a time.
func joinsAfterRelease(sm *v1beta1.ScheduledMachine, now time.Time) string {
	at, when := joins(sm, now, now)
	switch {
	case at == nil || at.After(now):
		return when
	case strings.HasPrefix(sm.Status.Reclaim.Reason, "keep:"):
		return "as soon as " + reclaim.KeepPath + " is deleted from the host"
	case len(sm.Spec.KillIfCommands) == 0:
		return when
	}
	when = "as soon as no program of spec.killIfCommands runs"
	program := reclaim.MatchedProgram(sm.Status.Reclaim.Reason)
	if slices.Contains(reclaim.ConfigFor(sm.Spec.KillIfCommands).Entries(), program) {
		when += fmt.Sprintf(", such as %q", program)
	}
	if sm.Spec.LendWhileLocked {
		when += ", or the screen is locked"
	}
	return when
}

// releasePatch releases a machine, and enables its schedule if the controller disabled it for this
// reclaim.
func releasePatch(sm *v1beta1.ScheduledMachine) ([]byte, error) {
	patch := map[string]any{"metadata": map[string]any{
		"resourceVersion": sm.ResourceVersion,
		"annotations":     map[string]any{v1beta1.ReleaseAnnotation: sm.Status.Reclaim.ID},
	}}
	if sm.ScheduleDisabledByReclaim() {
		patch["spec"] = sm.Spec.EnabledPatch(true)
	}
	return json.Marshal(patch)
}
