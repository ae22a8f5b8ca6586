package k0smotron

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

const kubeletArgument = "--kubelet-extra-args"

// joinOf describes the join of a host from the spec of its K0sWorkerConfig. A user who gives the
// kubelet a cgroup root also decides on its priority.
func joinOf(sm *v1beta1.ScheduledMachine, bootstrap map[string]any) hostscripts.Join {
	others, flags := splitArguments(bootstrap)
	ownCgroups := strings.Contains(flags, "--cgroup-root=") || strings.Contains(flags, "--cgroups-per-qos=false")
	remote := specOf(sm.Spec.InfrastructureSpec)
	agentCheck, _ := sm.AgentCheck()
	join := hostscripts.Join{
		Machine:         sm.Name,
		Cluster:         clusterOf(sm),
		NeedsAgent:      len(sm.Spec.KillIfCommands) > 0 && agentCheck != v1beta1.AgentCheckOff,
		HasOwner:        sm.Spec.HasOwner(),
		KillIfCommands:  sm.Spec.KillIfCommands,
		LendWhileLocked: sm.Spec.LendWhileLocked,
		Token:           fileIn(bootstrap["workingDir"], "/etc", "k0s.token"),
		Uploaded:        ownUploads(remote),
		Idle:            sm.Spec.HostPriority != v1beta1.HostPriorityNormal && !ownCgroups,
		MemoryReserve:   sm.Spec.MemoryReserve,
		Isolation:       string(sm.Spec.Isolation()),
		MACAddress:      macAddress(sm),
		Program:         fileIn(bootstrap["k0sInstallDir"], "/usr/local/bin", "k0s"),
		Download:        downloadOf(bootstrap),
		KubeletPort:     cmp.Or(option(flags, "--port", `[0-9]+`), "10250"),
	}
	arguments := fmt.Sprintln(others...)
	join.ExternalRuntime, join.Directories = strings.Contains(arguments, "--cri-socket"), directoriesOf(arguments)
	join.PortInProfile = strings.Contains(arguments, "--profile") && option(flags, "--port", `[0-9]+`) == ""
	join.OwnDiskThresholds = strings.Contains(arguments, "--profile") || strings.Contains(flags, "--eviction-hard")
	join.SystemHostname = bootstrap["useSystemHostname"] == true
	standard := regexp.MustCompile(`-root-dir[= "']+/var/lib/kubelet/?(["'\s]|$)`)
	join.StandardKubeletDirectory = standard.MatchString(arguments + flags)
	join.ControllerCleansUp = GetsCleanUp(sm)
	if bootstrap["preInstalledK0s"] != true {
		join.Overwritten = join.Program
		if join.ControllerCleansUp { // the user's clean-up commands may need k0s
			join.Created = []string{join.Program}
		}
	}
	return join
}

// ownUploads returns the files that k0smotron may upload besides the token and the user's files: the
// script of commandsAsScript, which 2.2.0 has renamed, and those for a control plane behind an ingress.
func ownUploads(remote map[string]any) []string {
	const certs = "/etc/haproxy/certs/"
	script := func(name string) string { return fileIn(remote["workingDir"], "/etc/k0smotron", name) }
	return []string{script("k0s_install.sh"), script("bootstrap.sh"), certs + "ca.crt", certs + "server.crt", certs + "server.key"}
}

func clusterOf(sm *v1beta1.ScheduledMachine) string { return sm.Namespace + "/" + sm.Spec.ClusterName }

// KubeletPort returns the kubelet's --port in spec.bootstrapSpec, or else 10250. A port that a
// worker profile sets or the shell computes is not known.
func KubeletPort(sm *v1beta1.ScheduledMachine) string {
	return joinOf(sm, specOf(sm.Spec.BootstrapSpec)).KubeletPort
}

// downloadOf returns the URL from which k0smotron's curl downloads k0s, unless the shell computes it.
func downloadOf(bootstrap map[string]any) string {
	if bootstrap["preInstalledK0s"] == true {
		return ""
	}
	given, _ := bootstrap["downloadURL"].(string)
	return regexp.MustCompile(`^https?://[\w.:/@%+=,~?-]+$`).FindString(cmp.Or(given, "https://get.k0s.sh"))
}

// option returns the last value of an option in arguments for a shell, if all of it matches a pattern.
func option(arguments, name, pattern string) string {
	options := regexp.MustCompile(name+`[= ]+((?:"[^"]*"|'[^']*'|[^\s"'])+)`).FindAllStringSubmatch(arguments, -1)
	if options == nil {
		return ""
	}
	value := withoutQuotes(options[len(options)-1][1])
	return regexp.MustCompile("^" + pattern + "$").FindString(value)
}

