package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

func printNotes(cmd *cobra.Command, notes ...[]string) {
	for _, note := range slices.Concat(notes...) {
		cmd.PrintErrln(printable(note))
	}
}

// columnNotes returns the columns that were used. Port and User get a warning, because in the lists
// of other programs they are the port of a switch and the person at the desk.
func (o *lendOptions) columnNotes(titles map[string]string) (notes []string) {
	var used []string
	for _, field := range slices.Sorted(maps.Keys(titles)) {
		title := titles[field]
		used = append(used, fmt.Sprintf("%s=%.40q", field, title))
		meaning := map[string]string{inventory.Port: "the SSH port", inventory.User: "the SSH login, with sudo"}[field]
		if meaning != "" && o.columns[field] == "" && title != field && !strings.Contains(strings.ToLower(title), "ssh") {
			notes = append(notes, fmt.Sprintf("Warning: the column %.40q is used as %s, and --%s only fills its empty cells; to ignore it, give --column %[3]s=",
				title, meaning, field))
		}
	}
	if len(used) == 0 {
		return nil
	}
	return slices.Insert(notes, 0, "Columns used: "+strings.Join(used, " "))
}

// lowerLogins undoes the capitals that spreadsheets add, as in Admin and ADMIN. It keeps SvcLend, and
// what was typed on the command line.
func (o *lendOptions) lowerLogins(hosts []inventory.Host) (notes []string) {
	camelCase, typed := regexp.MustCompile(`\p{Ll}\p{Lu}`), inventory.Clean(*o.host[inventory.User])
	for i, host := range hosts {
		if lower := strings.ToLower(host.User); o.from != "" && host.User != lower && host.User != typed && !camelCase.MatchString(host.User) {
			hosts[i].User = lower
			notes = append(notes, fmt.Sprintf("The login %.40q is used in lower case; to keep its capitals, give it as --%s.", host.User, inventory.User))
		}
	}
	slices.Sort(notes)
	return slices.Compact(notes)
}

