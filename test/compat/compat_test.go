// Package compat tests the promise that what was released keeps working.
//
// A surface is a function that lists facts about a source tree, one per line. testdata has the facts
// of the released versions, each with the first release that had it. The working tree must still have
// each fact. Additions pass. "After a release" in CONTRIBUTING.md explains how to record a new one.
package compat

import (
	"cmp"
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/compat/released"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/table"
)

var record = flag.Bool("record", false, "write testdata from the released commits")

type surface func(*testing.T, released.Tree) []string

func TestReleased_KeepsWorking(t *testing.T) {
	slow.Test(t, "builds earlier releases")
	for name, facts := range map[string]surface{
		"commands": commands, "exit-codes": exitCodes, "json": jsonFields, "metrics": metrics, "crd": crd, "matching": matching,
		"config": configs, "names": names, "manifests": manifests, "chart-values": chartValues,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			golden := "testdata/" + name + ".tsv"
			if *record {
				write(t, golden, facts)
			}
			now := facts(t, released.Current(t))
			promised := rows(t, golden)
			require.NotEmpty(t, promised)
			report(t, name, slices.DeleteFunc(promised, func(row table.Row) bool { return slices.Contains(now, row["fact"]) }))
		})
	}
}

func TestReleased_GoAPIStaysCompatible(t *testing.T) {
	slow.Test(t, "builds earlier releases")
	t.Parallel()
	apidiff, current := tool(t, "apidiff"), released.Current(t)
	var broken []table.Row
	for _, commit := range released.Commits() {
		old := released.Checkout(t, commit)
		for _, path := range strings.Fields(old.Run(t, "go", "list", "./api/...")) {
			for line := range strings.Lines(current.Run(t, apidiff, "-incompatible", exported(t, old, path), exported(t, current, path))) {
				broken = append(broken, table.Row{"released": commit, "fact": strings.Trim(line, "- \n")})
			}
		}
	}
	report(t, "go-api", broken)
}

// exported returns a file for apidiff with the compiler's export data of a package. With an import
// path, apidiff would check the sources of all dependencies, which takes seconds.
func exported(t *testing.T, tree released.Tree, path string) string {
	archive, err := os.ReadFile(tree.Run(t, "go", "list", "-export", "-f={{.Export}}", path))
	require.NoError(t, err)
	_, data, _ := strings.Cut(string(archive), "\n$$B\n")
	data, _, found := strings.Cut(data, "\n$$\n")
	require.True(t, found, "no export data for %s", path)
	file := t.TempDir() + "/export"
	require.NoError(t, os.WriteFile(file, []byte(path+"\n"+data), 0o600))
	return file
}

// report fails for each broken fact without an exception, and for each exception that is not needed
// or whose note is not in the changelog.
func report(t *testing.T, name string, broken []table.Row) {
	changelog := strings.Join(strings.Fields(released.Current(t).Read(t, "CHANGELOG.md")), " ")
	for _, exception := range rows(t, "testdata/exceptions.tsv") {
		if exception["surface"] != name {
			continue
		}
		before := len(broken)
		broken = slices.DeleteFunc(broken, func(row table.Row) bool { return strings.HasPrefix(row["fact"], exception["fact"]) })
		if len(broken) == before {
			t.Errorf("exceptions.tsv: %q is not needed; remove it", exception["fact"])
		}
		if !strings.Contains(changelog, exception["note"]) {
			t.Errorf("exceptions.tsv: %q needs an upgrade note in CHANGELOG.md with %q", exception["fact"], exception["note"])
		}
	}
	for _, row := range broken {
		t.Errorf("promise \"what was released keeps working\" is broken for %s: %s", row["released"], row["fact"])
	}
	if len(broken) > 0 {
		t.Log("Keep the old name as a deprecated twin. If that is impossible, add an upgrade note and a row to testdata/exceptions.tsv.")
	}
}

func write(t *testing.T, golden string, facts surface) {
	first := map[string]string{}
	for _, commit := range released.Commits() {
		for _, fact := range facts(t, released.Checkout(t, commit)) {
			first[fact] = cmp.Or(first[fact], commit)
		}
	}
	text := "released\tfact\n"
	for _, fact := range slices.Sorted(maps.Keys(first)) {
		text += first[fact] + "\t" + fact + "\n"
	}
	require.NoError(t, os.WriteFile(golden, []byte(text), 0o644))
}

func rows(t *testing.T, path string) []table.Row {
	all, err := table.Read(path)
	require.NoError(t, err)
	return all
}

// tool returns the path of a program of tools/dev.
func tool(t *testing.T, name string) string {
	skipIfShort(t)
	return released.Current(t).Run(t, "go", "tool", "-modfile=tools/dev/go.mod", "-n", name)
}

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("builds programs")
	}
}

// find returns the template, with $1 and so on expanded, for each match in the text.
func find(text, expression, template string) (found []string) {
	re := regexp.MustCompile(expression)
	for _, match := range re.FindAllStringSubmatchIndex(text, -1) {
		found = append(found, strings.TrimSpace(string(re.ExpandString(nil, template, text, match))))
	}
	return found
}
