package controlplane

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// RunKubectl runs kubectl as a cluster administrator in the root directory of the repository. It
// returns the output, also after a failure.
func (c *ControlPlane) RunKubectl(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, c.Kubectl(), append([]string{"--kubeconfig", c.KubeconfigFile(), "--cache-dir", c.dir.Join()}, args...)...)
	cmd.Dir = Root()
	out, err := cmd.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return text, fmt.Errorf("kubectl %s: %w: %s", strings.Join(args, " "), err, text)
	}
	return text, nil
}

// KubeconfigFile returns the path of an administrator's kubeconfig.
func (c *ControlPlane) KubeconfigFile() string { return c.File("admin.kubeconfig") }
