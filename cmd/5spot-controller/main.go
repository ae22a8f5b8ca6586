// The command 5spot-controller is ./controller for `go install`, which names a program after its
// directory.
package main

import (
	"os"

	"5spot.finos.org/node-reclaim/controller/manager"
)

func main() { os.Exit(manager.Main()) }
