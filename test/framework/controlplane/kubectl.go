package controlplane

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// RunKubectl runs kubectl as a cluster administrator in the root directory of the repository. It
// returns the output, also after a failure.
func (c *ControlPlane) RunKubectl(ctx context.Context, args ...string) (string, error) {
	kubeconfig, err := c.KubeconfigFile()
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, c.Kubectl(), append([]string{"--kubeconfig", kubeconfig, "--cache-dir", c.dir.Join()}, args...)...)
	cmd.Dir = Root()
	out, err := cmd.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return text, fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, text)
	}
	return text, nil
}

// KubeconfigFile returns the path of an administrator's kubeconfig.
func (c *ControlPlane) KubeconfigFile() (string, error) {
	path := c.dir.Join("admin.kubeconfig")
	c.users.Lock()
	defer c.users.Unlock()
	if _, err := os.Stat(path); err == nil { // another kubectl may be reading it
		return path, nil
	}
	return path, os.WriteFile(path, c.Kubeconfig, 0o600)
}
