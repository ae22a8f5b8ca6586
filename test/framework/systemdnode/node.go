package systemdnode

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

const (
	// powerOffTimeout is the time for a clean shutdown. After that, the node is killed.
	powerOffTimeout = time.Minute
	// powerOff is the signal that makes systemd power off: SIGRTMIN+4.
	powerOff = syscall.Signal(34 + 4)
)

// emptyDisk is a df that reports the free space as the size of a disk. A join refuses a disk that is
// nearly full, and the node has that of this machine.
const emptyDisk = `#!/bin/sh
/usr/bin/df "$@" | awk 'NR == 2 { $2 = $4; $3 = 0; $5 = "0%" } 1'
`

// Options of a Node.
type Options struct {
	// Name is the name of the machine and its host name.
	Name string
	// Furnish writes files to root before the boot. root is an empty directory that is mounted over
	// the image.
	Furnish func(root string)
	// CgroupV1 boots with the cgroup v1 hierarchies of this machine, if any, instead of cgroup v2.
	CgroupV1 bool
	// SSH starts an SSH server, unless it is nil.
	SSH *SSH
	// Packages are further Debian packages of the image.
	Packages []string
	// Network is the path of a network namespace. Without it, the node shares that of this process.
	Network string
	// Args are further arguments of systemd-nspawn.
	Args []string
}

// Node is a running systemd.
type Node struct {
	t       testing.TB
	options Options
	// lower is the image, and layer has the files that this node has written.
	lower, layer string

	nspawn *process.Process
	leader int
}

// Boot starts a node and waits until it has booted. The node ends with the test. The test is
// skipped without root or the required programs; with CI set it fails instead.
func Boot(t testing.TB, o Options) *Node {
	t.Helper()
	proctest.NeedRoot(t)
	need(t, "systemd-nspawn", "systemd-container")
	need(t, "nsenter", "util-linux")
	disk, err := process.NewDir("node-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, disk.Remove()) })
	n := &Node{t: t, options: o, lower: Image(t, o.Packages...), layer: disk.Join()}
	for _, dir := range []string{"upper", "work", "root"} {
		require.NoError(t, os.Mkdir(filepath.Join(n.layer, dir), 0o755))
	}
	WriteFiles(t, filepath.Join(n.layer, "upper"), Patience())
	if o.Furnish != nil {
		o.Furnish(filepath.Join(n.layer, "upper"))
	}
	if o.SSH != nil {
		WriteFiles(t, filepath.Join(n.layer, "upper"), o.SSH.files())
		WriteFiles(t, filepath.Join(n.layer, "upper"), map[string]string{"usr/local/bin/df": emptyDisk})
	}
	t.Cleanup(n.Stop)
	n.Start()
	return n
}

// Start boots a node that was stopped, with the files on its disk.
func (n *Node) Start() {
	n.t.Helper()
	var err error
	n.nspawn, err = process.Start(command(n.options, n.lower, n.layer))
	require.NoError(n.t, err)
	require.NoError(n.t, n.nspawn.Await("PID 1 of the node", func() bool { n.leader = n.findLeader(); return n.leader != 0 }))
	require.NoError(n.t, n.nspawn.Await("the boot of the node", n.up))
}

// command returns start.sh, which executes systemd-nspawn. A mount namespace of its own removes all
// mounts at the end. A PID namespace of its own ends all processes of the node, which
// systemd-nspawn alone would not do.
func command(o Options, lower, layer string) *exec.Cmd {
	args := []string{"--quiet", "--boot", "--register=no", "--keep-unit", "--machine=" + o.Name, "--link-journal=no", "--resolv-conf=off",
		"--timezone=off", "--console=pipe"}
	start := []string{"unshare", "--mount", "--propagation=slave", "--pid", "--kill-child", "--mount-proc", "./start.sh", lower, layer}
	if o.Network != "" { // /sys/class/net shows the namespace in which systemd-nspawn starts
		start = append([]string{"nsenter", "--net=" + o.Network}, start...)
		args = append(args, "--network-namespace-path="+o.Network)
	}
	cmd := exec.Command(start[0], slices.Concat(start[1:], args, o.Args)...)
	cmd.Dir = filepath.Join(controlplane.Root(), "test", "framework", "systemdnode")
	unified := "1"
	if o.CgroupV1 {
		unified = "0"
	}
	cmd.Env = append(os.Environ(), "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY="+unified)
	return cmd
}

// cgroup returns the name of the node's cgroup in each hierarchy, as created by start.sh.
func (n *Node) cgroup() string { return "5spot-" + filepath.Base(n.layer) }

// Leader returns the PID of the node's systemd on this machine.
func (n *Node) Leader() int { return n.leader }

// Root returns the path of the node's file system as its own processes see it.
func (n *Node) Root() string { return fmt.Sprintf("/proc/%d/root", n.leader) }

// Path returns the path on this machine of a file of the node.
func (n *Node) Path(name string) string { return filepath.Join(n.Root(), name) }

// Enter returns a command that runs inside the node.
func (n *Node) Enter(command ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"-t", strconv.Itoa(n.leader), "-m", "-u", "-i", "-n", "-p", "-C", "--"}, command...)...)
}

