// Package vm boots a Debian 13 workstation in QEMU, for tests that need a kernel of their own:
// cgroup v2 alone, AppArmor, process events, firewall rules, a reboot or a power cut. The processors
// are emulated, so it needs no hardware support, and work takes about ten times as long.
//
// The workstation has no default route and no name server. It reaches one port of this machine's
// loopback interface, at the same address.
package vm

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// timeout limits a shutdown or a command.
const timeout = 15 * time.Minute

// Options of a workstation.
type Options struct {
	// Files is a directory whose content is added to the disk. Symbolic links are followed.
	Files string
	// SSHPort is the port of the SSH server on this machine's loopback interface. Key is the private
	// key of root in PEM form.
	SSHPort int
	Key     []byte
	// APIPort is the port of this machine's loopback interface that the workstation reaches.
	APIPort string
	// Processors is the number of processors. One costs the least, and rules out races in the emulator.
	Processors int
}

// VM is a workstation with 4.5 GiB of memory.
type VM struct {
	t       testing.TB
	options Options
	signer  ssh.Signer
	image   string
	dir     *process.Dir

	qemu   *process.Process
	client *ssh.Client
}

// Boot starts a workstation, which ends with the test. The test is skipped without root or the
// required programs; with CI set it fails instead.
func Boot(t testing.TB, o Options) *VM {
	t.Helper()
	proctest.NeedRoot(t)
	if _, err := exec.LookPath("qemu-system-x86_64"); err != nil || runtime.GOARCH != "amd64" {
		controlplane.Unavailable(t, "needs an amd64 machine with the Debian package qemu-system-x86")
	}
	v := &VM{t: t, options: o}
	var err error
	v.signer, err = ssh.ParsePrivateKey(o.Key)
	require.NoError(t, err)
	v.dir, err = process.NewDir("vm-")
	require.NoError(t, err)
	t.Cleanup(func() {
		if t.Failed() && v.qemu != nil {
			t.Logf("console of the workstation (running: %t):\n%s", v.qemu.Running(), v.qemu.Log())
		}
		v.CutPower()
		require.NoError(t, v.dir.Remove())
	})
	v.createDisk()
	v.Start()
	return v
}

// Start boots a workstation that is off, and waits until its SSH server answers.
func (v *VM) Start() {
	v.t.Helper()
	var err error
	v.qemu, err = process.Start(exec.Command("qemu-system-x86_64", "-nodefaults", "-no-reboot", "-display", "none", "-serial", "stdio",
		"-machine", "q35,sata=off", "-accel", "tcg,thread=multi,tb-size=1024", "-cpu", "Westmere,+rdrand", "-smp", fmt.Sprint(v.options.Processors), "-m", "4608",
		"-kernel", filepath.Join(v.image, "kernel"),
		"-append", "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 no_timer_check tsc=reliable "+
			"mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests lsm=apparmor nokaslr", // these make the emulation faster
		"-drive", "file="+v.dir.Join("disk")+",if=none,id=disk,format=raw,cache=unsafe", "-device", "nvme,drive=disk,serial=1",
		"-nic", fmt.Sprintf("user,model=virtio,ipv6=off,hostfwd=tcp:127.0.0.1:%d-:22", v.options.SSHPort)))
	require.NoError(v.t, err)
	require.NoError(v.t, v.qemu.Await("the boot of the workstation", func() bool { return strings.Contains(v.qemu.Log(), booted) && v.connect() == nil }))
}

func (v *VM) connect() (err error) {
	v.client, err = ssh.Dial("tcp", fmt.Sprint("127.0.0.1:", v.options.SSHPort), &ssh.ClientConfig{
		User: "root", Auth: []ssh.AuthMethod{ssh.PublicKeys(v.signer)}, HostKeyCallback: ssh.FixedHostKey(v.signer.PublicKey()),
	})
	return err
}

// WithoutLogin runs a function while the test has no SSH session, and so cannot run commands.
func (v *VM) WithoutLogin(run func()) {
	v.t.Helper()
	// A process that was left in the session would keep it. Both calls may find the connection ended.
	_, _ = v.Output("sh", "-c", `loginctl terminate-session "$XDG_SESSION_ID"`)
	_ = v.client.Close()
	defer func() { require.NoError(v.t, v.qemu.Await("the SSH login", func() bool { return v.connect() == nil })) }()
	run()
}

// Suspends returns how often logind has suspended the workstation since its boot. It stays on.
func (v *VM) Suspends() int { return strings.Count(v.qemu.Log(), suspended) }

// CutPower switches the workstation off at once. What its kernel has not written to the disk is lost.
func (v *VM) CutPower() {
	if v.qemu != nil {
		v.qemu.End(syscall.SIGKILL)
	}
}

// ShutDown shuts the workstation down in order, as for a reboot.
func (v *VM) ShutDown() {
	v.t.Helper()
	for limit := time.After(timeout); ; {
		out, _ := v.Output("systemctl", "reboot") // may end the connection
		select {
		case <-v.qemu.Ended():
			return
		case <-limit:
			require.FailNow(v.t, "the workstation does not shut down", out)
		case <-time.After(30 * time.Second): // logind refuses while a suspend is in progress
		}
	}
}

// Output runs a command as root, and returns its standard output and error.
func (v *VM) Output(command ...string) (string, error) {
	session, err := v.client.NewSession()
	if err != nil {
		return "", err
	}
	defer session.Close()
	defer time.AfterFunc(timeout, v.CutPower).Stop()
	line := "exec"
	for _, word := range command {
		line += " '" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
	}
	out, err := session.CombinedOutput(line)
	return strings.TrimSpace(string(out)), err
}