// wakeNotes only warns, because a router can have a permanent ARP entry or relay the packet.
func wakeNotes(hosts []inventory.Host) []string {
	var names []string
	for _, host := range hosts {
		if host.Wake != nil && inventory.IsNotBroadcast(host.Wake.Address, host.Address) {
			names = append(names, host.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []string{"Warning: the wake-address of " + some(names) + " is not a broadcast address, so packets get lost once the host has slept " +
		"for some minutes; give its subnet, for example 192.0.2.0/24."}
}

// returnNotes points out that --lend-while-locked has changed spec.returnAfter from its earlier value,
// or has kept that of --like.
func (o *lendOptions) returnNotes(model lend.Model, earlier string) []string {
	kept := model.Field("returnAfter")
	if kept != earlier {
		return []string{"Note: --lend-while-locked sets returnAfter: " + kept + " for new machines, so each reclaim keeps them out of the cluster for that long instead of 12h."}
	}
	if !o.whileLocked || kept == "" || kept == lend.ReturnAfterLocked {
		return nil
	}
	return []string{fmt.Sprintf("Note: a reclaim by unlocking the screen keeps the machine out for %.10s (the template's spec.returnAfter); %s is recommended with --lend-while-locked.", kept, lend.ReturnAfterLocked)}
}

// programNotes only warns, because some programs have such names, for example Xorg.
func (o *lendOptions) programNotes() (notes []string) {
	entries, isSet := o.entries().([]any)
	if isSet && len(entries) == 0 {
		return []string{"Warning: --programs lists no program, so the machine is never reclaimed; list the owner's programs if someone works at this host."}
	}
	// What remains of Markdown, of escaped JSON, and of a list without spaces after its dashes.
	pasted := regexp.MustCompile("^`[^`]*$|^[^`]*`$" + `|^\\"|^-comm:`)
	// Outside such a list, a word with a dash is an argument, such as -jar.
	hasDashedLines := slices.ContainsFunc(o.programs, regexp.MustCompile(`(?ms)^\s*-.*^\s*-\w|^\s*-\w.*^\s*-`).MatchString)
	dashed := regexp.MustCompile(`^-[a-z][^.=]*$`)
	for _, entry := range entries {
		name := fmt.Sprint(entry)
		if command, prefixed := reclaim.NameOnly(name); prefixed {
			name = command
		}
		switch {
		case reclaim.CheckEntry(fmt.Sprint(entry)) != nil: // Build refuses it
		case pasted.MatchString(name), hasDashedLines && dashed.MatchString(name):
			notes = append(notes, fmt.Sprintf("Warning: %.40q is matched with its punctuation; remove that if it comes from a pasted list.", entry))
		case looksLikeSeveral(name):
			notes = append(notes, fmt.Sprintf("Warning: %.40q is treated as one program; if these are several programs, separate them with commas.", name))
		case strings.Contains(name, "/"), strings.Count(name, ".") > 1: // a path, or a Java class
		case name != strings.ToLower(name):
			notes = append(notes, fmt.Sprintf("Warning: %.40q does not match %.40q; entries are case-sensitive, so write the name as ps -e shows it on the host.", name, strings.ToLower(name)))
		}
	}
	return notes
}

// looksLikeSeveral reports whether the spaces in an entry probably separate programs. They are normal
// within a path, and in a command line with an option or an interpreter.
func looksLikeSeveral(entry string) bool {
	hasPathOrClass := strings.Contains(entry, "/") || strings.Count(entry, ".") > 1
	commandLine := regexp.MustCompile(` -| run |^(\S*/)?(python|node|perl|ruby|sh|bash|wine)[\d.]* `)
	switch {
	case !strings.Contains(entry, " "):
		return false
	case !hasPathOrClass, strings.Contains(strings.ToLower(entry), " "+reclaim.NamePrefix):
		return true
	case commandLine.MatchString(entry):
		return false
	}
	spaceBesidePathOrClass := regexp.MustCompile(`/ | /| [a-z]+$|(^| )\pL\w*(\.\w+){2,}( |$)`)
	return spaceBesidePathOrClass.MatchString(entry)
}

// commentNotes warns of comments in --programs that may contain entries. In a YAML list, a comma in a
// comment is ordinary text.
func (o *lendOptions) commentNotes() (notes []string) {
	comments, yamlList := regexp.MustCompile(`(?:^|\s)(#.*)`), regexp.MustCompile(`\]\s+#|\n\s*- `)
	namePathOrClass := regexp.MustCompile(`(?i)comm:| /\S|\pL\w*(\.\pL\w*){2}`)
	for _, value := range o.programs {
		if slices.ContainsFunc(splitPrograms(value), comments.MatchString) {
			continue // the # is part of an entry
		}
		for _, found := range comments.FindAllStringSubmatch(withLineBreaks(value), -1) {
			comment := strings.TrimSpace(found[1])
			hasSeparator := strings.ContainsAny(comment[1:], ",;\t\r#") && !yamlList.MatchString(value)
			if hasSeparator || namePathOrClass.MatchString(comment) {
				notes = append(notes, fmt.Sprintf("Warning: %.60q in --programs is ignored as a comment; if it contains programs, give the list without comments.", comment))
			}
		}
	}
	return notes
}

// keptNotes points out that --for has opened machines to which the template did not apply.
func (o *lendOptions) keptNotes(machines []*lend.Machine) []string {
	var names []string
	for _, m := range machines {
		if m.Exists {
			names = append(names, m.GetName())
		}
	}
	if names == nil || o.duration == "" || o.like == "" {
		return nil
	}
	return []string{"Note: only --for applies to " + some(names) + ", because existing machines keep their spec; change it with kubectl -n " +
		machines[0].GetNamespace() + " edit sm NAME --field-manager=5spot, or in Git."}
}

// keyNotes warns if the keys that were given for existing machines are not in their Secrets.
func keyNotes(different, missing []string) []string {
	var faults []string
	add := func(secrets []string, singular, plural string) {
		if len(secrets) == 1 {
			faults = append(faults, "the Secret "+secrets[0]+" "+singular)
		} else if len(secrets) > 1 {
			faults = append(faults, "the Secrets "+some(secrets)+" "+plural)
		}
	}
	add(different, "holds a different key", "hold different keys")
	add(missing, "does not exist", "do not exist")
	if faults == nil {
		return nil
	}
	return []string{"Warning: lend does not store the SSH key of an existing machine, and " + strings.Join(faults, ", and ") +
		"; to store it, see " + check.RotationGuide}
}
