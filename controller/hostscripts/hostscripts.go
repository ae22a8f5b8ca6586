// Package hostscripts has the shell scripts that run on a workstation before it joins a cluster,
// while it is lent and when it is cleaned, and the files and commands that k0smotron's
// K0sWorkerConfig and RemoteMachine need to run them. It does no I/O.
package hostscripts

import (
	"embed"
	"path"
	"slices"
	"strconv"
	"strings"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Exit statuses of DownloadCommand and StartedCommand.
const (
	StatusNoDownload  = 80
	StatusK0sExits    = 81
	StatusCgroupV1    = 82
	StatusNoAPIServer = 83
)

// StatusNoAddress means that the Node got no dedicated IP. Only the script from the sample of 1.5.0
// exits with it.
const StatusNoAddress = 84

// Commands that find out why a join fails. They run from the record of the host, because the guard
// removes the uploaded files when k0s starts.
const (
	// DownloadCommand is the last command before k0s is downloaded.
	DownloadCommand = "sh /var/lib/5spot-host/start.sh download"
	// StartedCommand is the last command after k0s is started.
	StartedCommand = "sh /var/lib/5spot-host/start.sh k0s"
)

// JoinCommand decides whether the machine may join, and prepares it. It is the first command that
// runs after JoinFiles are written.
const JoinCommand = "sh " + directory + "/join.sh"

// directory is on a tmpfs, so that nothing remains on the disk of a machine that never joined.
const directory = "/run/5spot-join"

// mode is the mode of the files. k0smotron 2.1.0 also gives it to their directory.
const mode = "0700"

// Values for the kubelet's arguments that depend on the host. JoinCommand writes them, and the shell
// that runs `k0s install` inserts them.
const (
	// CgroupFlags puts the kubelet and its pods into the idle slice. It is empty without systemd.
	CgroupFlags = "$(cat " + directory + "/cgroup-flags)"
	// ReservedMemory is Join.MemoryReserve as a quantity.
	ReservedMemory = "$(cat " + directory + "/reserved-memory)"
	// EvictionFlags make the kubelet evict pods before they use more than half of the free disk space.
	EvictionFlags = "$(cat " + directory + "/eviction-flags)"
)

//go:embed *.sh
var scripts embed.FS

// Join describes how a host joins. All values reach the host as data that no shell evaluates.
type Join struct {
	Machine string
	// Cluster is the namespace and name of the Machine's cluster, as "team-a/child".
	Cluster        string
	KillIfCommands []string
	// HasOwner means that the machine is not a server.
	HasOwner bool
	// NeedsAgent means that the guard watches for the owner until an agent has armed.
	NeedsAgent bool
	// LendWhileLocked is spec.lendWhileLocked.
	LendWhileLocked bool
	// Token is the path of the join token.
	Token string
	// Files are the paths of the user's files. k0smotron has to upload them to StagedPath.
	Files []string
	// Secrets are those of Files that come from a Secret and have no permissions. New ones get mode 0600.
	Secrets []string
	// Modes and Owners are the permissions and owners that Files get on the host, by StagedPath.
	Modes, Owners map[string]string
	// Uploaded are k0smotron's own files, which it may write before JoinCommand, and Created those that
	// it may write afterwards. The clean-up removes those that the host did not have before.
	Uploaded, Created []string
	// Overwritten is the path to which k0smotron downloads k0s. The clean-up restores what was there.
	Overwritten string
	// ControllerCleansUp means that the Machine uses CleanUpCommands, not custom ones.
	ControllerCleansUp bool
	// Idle creates the slice with the lowest priority.
	Idle bool
	// MemoryReserve is spec.memoryReserve.
	MemoryReserve string
	// StandardKubeletDirectory means that the kubelet uses /var/lib/kubelet, like k3s and kubeadm.
	StandardKubeletDirectory bool
	// Isolation is spec.hostIsolation.
	Isolation string
	// MACAddress gives k0s a dedicated IP. If it is empty, k0s shares the network of the host.
	MACAddress string
	// ExternalRuntime means that k0s uses a container runtime of the host.
	ExternalRuntime bool
	// Program is the path of k0s.
	Program string
	// Download is the URL from which k0smotron downloads k0s, or empty.
	Download string
	// Directories are those that k0s reset deletes, the data directory first. The host refuses to join
	// if they have foreign files.
	Directories []string
	// KubeletPort is a number. The host refuses to join if that port is in use, unless PortInProfile.
	KubeletPort string
	// PortInProfile means that a worker profile may replace KubeletPort.
	PortInProfile bool
	// NodeIPs are the addresses in the kubelet's --node-ip, or UnknownNodeIP. Without them, the kubelet
	// chooses an address. The host examines the rules of ufw for the interface that has it.
	NodeIPs []string
	// SystemHostname means that the Node has the name of the host, and not that of the Machine.
	SystemHostname bool
	// OwnDiskThresholds means that a flag or a worker profile may replace the kubelet's thresholds for
	// free disk space. Otherwise the host refuses to join if it is below them.
	OwnDiskThresholds bool
	// SkippedChecks are the checks that do not apply, such as CheckDisk.
	SkippedChecks []string
	// PodNetwork is what the network of the cluster is known to need from the host.
	PodNetwork PodNetwork
}

// File is a file to write on the host before any command runs.
type File struct {
	Path, Content, Permissions string
}

// StagedPath returns the path to which Join.Files[index] is uploaded. JoinCommand puts the file in
// place after its checks, because k0smotron would overwrite a file of the owner before them.
func StagedPath(index int) string { return directory + "/file-" + strconv.Itoa(index+1) }

// JoinFiles returns the files that JoinCommand needs. They have to be uploaded before the user's, so
// that their directory gets their mode.
func JoinFiles(join Join) []File {
	config := reclaim.ConfigFor(join.KillIfCommands)
	config.MatchArgvSubstrings = slices.DeleteFunc(config.MatchArgvSubstrings, func(entry string) bool { return len(entry) < minArgvBytes })
	var files []File
	for _, name := range uploadedScripts() {
		files = append(files, File{Path: directory + "/" + name, Content: assembled(name), Permissions: mode})
	}
	files = append(files, dedicatedFiles(join)...)
	return append(files, File{Path: directory + "/data", Content: data(join, config), Permissions: mode})
}

// minArgvBytes is the CRD's minimum length of an entry that is only searched for in arguments.
// Objects from before that rule may have shorter entries, which would match almost every process.
const minArgvBytes = 3

// data returns one value per line, after a keyword.
func data(join Join, config reclaim.Config) string {
	var b strings.Builder
	write := func(kind string, values ...string) {
		for _, value := range values {
			if value != "" && !strings.ContainsAny(value, "\n\x00") {
				b.WriteString(kind + " " + value + "\n")
			}
		}
	}
	write("machine", join.Machine)
	write("cluster", join.Cluster)
	write("token", join.Token)
	write("file", join.Files...)
	write("secret", secretNumbers(join)...)
	for i := range join.Files {
		write("mode-"+strconv.Itoa(i+1), join.Modes[StagedPath(i)])
		write("user-"+strconv.Itoa(i+1), join.Owners[StagedPath(i)])
	}
	write("uploaded", join.Uploaded...)
	write("created", join.Created...)
	write("overwritten", join.Overwritten)
	write("reserve", join.MemoryReserve)
	write("isolation", join.Isolation)
	write("mac", join.MACAddress)
	write("program", join.Program)
	write("download", join.Download)
	write("k0s-directory", join.Directories...)
	write("skip-check", join.SkippedChecks...)
	writeNetwork(write, join)
	b.WriteString(switches(join))
	write("command", config.MatchCommands...)
	write("argv", config.MatchArgvSubstrings...)
	return b.String()
}

// writeNetwork writes the lines of data about ports and addresses.
func writeNetwork(write func(kind string, values ...string), join Join) {
	write("bgp-port", join.PodNetwork.BGPPort)
	write("metrics-port", join.PodNetwork.MetricsPort)
	write("gobgp-port", join.PodNetwork.GoBGPPort)
	write("pod-cidr", join.PodNetwork.CIDR)
	write("services", strings.Split(join.PodNetwork.ServiceCIDRs, ",")...)
	write("node-ip", join.NodeIPs...)
	write("port", join.KubeletPort)
	if !join.PortInProfile {
		write("free-port", join.KubeletPort)
	}
}

// secretNumbers returns the numbers of the uploads that are Join.Secrets.
func secretNumbers(join Join) (numbers []string) {
	for _, secret := range join.Secrets {
		numbers = append(numbers, strconv.Itoa(slices.Index(join.Files, secret)+1))
	}
	return numbers
}

// switches returns the lines of data whose value is fixed.
func switches(join Join) (lines string) {
	add := func(set bool, line string) {
		if set {
			lines += line + "\n"
		}
	}
	add(join.OwnDiskThresholds, "disk-thresholds own")
	add(join.SystemHostname, "node-name hostname")
	add(join.ExternalRuntime, "runtime external")
	add(join.LendWhileLocked, "desk lend-while-locked")
	add(join.ControllerCleansUp, "clean-up controller")
	add(join.HasOwner, "owner present")
	add(join.NeedsAgent, "agent needed")
	add(join.Idle, "priority idle")
	add(join.StandardKubeletDirectory, "kubelet-directory standard")
	return lines
}

// CleanUpCommands returns the commands that remove the cluster from the host of a Machine. They
// first kill the processes of its pods, so that the owner can use the CPUs within a second. loan
// is Join.Cluster, a slash and Join.Machine.
func CleanUpCommands(loan string) []string {
	cluster, machine := path.Split(loan)
	// The token is still there if an upload has failed, so that JoinCommand has not run.
	const rest = `clean_up
if ! read_unit && [ ! -d "$record" ]; then rm -rf "$root/etc/k0s.token" "$root` + directory + `"; fi
rm -f "$root` + directory + `-failed"`
	return []string{"sh -c 'machine=$1 root=${2-} cluster=" + strings.TrimSuffix(cluster, "/") + "\n" + cleanUpCode() + rest + "' 5spot-clean-up " + machine}
}

// uploadedScripts returns the scripts that every host gets. They are few, because k0smotron opens seven
// SSH sessions for each. The first four are libraries, which the clean-up of every release loads from
// the record by these names.
func uploadedScripts() []string {
	return []string{"clean.sh", "files.sh", "network.sh", "units.sh", "guard.sh", "protect.sh", "start.sh", "join.sh"}
}

// assembled returns a script as a host gets it. Each library that is not uploaded replaces the line
// that includes it. The place matters: isolation.sh calls a function of join.sh while it is loaded,
// and would turn isolation off if it came first.
func assembled(name string) string {
	if name == "clean.sh" {
		return cleanUpCode()
	}
	var b strings.Builder
	for line := range strings.Lines(code(name)) {
		library, isInclude := strings.CutPrefix(strings.TrimSuffix(line, "\"\n"), `. "$here/`)
		if isInclude && !slices.Contains(uploadedScripts(), library) {
			line = code(library)
		}
		b.WriteString(line)
	}
	return b.String()
}

// cleanUpCode returns clean.sh with all that it needs.
func cleanUpCode() string { return code("common.sh") + code("pods.sh") + code("clean.sh") }

// code returns a script without comments and indentation, because k0smotron logs the whole command
// at each use, and the files are stored twice for each Machine.
func code(name string) string {
	script, _ := scripts.ReadFile(name) // embedded
	var b strings.Builder
	for line := range strings.Lines(string(script)) {
		if text := strings.TrimSpace(line); text != "" && !strings.HasPrefix(text, "#") {
			b.WriteString(text + "\n")
		}
	}
	return b.String()
}