// Run runs a command inside the node and returns its output. It fails the test if the command
// fails.
func (n *Node) Run(command ...string) string {
	n.t.Helper()
	out, err := n.Enter(command...).CombinedOutput()
	require.NoError(n.t, err, "%v: %s", command, out)
	return strings.TrimSpace(string(out))
}

// RunTest runs the test of that name inside the node, where it can connect to systemd, and returns
// its output. It fails the calling test if that test fails.
func (n *Node) RunTest(name string) string {
	n.t.Helper()
	const program = "/opt/test"
	self, err := os.ReadFile("/proc/self/exe")
	require.NoError(n.t, err)
	require.NoError(n.t, os.WriteFile(n.Path(program), self, 0o755))
	return proctest.RunWith(n.t, name, program, n.Enter)
}

// MachineID returns the machine id of the node.
func (n *Node) MachineID() string { return n.Run("cat", "/etc/machine-id") }

// Stop powers the node off and removes its cgroups. It can be called again. The disk is kept until
// the test ends.
func (n *Node) Stop() {
	if n.nspawn == nil {
		return
	}
	n.freeze(false)
	if n.leader != 0 {
		_ = syscall.Kill(n.leader, powerOff)
	}
	select {
	case <-n.nspawn.Ended():
	case <-time.After(powerOffTimeout):
		n.nspawn.End(syscall.SIGKILL)
	}
	n.leader = 0
	own := "*/" + n.cgroup()
	_ = exec.Command("find", "/sys/fs/cgroup", "-type", "d", "(", "-path", own, "-o", "-path", own+"/*", ")", "-delete").Run()
}

// findLeader returns the child of systemd-nspawn that is PID 1 of a namespace, once it has executed
// systemd, and zero before.
func (n *Node) findLeader() int {
	isLeader := regexp.MustCompile(`^Name:\tsystemd\n(?s:.*)\nNSpid:[\t\d]*\t1\n`)
	for _, nspawn := range children(strconv.Itoa(n.nspawn.PID())) {
		for _, child := range children(nspawn) {
			status, _ := os.ReadFile("/proc/" + child + "/status")
			if isLeader.Match(status) {
				pid, _ := strconv.Atoi(child)
				return pid
			}
		}
	}
	return 0
}

func children(pid string) []string {
	text, _ := os.ReadFile("/proc/" + pid + "/task/" + pid + "/children")
	return strings.Fields(string(text))
}

// up reports whether the node has booted. Units that cannot work in a container may have failed.
func (n *Node) up() bool {
	out, err := n.Enter("systemctl", "is-system-running").Output()
	if _, answered := errors.AsType[*exec.ExitError](err); answered {
		return strings.TrimSpace(string(out)) == "degraded"
	}
	return err == nil
}
