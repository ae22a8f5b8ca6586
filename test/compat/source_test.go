package compat

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/compat/released"
)

// files returns the files with a suffix below a directory, which need not exist. Tests are left out.
func files(t *testing.T, tree released.Tree, directory, suffix string) (found []string) {
	require.NoError(t, fs.WalkDir(os.DirFS(string(tree)), directory, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, suffix) && !strings.Contains(path, "test/") && !strings.HasSuffix(path, "_test.go") {
			found = append(found, path)
		}
		return nil
	}))
	return found
}

func goSource(t *testing.T, tree released.Tree, directories ...string) string {
	var text strings.Builder
	for _, directory := range directories {
		for _, file := range files(t, tree, directory, ".go") {
			text.WriteString(tree.Read(t, file))
		}
	}
	return text.String()
}

// exitCodes lists the numbers. The tests of each program check when it returns which constant.
func exitCodes(t *testing.T, tree released.Tree) []string {
	return slices.Concat(
		find(goSource(t, tree, "agent"), `\b(Exit\w+) += (\d+)`, "agent $1=$2"),
		find(goSource(t, tree, "controller/hostscripts"), `\b(Status\w+) += (\d+)`, "join check $1=$2"),
		find(tree.Read(t, shellTool), `\b(NOTHING|BAD|ALREADY|CANNOT)_\w+=\d+|'exit \d+' \w+`, "shell tool $0"))
}

// names lists the keys of annotations, labels and finalizers, the reasons of events and conditions,
// and the paths on a host.
func names(t *testing.T, tree released.Tree) []string {
	source := goSource(t, tree, "api", "agent", "controller", "systemd")
	return slices.Concat(
		find(source, `= "(5spot\.finos\.org/[\w.-]+)"`, "key $1"),
		find(source, `(?m)^(?:\t|const )\w+(?: +\w+)? += "([A-Z][a-z][A-Za-z]+)"`, "name $1"),
		find(source, `= "(/(?:etc|var|usr)/[^"]*5spot[^"]*)"`, "path $1"),
		find(source, `\b(recordSchema|leaseName|UnitName) = (\S+)`, "$1 $2"),
		find(source, `\bStanding = ("[^"]+")`, "standing $1"))
}

// jsonFields lists the fields of the outputs in JSON, and of the records on a host. An output has
// a row for each name that its type has had.
func jsonFields(t *testing.T, tree released.Tree) (facts []string) {
	for _, output := range []struct{ name, directory, root string }{
		{"check", "agent/command", "report"}, {"check", "agent/cli", "report"}, {"status", "agent/cli", "status"},
		{"installed.json", "agent/installer", "Record"}, {"record.json", "agent/watch", "Record"},
		{"record.json .config", "api/reclaim", "Config"}, {"agent state", "api/reclaim", "AgentState"},
		{"plugin status", "tools/kubectl-fivespot", "statusResult"},
		{"plugin preview", "tools/kubectl-fivespot", "match"}, {"plugin preview", "tools/kubectl-fivespot", "note"},
		{"plugin return", "tools/kubectl-fivespot", "result"}, {"plugin timeline", "tools/kubectl-fivespot", "timelineResult"},
	} {
		structs := map[string]*ast.StructType{}
		for _, file := range files(t, tree, output.directory, ".go") {
			if strings.Count(file, "/") > strings.Count(output.directory, "/")+1 {
				continue
			}
			syntax, err := parser.ParseFile(token.NewFileSet(), tree.Path(file), nil, 0)
			require.NoError(t, err)
			for node := range ast.Preorder(syntax) {
				if spec, ok := node.(*ast.TypeSpec); ok {
					structs[spec.Name.Name], _ = spec.Type.(*ast.StructType)
				}
			}
		}
		if structs[output.root] != nil {
			facts = append(facts, fields(structs, output.name+" ", output.root)...)
		}
	}
	return facts
}

func fields(structs map[string]*ast.StructType, path, typeName string) (facts []string) {
	if element, is := strings.CutPrefix(typeName, "[]"); is {
		return fields(structs, path+"[]", element)
	}
	typeName = strings.TrimPrefix(typeName, "*")
	if structs[typeName] == nil {
		return []string{path + " " + typeName}
	}
	for _, field := range structs[typeName].Fields.List {
		key := ""
		if field.Tag != nil {
			key = reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json")
		}
		if len(field.Names) > 0 {
			if !field.Names[0].IsExported() {
				continue
			}
			key = "." + cmp.Or(strings.Replace(key, ",omitempty", "?", 1), field.Names[0].Name)
		}
		facts = append(facts, fields(structs, path+key, types.ExprString(field.Type))...)
	}
	return facts
}

// matching lists the rows of the table with which all matchers are tested.
func matching(t *testing.T, tree released.Tree) (facts []string) {
	for _, r := range rows(t, tree.Path("testdata/conformance/table.tsv")) {
		facts = append(facts, fmt.Sprintf("%s with %s %s is %s (%s)", r["argv"], r["commands"], r["substrings"], r["rule"],
			digest(r["kind"], r["comm"], r["cgroup"], r["pid1_cgroup"], r["verdict"])))
	}
	return facts
}

// configs lists the files that each parser is tested to accept, with content and values.
func configs(t *testing.T, tree released.Tree) (facts []string) {
	for _, r := range rows(t, tree.Path("testdata/config/table.tsv")) {
		for _, reader := range []string{"go", "script"} {
			if r[reader] == "accepted" || r[reader] == "warned" {
				facts = append(facts, fmt.Sprintf("%s accepts %s (%s)", reader, r["file"],
					digest(tree.Read(t, "testdata/config/"+r["file"]), r["commands"], r["substrings"], r["interval_ms"])))
			}
		}
	}
	return append(facts, find(goSource(t, tree, "api/reclaim"), `\bkey\w+ += "(\w+)"`, "key $1")...)
}

func digest(values ...string) string {
	return fmt.Sprintf("%.4x", sha256.Sum256(fmt.Appendf(nil, "%q", values)))
}
