package manager

import (
	"fmt"
	"os"

	ctrl "sigs.k8s.io/controller-runtime"
)

// Main runs the command line of the process, and returns its exit code.
func Main() int {
	if err := Command().ExecuteContext(ctrl.SetupSignalHandler()); err != nil {
		fmt.Fprintln(os.Stderr, "5spot-controller:", err)
		return 1
	}
	return 0
}
