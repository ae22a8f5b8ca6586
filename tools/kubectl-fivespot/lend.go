package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// defaultChildTimeout is short, because the answer only decides on a warning.
const defaultChildTimeout = 5 * time.Second

func (p *plugin) lend(cmd *cobra.Command, o *lendOptions, names []string) error {
	until, err := o.until(p.now())
	if err := cmp.Or(o.check(names), p.mistakenFlag(cmd), err); err != nil {
		return err
	}
	wanted, err := p.build(cmd, o, names, until)
	if err != nil {
		return err
	}
	if o.dryRun != "client" {
		if wanted, err = p.create(cmd.Context(), o, wanted, until); len(wanted) == 0 {
			return err
		}
		printNotes(cmd, p.clusterNotes(cmd, wanted), o.keptNotes(wanted), o.differenceNotes(cmd, wanted))
	} else if err := o.checkNew(wanted); err != nil {
		return err
	}
	// The output of a real run ends up in logs, so only a dry run prints keys.
	objects := []*unstructured.Unstructured{}
	for _, m := range wanted {
		if o.dryRun == "none" || m.Exists {
			m.Secret = nil
		}
		m.SetManagedFields(nil)
		objects = append(objects, m.Objects()...)
	}
	if p.structured() && len(objects) > len(wanted) {
		cmd.PrintErrln("Warning: the output contains private keys; for Git, use --ssh-secret.")
	}
	list := map[string]any{"apiVersion": "v1", "kind": "List", "items": objects}
	return errors.Join(err, p.print(list, func(to io.Writer) error { return p.writeLent(to, o, wanted, until) }))
}

// clusterNotes compares the machines with their child cluster and their Secrets. After a signal it
// returns at once, even during API discovery, which ignores the context.
func (p *plugin) clusterNotes(cmd *cobra.Command, lent []*lend.Machine) []string {
	c, err := p.connect(p.config)
	if err != nil || cmd.Context().Err() != nil {
		return nil // create reports the error, and after a signal only the result matters
	}
	machines := make([]v1beta1.ScheduledMachine, len(lent))
	for i, m := range lent {
		sm, err := m.Typed()
		if err != nil {
			return nil // writeLent reports this error
		}
		machines[i] = *sm
	}
	keys, result := lend.IgnoredKeysOf(lent), make(chan []string, 1)
	go func() {
		result <- append(p.clusterWarnings(cmd, c, machines), keyNotes(keys.Compare(cmd.Context(), c, machines[0].Namespace))...)
	}()
	select {
	case notes := <-result:
		return notes
	case <-cmd.Context().Done():
		return nil
	}
}

func (p *plugin) clusterWarnings(cmd *cobra.Command, c client.Client, machines []v1beta1.ScheduledMachine) (notes []string) {
	checker := &check.Checker{Client: c, Namespace: machines[0].Namespace}
	for _, f := range checker.Protection(cmd.Context(), machines, cmp.Or(p.childTimeout, defaultChildTimeout)).Findings {
		if len(f.Objects) > 0 {
			f.Message = some(f.Objects) + ": " + f.Message
		}
		notes = append(notes, "Warning: "+f.Message+"; "+f.Next)
	}
	for _, f := range checker.K0sVersions(cmd.Context(), machines).WithFlags(clusterFlags(cmd)).Findings {
		if len(f.Objects) == 1 {
			f.Next = strings.Replace(f.Next, " sm NAME ", " sm "+f.Objects[0]+" ", 1)
		}
		notes = append(notes, fmt.Sprintf("Warning: %s: %s; to correct it: %s", some(f.Objects), f.Message, f.Next))
	}
	return notes
}

// build returns at least one machine.
func (p *plugin) build(cmd *cobra.Command, o *lendOptions, names []string, until time.Time) ([]*lend.Machine, error) {
	if o.onlyOpens() {
		if o.dryRun == "client" {
			o.dryRun = "server" // the API server applies the patch
		}
		stored, err := p.existing(cmd.Context(), names[0], "give --address to create it")
		return []*lend.Machine{{Model: stored}}, err
	}
	found, err := o.hosts(cmd, names)
	printNotes(cmd, o.columnNotes(found.Columns), found.Notes) // a wrong column also explains an error
	if err != nil {
		return nil, err
	}
	model, err := p.model(cmd.Context(), o)
	if err != nil {
		return nil, err
	}
	returnAfter := model.Field("returnAfter")
	if cmd.Flags().Changed("lend-while-locked") { // false also replaces the model's value
		err = model.LendWhileLocked(o.whileLocked, o.like != "")
	}
	if err := cmp.Or(err, model.Use(o.sources)); err != nil {
		return nil, err
	}
	printNotes(cmd, o.lowerLogins(found.Hosts), o.zoneNotes(found.Hosts, model), wakeNotes(found.Hosts),
		o.returnNotes(model, returnAfter), o.programNotes(), o.commentNotes(), o.sources.Warnings(), model.Warnings(len(found.Hosts)))
	current, _, _ := p.config.Namespace() // a dry run needs no kubeconfig, and connect reports its errors
	zone, _ := localZone()
	return model.Build(found.Hosts, cmp.Or(cmd.Flag("namespace").Value.String(), model.GetNamespace(), current, "default"), zone, until)
}

