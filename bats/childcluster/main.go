// Command childcluster runs a control plane for tests in shell. It writes to the given directory:
// the credentials of an administrator (admin.conf) and of the kubelets of two nodes (ws-1.conf,
// ws-2.conf), a kubectl of the server's version, the configuration of a webhook that delays writes
// of Nodes by 5 s (webhook.json), and finally a file named ready. It adds webhook-called once the
// webhook is in force, and runs until SIGTERM.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: childcluster DIRECTORY")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "childcluster:", err)
		os.Exit(1)
	}
}

func run(dir string) (err error) {
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	cp, err := controlplane.Start(controlplane.Options{})
	if err != nil {
		return err
	}
	defer func() {
		if stopped := cp.Stop(); err == nil {
			err = stopped
		}
	}()
	webhook, err := workstation.NewWebhook()
	if err != nil {
		return err
	}
	defer webhook.Close()
	if err := provide(cp, webhook, dir); err != nil {
		return err
	}
	select {
	case <-webhook.Called():
		err = os.WriteFile(filepath.Join(dir, "webhook-called"), nil, 0o600)
		<-end
	case <-end:
	}
	return err
}

// provide writes the files that the tests use.
func provide(cp *controlplane.ControlPlane, webhook *workstation.Webhook, path string) error {
	dir, err := os.OpenRoot(path)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	if err := dir.Symlink(cp.Kubectl(), controlplane.KubectlBinary); err != nil {
		return err
	}
	if err := dir.WriteFile("admin.conf", cp.Kubeconfig, 0o600); err != nil {
		return err
	}
	config, err := json.Marshal(webhook.Config)
	if err != nil {
		return err
	}
	if err := dir.WriteFile("webhook.json", config, 0o600); err != nil {
		return err
	}
	for _, name := range []string{"ws-1", "ws-2"} {
		if err := provideKubelet(cp, dir, name); err != nil {
			return fmt.Errorf("kubeconfig of %s: %w", name, err)
		}
	}
	return dir.WriteFile("ready", nil, 0o600)
}

func provideKubelet(cp *controlplane.ControlPlane, dir *os.Root, name string) error {
	kubeconfig, err := cp.KubeconfigOf("system:node:"+name, "system:nodes")
	if err != nil {
		return err
	}
	return dir.WriteFile(name+".conf", kubeconfig, 0o600)
}
