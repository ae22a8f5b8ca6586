package compat

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/test/compat/released"
)

type object = map[string]any

func decode[T any](t *testing.T, text string) (value T) {
	require.NoError(t, yaml.Unmarshal([]byte(text), &value))
	return value
}

// crd lists each field of each served version with its type, default, values and limits.
func crd(t *testing.T, tree released.Tree) []string {
	spec := decode[struct{ Spec object }](t, tree.Read(t, "deploy/crds/5spot.finos.org_scheduledmachines.yaml")).Spec
	facts := append(leaves("names", spec["names"]), leaves("scope", spec["scope"])...)
	for _, v := range spec["versions"].([]any) {
		if version := v.(object); version["served"] == true {
			name := version["name"].(string) + " "
			facts = append(facts, schema(name, version["schema"].(object)["openAPIV3Schema"].(object))...)
			for _, column := range version["additionalPrinterColumns"].([]any) {
				facts = append(facts, fmt.Sprint(name, "column ", column.(object)["name"]))
			}
		}
	}
	return facts
}

func schema(path string, node object) []string {
	own := maps.Clone(node)
	for _, key := range []string{"description", "properties", "items", "enum", "default", "x-kubernetes-validations"} {
		delete(own, key)
	}
	facts := slices.Concat([]string{path + " is " + strings.TrimPrefix(fmt.Sprint(own), "map")},
		leaves(path+" default", node["default"]), leaves(path+" enum", node["enum"]))
	properties, _ := node["properties"].(object)
	for name, property := range properties {
		facts = append(facts, schema(path+"."+name, property.(object))...)
	}
	if items, ok := node["items"].(object); ok {
		facts = append(facts, schema(path+"[]", items)...)
	}
	return facts
}

// leaves lists "path=value" for each scalar and empty object.
func leaves(path string, value any) (facts []string) {
	if fields, ok := value.(object); ok && len(fields) > 0 {
		for key, field := range fields {
			facts = append(facts, leaves(path+"."+key, field)...)
		}
	} else if list, ok := value.([]any); ok {
		for _, element := range list {
			facts = append(facts, leaves(path, element)...)
		}
	} else if value != nil {
		facts = []string{fmt.Sprintf("%s=%v", path, value)}
	}
	return facts
}

// manifests lists the objects of each kustomization with their selectors, ports, containers and
// alerts.
func manifests(t *testing.T, tree released.Tree) (facts []string) {
	kustomize := tool(t, "kustomize")
	for _, file := range files(t, tree, "deploy", "kustomization.yaml") {
		for document := range strings.SplitSeq(tree.Run(t, kustomize, "build", filepath.Dir(file)), "\n---\n") {
			o := decode[struct {
				Kind     string
				Metadata struct{ Name, Namespace string }
				Spec     object
			}](t, document)
			name := fmt.Sprintf("%s %s in %s", o.Kind, filepath.Join(o.Metadata.Namespace, o.Metadata.Name), filepath.Dir(file))
			facts = append(facts, name)
			if selector := o.Spec["selector"]; selector != nil { // compared as a whole, because it is immutable
				facts = append(facts, fmt.Sprint(name, " selects ", selector))
			}
			facts = append(facts, find(strings.Join(leaves("", o.Spec), "\n"),
				`(?m)^[\w.]*\.(ports\.\w+|containers\.name|nodeSelector\.[^=]+|rules\.alert)=(.*)$`, name+" $1=$2")...)
		}
	}
	return facts
}

func chartValues(t *testing.T, tree released.Tree) (facts []string) {
	for _, file := range files(t, tree, "tools/charts", "/values.yaml") {
		chart := decode[struct{ Name string }](t, tree.Read(t, filepath.Dir(file)+"/Chart.yaml"))
		facts = append(facts, leaves(chart.Name+" ", decode[object](t, tree.Read(t, file)))...)
	}
	return facts
}
