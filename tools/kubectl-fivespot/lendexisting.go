package main

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// unchanged is a difference between the flags and an existing machine, and the way to remove it.
type unchanged struct {
	fields, advice string
	// verb and arguments form the kubectl command. verb is empty if there is no such command.
	verb, arguments string
}

// differenceNotes names the fields in which existing machines differ from the flags or the inventory.
// Machines with the same difference share a note.
func (o *lendOptions) differenceNotes(cmd *cobra.Command, machines []*lend.Machine) (notes []string) {
	var order []unchanged
	names := map[unchanged][]string{}
	for _, m := range machines {
		if !m.Exists {
			continue
		}
		for _, u := range o.unchangedIn(cmd, m) {
			if names[u] == nil {
				order = append(order, u)
			}
			names[u] = append(names[u], m.GetName())
		}
	}
	for _, u := range order {
		note := fmt.Sprintf("Warning: not changed in %s, because existing machines keep their spec: %s; %s", some(names[u]), u.fields, u.advice)
		if u.verb != "" {
			note += fmt.Sprintf("\n  %s-n %s %s sm %s --field-manager=5spot%s",
				check.WithFlags("kubectl ", clusterFlags(cmd)), machines[0].GetNamespace(), u.verb, strings.Join(names[u], " "), u.arguments)
		}
		notes = append(notes, note)
	}
	return notes
}

func (o *lendOptions) unchangedIn(cmd *cobra.Command, m *lend.Machine) (found []unchanged) {
	d, err := m.Difference(func(stored lend.Model) error { return o.applyToExisting(cmd, stored) })
	if err != nil {
		return []unchanged{{fields: "all fields", advice: "the flags do not fit the stored spec: " + err.Error()}}
	}
	if d.Fields != nil {
		found = append(found, unchanged{
			fields: strings.Join(d.Fields, ", "), advice: patchAdvice(d.RemovedPrograms),
			verb: "patch", arguments: " --type=merge -p " + check.Quoted(d.Patch),
		})
	}
	if d.Files {
		found = append(found, unchanged{
			fields: "spec.bootstrapSpec.spec.files", advice: "--dry-run=client -o yaml shows the new files; add them in Git, or with:", verb: "edit",
		})
	}
	if d.Cluster {
		found = append(found, unchanged{fields: "spec.clusterName", advice: "this field is immutable, so delete the ScheduledMachine and lend the host again"})
	}
	return found
}

// patchAdvice returns the text before a patch command. It names the programs that the patch removes,
// because they may have been added for the machine's owner.
func patchAdvice(removed []string) string {
	const advice = "make the change in Git, or run:"
	if len(removed) == 0 {
		return advice
	}
	var quoted []string
	for _, entry := range removed {
		quoted = append(quoted, strconv.Quote(entry))
	}
	return "the change removes " + strings.Join(quoted, ", ") + " from killIfCommands, which the owner may rely on. If that is intended, " + advice
}

// applyToExisting applies the flags that are the same for all hosts to the copy of a stored machine.
func (o *lendOptions) applyToExisting(cmd *cobra.Command, stored lend.Model) error {
	sm, err := stored.Typed()
	if err != nil {
		return err
	}
	// The flag also sets returnAfter, which may have been edited since.
	if cmd.Flags().Changed("lend-while-locked") && o.whileLocked != sm.Spec.LendWhileLocked {
		err = stored.LendWhileLocked(o.whileLocked, o.like != "")
	}
	return cmp.Or(err, o.setFields(stored), stored.Use(o.sources))
}
