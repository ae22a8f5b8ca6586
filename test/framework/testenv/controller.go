package testenv

import (
	"fmt"
	"os"
	"os/exec"
	"slices"

	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/controller/manager"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// asController, in the environment, makes a test binary the controller.
const asController = "TEST_RUN_AS_CONTROLLER"

// ControllerMain runs the controller, and does not return, in a process that StartController has
// started. main or TestMain calls it first.
func ControllerMain() {
	if os.Getenv(asController) == "" {
		return
	}
	command := manager.Command()
	command.SetArgs(os.Args[1:])
	if err := command.ExecuteContext(ctrl.SetupSignalHandler()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1) //nolint:forbidigo // this is the main function of the process
	}
	os.Exit(0) //nolint:forbidigo // as above
}

// StartController starts the controller in a process of its own, which a test can kill. It uses no
// Lease, because it would have to wait for that of a killed controller.
func (l *Environment) StartController(kubeconfig []byte, flags ...string) (*process.Process, error) {
	return l.StartControllerOf(os.Args[0], nil, kubeconfig, flags...)
}

// StartControllerOf is like StartController, with the program of another version and
// further variables.
func (l *Environment) StartControllerOf(path string, env []string, kubeconfig []byte, flags ...string) (*process.Process, error) {
	file, err := os.CreateTemp(l.Management.File(""), "controller-*.kubeconfig")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if _, err := file.Write(kubeconfig); err != nil {
		return nil, err
	}
	cmd := exec.Command(path, append([]string{
		"--kubeconfig=" + file.Name(), "--health-address=0", "--metrics-address=0", "--leader-elect=false",
	}, flags...)...)
	cmd.Env = slices.Concat(os.Environ(), env, []string{asController + "=1"})
	return process.Start(cmd)
}
