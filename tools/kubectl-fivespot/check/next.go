package check

import (
	"regexp"
	"slices"
	"strings"
)

// forChild begins a command for a child cluster, and childKubeconfig ends it. The placeholder makes the
// command fail as printed, because the user's context is the management cluster.
const (
	forChild        = "on the child cluster: "
	childKubeconfig = " --kubeconfig CHILD"
)

// inNamespace ends a command for a machine. With -A it remains a placeholder, because one finding
// can cover several namespaces.
const inNamespace = " -n NAMESPACE"

// withNamespace fills in the checked namespace, which may differ from that of the user's context.
func (c *Checker) withNamespace(findings []Finding) []Finding {
	if c.Namespace == "" {
		return findings
	}
	for i, f := range findings {
		findings[i].Next = strings.ReplaceAll(f.Next, inNamespace, " -n "+c.Namespace)
	}
	return findings
}

// Flag is a flag of kubectl with which the user has chosen the management cluster.
type Flag struct{ Name, Value string }

// WithFlags returns a copy of the report in which every command for the management cluster has the
// flags. A user who copies one would otherwise change the cluster of the current context.
func (r Report) WithFlags(flags []Flag) Report {
	// kubectl refuses flags before the name of a plugin, and clusterctl before that of a command.
	commands := regexp.MustCompile(`(` + forChild + `)?\b(kubectl fivespot [a-z]+|kubectl |clusterctl (describe )?[a-z]+)`)
	r.Findings = slices.Clone(r.Findings)
	for i, f := range r.Findings {
		r.Findings[i].Next = commands.ReplaceAllStringFunc(f.Next, func(command string) string { return WithFlags(command, flags) })
	}
	return r
}

// WithFlags adds flags to the start of a command, such as "kubectl ", unless it is for a child cluster.
func WithFlags(command string, flags []Flag) string {
	if strings.HasPrefix(command, forChild) {
		return command
	}
	program := strings.TrimSpace(command)
	words := []string{program}
	for _, flag := range flags {
		name := flag.Name
		if strings.HasPrefix(program, "clusterctl") {
			name = map[string]string{"kubeconfig": "kubeconfig", "context": "kubeconfig-context"}[name]
		}
		if name != "" {
			words = append(words, "--"+name+"="+Quoted(flag.Value))
		}
	}
	return strings.Join(words, " ") + command[len(program):]
}

// Quoted returns a text as one word of a POSIX shell.
func Quoted(text string) string {
	if plain, _ := regexp.MatchString(`^[\w@%+=:,./-]+$`, text); plain {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
