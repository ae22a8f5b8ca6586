package vm

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// These are printed on the console when the SSH server has started, and instead of a suspend.
const booted, suspended = "workstation-has-booted", "workstation-would-suspend"

// settings returns the files for the network, the SSH server and logind. In QEMU's emulated network,
// 10.0.2.15 is the workstation and 10.0.2.2 is the loopback interface of this machine.
func (v *VM) settings() map[string]string {
	const units = "etc/systemd/system/"
	return map[string]string{
		"etc/hostname":      "workstation\n",
		"etc/hosts":         "127.0.0.1 localhost\n10.0.2.15 workstation ws-1\n",
		"etc/resolv.conf":   "\n",
		"etc/ssh/test_host": string(v.options.Key),
		"etc/ssh/test_keys": string(ssh.MarshalAuthorizedKey(v.signer.PublicKey())),
		"etc/ssh/test_config": "HostKey /etc/ssh/test_host\nAuthorizedKeysFile /etc/ssh/test_keys\nPermitRootLogin yes\nPidFile none\n" +
			"KexAlgorithms curve25519-sha256\nPerSourcePenalties no\nUsePAM yes\n",
		"etc/pam.d/sshd": "auth required pam_permit.so\naccount required pam_permit.so\nsession required pam_systemd.so\n",
		// logind decides on a suspend as usual, but the workstation stays on.
		units + "systemd-suspend.service.d/test.conf": "[Service]\nExecStart=\nExecStart=sh -c 'echo " + suspended + " >/dev/console'\n",
		units + "multi-user.target.d/test.conf":       "[Unit]\nWants=test-network.service test-api.socket test-ssh.service\n",
		units + "test-network.service": "[Unit]\nBefore=network-online.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
			"ExecStart=modprobe virtio_net\nExecStart=ip address add 10.0.2.15/24 dev eth0\nExecStart=ip link set eth0 up\n",
		units + "test-api.socket":  "[Socket]\nListenStream=127.0.0.1:" + v.options.APIPort + "\n",
		units + "test-api.service": "[Service]\nExecStart=/usr/lib/systemd/systemd-socket-proxyd 10.0.2.2:" + v.options.APIPort + "\n",
		units + "test-ssh.service": "[Unit]\nAfter=test-network.service\n[Service]\nType=notify\nRuntimeDirectory=sshd\n" +
			"TimeoutStartSec=0\nExecStart=/usr/sbin/sshd -D -e -f /etc/ssh/test_config\nExecStartPost=sh -c 'echo " + booted + " >/dev/console'\n",
	}
}

// createDisk copies the disk of the image, and adds files without mounting it.
func (v *VM) createDisk() {
	v.image = v.run("", filepath.Join(controlplane.Root(), "test", "framework", "vm", "image.sh"))
	v.run("", "cp", "--sparse=always", filepath.Join(v.image, "disk"), v.dir.Join("disk"))
	systemdnode.WriteFiles(v.t, v.dir.Join("settings"), v.settings())
	systemdnode.WriteFiles(v.t, v.dir.Join("settings"), systemdnode.Patience())
	require.NoError(v.t, os.Chmod(v.dir.Join("settings/etc/ssh/test_host"), 0o600))
	v.add(v.options.Files)
	v.add(v.dir.Join("settings"))
}

func (v *VM) add(dir string) {
	debugfs := func(script string) { v.run(script, "debugfs", "-w", "-f", "-", v.dir.Join("disk")) }
	require.NoError(v.t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case !entry.IsDir():
			debugfs(fmt.Sprintf("cd /%s\nrm %s\nwrite %q %[2]s\n", filepath.Dir(name), entry.Name(), filepath.Join(dir, name)))
		case v.run("", "debugfs", "-R", "stat /"+name, v.dir.Join("disk")) == "": // otherwise mkdir would leave an unconnected inode
			debugfs("mkdir /" + name + "\n")
		}
		return err
	}))
}

// run runs a program on this machine and returns its standard output.
func (v *VM) run(input string, command ...string) string {
	var stderr strings.Builder
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	require.NoError(v.t, err, "%s: %s", cmd, &stderr)
	return strings.TrimSpace(string(out))
}
