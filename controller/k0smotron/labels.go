package k0smotron

import (
	"fmt"
	"regexp"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Computed stands for each part of a label that only the host knows, such as $(hostname).
const Computed = "$"

// KubeletLabels returns the labels that the args of a K0sWorkerConfig pass to the kubelet.
func KubeletLabels(sm *v1beta1.ScheduledMachine) map[string]string {
	if !isKind(sm.Spec.BootstrapSpec, workerConfigKind) {
		return nil
	}
	args, _ := listOf(specOf(sm.Spec.BootstrapSpec), "args")
	words := shellWords(withPlaceholders(fmt.Sprintln(args...)))
	// k0s adds up all --labels, but the last --node-labels in the kubelet's flags replaces them.
	list := strings.Join(valuesOf("--labels", words), ",")
	for _, flag := range regexp.MustCompile(`--node-labels[= ](\S*)`).FindAllStringSubmatch(strings.Join(words, " "), -1) {
		list = flag[1]
	}
	labels := map[string]string{}
	for label := range strings.SplitSeq(list, ",") {
		if key, value, _ := strings.Cut(label, "="); label != "" {
			labels[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return labels
}

// withPlaceholders puts Computed in place of what the shell, cloud-init or systemd would replace. If
// such a part prints flags for labels, those flags stay. Each ends in Computed, because the command
// may append to its last label.
func withPlaceholders(line string) string {
	const (
		nested    = `\$\(([^()]|\(([^()]|\([^()]*\))*\))*\)` // $(…), with two levels of inner parentheses
		template  = `\{\{.*?\}\}`
		specifier = `%\w`
	)
	computed := regexp.MustCompile(nested + `|` + substitution + `|` + template + `|` + specifier)
	labelFlag := regexp.MustCompile(`--(node-)?labels[= ][\w./=,$-]+`)
	return computed.ReplaceAllStringFunc(line, func(part string) string {
		if !strings.Contains(part, "-labels") {
			return Computed
		}
		command := withoutQuotes(withPlaceholders(part[1 : len(part)-1]))
		return strings.Join(labelFlag.FindAllString(command, -1), Computed+" ") + Computed
	})
}

// shellWords splits a command line, and removes its quotes and backslashes.
func shellWords(line string) []string {
	word := regexp.MustCompile(`(\\.|"[^"]*"|'[^']*'|[^\s;&|<>])+`)
	words := word.FindAllString(strings.ReplaceAll(line, "\\\n", ""), -1)
	for i := range words {
		words[i] = strings.NewReplacer(`\\`, `\`, `\`, "").Replace(withoutQuotes(words[i]))
	}
	return words
}

// valuesOf returns the values of a flag that may be repeated.
func valuesOf(flag string, words []string) (values []string) {
	for i, word := range words {
		value, joined := strings.CutPrefix(word, flag+"=")
		followsFlag := i > 0 && words[i-1] == flag
		if joined || followsFlag {
			values = append(values, value)
		}
	}
	return values
}
