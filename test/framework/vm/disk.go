package vm

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/crypto/ssh"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// booted is printed on the console when the SSH server has started.
const booted = "workstation-has-booted"

// settings returns the files for the network and the SSH server. In QEMU's emulated network,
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
			"KexAlgorithms curve25519-sha256\nPerSourcePenalties no\n",
		units + "multi-user.target.d/test.conf": "[Unit]\nWants=test-network.service test-api.socket test-ssh.service\n",
		units + "test-network.service": "[Unit]\nBefore=network-online.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
			"ExecStart=modprobe virtio_net\nExecStart=ip address add 10.0.2.15/24 dev eth0\nExecStart=ip link set eth0 up\n",
		units + "test-api.socket":  "[Socket]\nListenStream=127.0.0.1:" + v.options.APIPort + "\n",
		units + "test-api.service": "[Service]\nExecStart=/usr/lib/systemd/systemd-socket-proxyd 10.0.2.2:" + v.options.APIPort + "\n",
		units + "test-ssh.service": "[Unit]\nAfter=test-network.service\n[Service]\nType=notify\nRuntimeDirectory=sshd\n" +
			"TimeoutStartSec=0\nExecStart=/usr/sbin/sshd -D -e -f /etc/ssh/test_config\nExecStartPost=sh -c 'echo " + booted + " >/dev/console'\n",
	}
}

// createDisk copies the disk of the image, and adds files without mounting it.
func (v *VM) createDisk() (err error) {
	if v.image, err = run("", filepath.Join(controlplane.Root(), "test", "framework", "vm", "image.sh")); err != nil {
		return err
	}
	if _, err := run("", "cp", "--sparse=always", filepath.Join(v.image, "disk"), v.dir.Join("disk")); err != nil {
		return err
	}
	for name, content := range v.settings() {
		file, mode := v.dir.Join("settings", name), fs.FileMode(0o644)
		if strings.HasPrefix(name, "etc/ssh/") {
			mode = 0o600
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(content), mode); err != nil {
			return err
		}
	}
	if err := v.add(v.options.Files); err != nil {
		return err
	}
	return v.add(v.dir.Join("settings"))
}

func (v *VM) add(dir string) error {
	return fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		script := fmt.Sprintf("cd /%s\nrm %s\nwrite %q %[2]s\n", filepath.Dir(name), entry.Name(), filepath.Join(dir, name))
		if entry.IsDir() {
			// mkdir of an existing directory would leave an unconnected inode.
			if found, err := run("", "debugfs", "-R", "stat /"+name, v.dir.Join("disk")); err != nil || found != "" {
				return err
			}
			script = "mkdir /" + name + "\n"
		}
		_, err = run(script, "debugfs", "-w", "-f", "-", v.dir.Join("disk"))
		return err
	})
}

// run runs a program on this machine and returns its standard output.
func run(input string, command ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("running %s: %w: %s", command[0], err, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}
