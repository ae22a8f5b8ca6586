package main

import (
	"context"
	"fmt"
	"path/filepath"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// keep prints commands to try, and waits until the user stops the demo.
func (d *demo) keep(ctx context.Context) error {
	plugin := d.dir.Join("bin", "kubectl-fivespot")
	d.say("building kubectl-fivespot")
	if err := controlplane.Build(ctx, plugin, "./tools/kubectl-fivespot"); err != nil {
		return err
	}
	management, child := d.env.Management.KubeconfigFile(), d.env.Child.KubeconfigFile()
	fmt.Printf(`
Everything keeps running until Ctrl-C. In another terminal:

  export PATH="$PATH:%s:%s" KUBECONFIG=%s
  kubectl fivespot -n %[4]s status
  kubectl fivespot -n %[4]s timeline %[5]s
  kill %[7]d                                  # close java; otherwise the machine is removed again
  kubectl fivespot -n %[4]s return %[5]s
  kubectl -n %[4]s wait sm %[5]s --for=jsonpath={.status.phase}=Active --timeout=2m
  kubectl -n %[4]s events --for scheduledmachine/%[5]s
  kubectl --kubeconfig %[6]s get nodes,pods -A   # the child cluster
`, filepath.Dir(d.env.Management.Kubectl()), filepath.Dir(plugin), management, testenv.Namespace, nodeName, child, d.program.PID())
	<-ctx.Done()
	fmt.Println("Stopping and removing everything.")
	return nil
}