// create validates all machines, then creates them. It returns those for which it succeeded.
func (p *plugin) create(ctx context.Context, o *lendOptions, wanted []*lend.Machine, until time.Time) ([]*lend.Machine, error) {
	c, err := p.connect(p.config)
	if err != nil {
		return nil, err
	}
	if err := lend.Validate(ctx, c, wanted[0].GetNamespace(), wanted); meta.IsNoMatchError(err) {
		return nil, errors.New("this cluster does not serve ScheduledMachines; run kubectl fivespot check")
	} else if err != nil {
		return nil, fmt.Errorf("nothing was created:\n%w", err)
	}
	if err := o.checkNew(wanted); err != nil {
		return nil, err
	}
	dryRun := o.dryRun == "server"
	if dryRun {
		c = client.NewDryRunClient(c)
	}
	var errs []error
	done := slices.DeleteFunc(wanted, func(m *lend.Machine) bool {
		var err error
		if !m.Exists {
			err = m.Create(ctx, c)
		} else if !until.IsZero() {
			err = m.Open(ctx, c, until)
		}
		if err == nil && !m.Exists && !dryRun {
			errs = append(errs, m.KeepRuntimeFields(ctx, c))
		}
		errs = append(errs, err)
		return err != nil
	})
	return done, errors.Join(errs...)
}

func (p *plugin) writeLent(to io.Writer, o *lendOptions, lent []*lend.Machine, until time.Time) error {
	var notes []note
	var defaults string
	for _, m := range lent {
		sm, err := m.Typed()
		if err != nil { // the API server has validated all other specs
			return fmt.Errorf("--like %s: %w", o.like, err)
		}
		notes = append(notes, note{Namespace: sm.Namespace, Name: sm.Name, Message: p.outcome(sm, m.Exists, until)})
		if o.like == "" && !m.Exists && defaults == "" {
			defaults = describeDefaults(sm)
		}
	}
	heading := "RESULT"
	if o.dryRun != "none" {
		heading += " (DRY RUN)"
	}
	summary := strings.TrimSpace(defaults + " " + describeZones(lent))
	if err := p.screen.notes(to, heading, notes); err != nil || summary == "" {
		return err
	}
	fmt.Fprintln(to)
	p.screen.wrap(to, "", summary)
	return nil
}

// describeDefaults returns the hours and programs of a machine that was created without --like.
func describeDefaults(sm *v1beta1.ScheduledMachine) string {
	hours := "every night from 19:00 to 7:00 and at weekends"
	if sm.Spec.Schedule.IsEmpty() {
		hours = "only this once, and has no weekly hours"
	}
	return fmt.Sprintf("%s is lent to %s %s. Programs that reclaim it: %s.",
		sm.Name, sm.Spec.ClusterName, hours, cmp.Or(strings.Join(sm.Spec.KillIfCommands, ", "), "none"))
}

func (p *plugin) outcome(sm *v1beta1.ScheduledMachine, existed bool, until time.Time) string {
	if existed && until.IsZero() {
		if sm.Spec.Schedule.IsEmpty() {
			return "unchanged, because it exists; it has no hours, so give --for, or add spec.schedule.windows: see docs/start/tutorial.md#6-continue-or-clean-up"
		}
		return "unchanged, because it exists"
	}
	verb := "created"
	if existed {
		verb = "opened"
	}
	at, when := joins(sm, p.now(), p.now())
	if at != nil && !at.After(p.now()) && len(sm.Spec.KillIfCommands) > 0 {
		when += " unless its owner uses it"
	}
	switch {
	case sm.Status.Reclaim.Holds():
		return verb + "; on hold after a reclaim: see kubectl fivespot return --help"
	case until.IsZero() || at == nil:
		return verb + "; joins " + when
	case at.After(p.now()):
		return verb + "; joins " + when + ", because today is in spec.schedule.except"
	}
	return verb + "; joins " + when + ", open until " + until.Format(minutes)
}