func withoutQuotes(text string) string { return strings.NewReplacer(`"`, "", "'", "").Replace(text) }

// directoriesOf returns the directories that k0s reset deletes, except those that the shell computes.
func directoriesOf(arguments string) []string {
	const literal = "/[^$`\\\\]*"
	data := "/var/lib/k0s"
	if strings.Contains(arguments, "--data-dir") {
		data = option(arguments, "--data-dir", literal)
	}
	var directories []string
	for _, directory := range []string{data, option(arguments, "--kubelet-root-dir", literal)} {
		if directory != "" {
			directories = append(directories, path.Clean(directory))
		}
	}
	return directories
}

func fileIn(directory any, byDefault, name string) string {
	given, _ := directory.(string)
	return path.Join(cmp.Or(given, byDefault), name)
}

// addKubeletFlags merges the flags for priority, memory, disk and DNS with the user's into one argument.
// k0smotron puts its value between double quotes in a shell command. k0s splits it at spaces, and
// uses the last of several flags with one name.
func addKubeletFlags(bootstrap map[string]any, join hostscripts.Join) {
	reserves := join.MemoryReserve == "" || strings.ContainsAny(join.MemoryReserve, "123456789")
	limitsDisk := v1beta1.HostIsolation(join.Isolation).HidesFiles()
	needsFlags := reserves || join.Idle || limitsDisk || join.MACAddress != ""
	if _, ok := listOf(bootstrap, "args"); !ok || !needsFlags {
		return
	}
	others, flags := splitArguments(bootstrap)
	if join.MACAddress != "" {
		flags = " " + hostscripts.ResolverFlag + flags
	}
	if limitsDisk {
		flags = " " + hostscripts.EvictionFlags + flags
	}
	if join.Idle {
		flags = hostscripts.CgroupFlags + flags
	}
	if reserves {
		flags = withReserve(flags, join.MemoryReserve != "")
	}
	bootstrap["args"] = slices.Concat(others, []any{kubeletArgument + `="` + strings.TrimSpace(flags) + `"`})
}

// splitArguments separates the kubelet's flags, each after a space, from the other arguments of k0s.
func splitArguments(bootstrap map[string]any) (others []any, flags string) {
	arguments, _ := listOf(bootstrap, "args")
	var b strings.Builder
	valueFollows := false
	for _, argument := range arguments {
		text, _ := argument.(string)
		value, found := strings.CutPrefix(strings.TrimSpace(text), kubeletArgument)
		if !found && !valueFollows {
			others = append(others, argument)
		} else if value != "" {
			b.WriteString(" " + strings.Trim(strings.TrimLeft(value, "= "), `"' `))
		}
		valueFollows = found && value == ""
	}
	return others, b.String()
}

// ValidateArguments returns an error if the kubelet's flags cannot be merged into one argument.
// k0smotron removes the quotes at both ends of the value, whether or not they are a pair.
func ValidateArguments(sm *v1beta1.ScheduledMachine) error {
	if !GetsJoinCheck(sm) {
		return nil
	}
	others, flags := splitArguments(specOf(sm.Spec.BootstrapSpec))
	rest := regexp.MustCompile(`\\.|`+substitution).ReplaceAllString(flags, "")
	unpaired := strings.Count(rest, `"`)%2 != 0 || strings.Count(rest, "'")%2 != 0
	if unpaired || strings.Contains(fmt.Sprint(others...), kubeletArgument) {
		return errors.New("spec.bootstrapSpec.spec.args: give " + kubeletArgument + " an item of its own, " +
			`with quotes only around its whole value, such as ` + kubeletArgument + `="--port=10260 --v=2"`)
	}
	return nil
}

// withReserve adds memory to --system-reserved, in which the last value of a resource counts. The
// user's flag wins over the default, and spec.memoryReserve wins over that flag.
func withReserve(flags string, explicit bool) string {
	const flag, memory = "--system-reserved=", "memory=" + hostscripts.ReservedMemory
	users := regexp.MustCompile(flag + `(\$\([^)]*\)|\S)+`)
	if !users.MatchString(flags) {
		return flags + " " + flag + memory
	}
	return users.ReplaceAllStringFunc(flags, func(given string) string {
		if explicit {
			return given + "," + memory
		}
		return flag + memory + "," + strings.TrimPrefix(given, flag)
	})
}
