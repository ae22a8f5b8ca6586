package k0smotron

import (
	"fmt"
	"regexp"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// Computed stands for each part of a label that only the host knows, such as $(hostname).
const Computed = "$"

// KubeletLabels returns the labels that the args of a K0sWorkerConfig pass to the kubelet.
func KubeletLabels(sm *v1alpha1.ScheduledMachine) map[string]string {
	if !isKind(sm.Spec.BootstrapSpec, workerConfigKind) {
		return nil
	}
	args, _ := listOf(specOf(sm.Spec.BootstrapSpec), "args")
	words := shellWords(fmt.Sprintln(args...))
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

// shellWords splits a command line, removes its quotes, and puts Computed in place of what the shell,
// cloud-init or systemd would replace.
func shellWords(line string) []string {
	const template, specifier, escape = `\{\{.*?\}\}`, `%\w`, `\\.`
	computed := regexp.MustCompile(strings.Join([]string{substitution, template, specifier, escape}, "|"))
	word := regexp.MustCompile(`("[^"]*"|'[^']*'|[^\s;&|<>])+`)
	words := word.FindAllString(computed.ReplaceAllLiteralString(line, Computed), -1)
	for i := range words {
		words[i] = withoutQuotes(words[i])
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
