// The command 5spot-controller runs on the management cluster. It lends workstations to child
// clusters on a schedule, and removes one at once when its owner needs it.
package main

import (
	"os"

	"5spot.finos.org/node-reclaim/controller/manager"
)

func main() { os.Exit(manager.Main()) }
